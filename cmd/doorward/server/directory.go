package server

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/doorward/doorward/api/ldap"
	"github.com/doorward/doorward/api/nodeapi"
	"github.com/doorward/doorward/cmd/doorward/config"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/textfile"
)

// directories has the LDAP directories of the settings, by account. Files that the settings name, and those
// of other accounts, may be replaced while the node runs.
type directories struct {
	settings config.LDAP
	log      *slog.Logger
	report   func(error) // receives the result of reading changed files

	mu     sync.Mutex // guards the rest
	looked time.Time  // when the files were last looked at
	named  []string   // by the settings of all accounts
	stamps map[string]time.Time
	read   map[iam.AccountID]nodeapi.Directory
}

func newDirectories(s config.LDAP, log *slog.Logger) (*directories, error) {
	d := &directories{settings: s, log: log, report: func(error) {}}
	if err := d.readAgain(d.modified()); err != nil {
		return nil, err
	}
	d.review()
	return d, nil
}

// lookEvery is how often the files are looked at: there may be thousands, and nobody has to sign in to ask.
const lookEvery = time.Second

// get returns the directories as their files were a moment ago. One whose files are wrong stays as it was.
func (d *directories) get() map[iam.AccountID]nodeapi.Directory {
	d.mu.Lock()
	defer d.mu.Unlock()
	if time.Since(d.looked) < lookEvery {
		return d.read
	}
	d.looked = time.Now()
	stamps := d.modified()
	if maps.Equal(stamps, d.stamps) {
		return d.read
	}
	err := d.readAgain(stamps)
	d.report(err)
	if err != nil {
		d.log.Error("changed LDAP settings are invalid, keeping the previous settings", "error", err)
	} else {
		d.log.Info("reloaded the LDAP settings", "accounts", slices.Sorted(maps.Keys(d.read)))
		d.review()
	}
	return d.read
}

// modified returns when the files were changed. One that is missing is there without a time, and the folder
// is, because it may be missing too.
func (d *directories) modified() map[string]time.Time {
	stamps := map[string]time.Time{}
	files, _ := d.settings.AccountFiles() // the next reading has the error
	stamp(stamps, append(files, d.settings.Accounts)...)
	stamp(stamps, d.named...)
	return stamps
}

func stamp(stamps map[string]time.Time, files ...string) {
	for _, name := range files {
		stamps[name] = time.Time{}
		if info, err := os.Stat(name); err == nil {
			stamps[name] = info.ModTime()
		}
	}
}

// readAgain reads everything. What is wrong, or gone beside something wrong, stays as it was: a right that is taken away
// in one account is not to wait for the files of another. The stamps were taken before.
func (d *directories) readAgain(stamps map[string]time.Time) error {
	d.stamps = stamps
	settings, wrong := d.settings.OfAccounts()
	if d.settings.URL != "" {
		settings[iam.FirstAccount] = d.settings
	}
	d.named = nil
	for _, s := range settings {
		d.named = append(d.named, s.PasswordFile, s.Policies, s.Authorities)
	}
	stamp(stamps, d.named...)
	read := map[iam.AccountID]nodeapi.Directory{}
	for id, s := range settings {
		one, err := directory(&s)
		switch {
		case err == nil:
			read[id] = one
		case id == iam.FirstAccount:
			wrong = errors.Join(wrong, err)
		default:
			wrong = errors.Join(wrong, fmt.Errorf("directory of account %s: %w", id, err))
		}
	}
	if wrong != nil {
		for id, former := range d.read {
			if read[id] == nil {
				read[id] = former
			}
		}
	}
	d.read = read
	return wrong
}

// review says which DNs of ldap.policies the directories do not have.
func (d *directories) review() {
	for id, known := range d.read {
		go reviewMapping(known, d.log.With("account", string(id))) // ends with the time limit of the directory
	}
}

// directory is the one that the settings name.
func directory(s *config.LDAP) (*ldap.Directory, error) {
	password, err := lookupPassword(s)
	if err != nil {
		return nil, err
	}
	var policies map[string][]string
	if s.Policies != "" {
		if policies, err = ldap.ReadPolicies(s.Policies); err != nil {
			return nil, fmt.Errorf("ldap.policies: %w", err)
		}
	}
	posix, err := s.POSIXSource()
	if err != nil {
		return nil, err
	}
	return ldap.New(ldap.Config{
		URL: s.URL, StartTLS: s.StartTLS, Authorities: s.Authorities, LookupDN: s.LookupDN, LookupPassword: password,
		UserBase: s.UserBase, UserFilter: s.UserFilter, NameAttribute: s.NameAttribute,
		GroupBase: s.GroupBase, GroupFilter: s.GroupFilter, Policies: policies, POSIX: posix,
	})
}

func reviewMapping(d nodeapi.Directory, log *slog.Logger) {
	missing, err := d.Check(context.Background())
	if err != nil {
		log.Warn("LDAP directory is unreachable", "error", err)
	}
	for _, dn := range missing {
		log.Warn("the directory does not have a DN that policies are mapped to", "dn", dn)
	}
}

// lookupPassword is the first line of a file, or of a variable whose name the
// settings say: a password is no setting itself.
func lookupPassword(s *config.LDAP) (string, error) {
	if s.IsAnonymous() {
		return "", nil
	}
	if s.PasswordEnv != "" {
		if password := os.Getenv(s.PasswordEnv); password != "" {
			return password, nil
		}
		return "", fmt.Errorf("ldap.lookup_password_env: the variable %s is empty", s.PasswordEnv)
	}
	password, err := textfile.ReadLine(s.PasswordFile, 1<<20)
	if err != nil {
		return "", fmt.Errorf("ldap.lookup_password_file: %w", err)
	}
	if strings.TrimSpace(password) == "" {
		return "", errors.New("ldap.lookup_password_file: its first line is empty")
	}
	return password, nil
}
