package config

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"github.com/doorward/doorward/iam"
)

// OfAccounts reads the LDAP settings of accounts other than the operator's. Each account has one file with the group
// ldap of a node's configuration. The file is named after the account number, which survives renaming. On error,
// OfAccounts still returns the valid directories.
func (l *LDAP) OfAccounts() (directories map[iam.AccountID]LDAP, wrong error) {
	directories = map[iam.AccountID]LDAP{}
	files, err := l.AccountFiles()
	if err != nil {
		return directories, fmt.Errorf("ldap.accounts: %w", err)
	}
	for _, path := range files {
		id := iam.AccountID(strings.TrimSuffix(filepath.Base(path), ".yaml"))
		var settings LDAP
		switch {
		case !id.Valid():
			err = fmt.Errorf("%s: the file name must be an account number followed by .yaml, such as 111111111111.yaml: `doorward account list` shows the numbers", path)
		case id == iam.FirstAccount:
			err = fmt.Errorf("%s: configure the directory of the operator's account in the node's ldap.… settings", path)
		default:
			settings, err = readDirectory(path)
		}
		if err != nil {
			wrong = errors.Join(wrong, fmt.Errorf("ldap.accounts: %w", err))
			continue
		}
		directories[id] = settings
	}
	return directories, wrong
}

// AccountFiles are the files that [LDAP.OfAccounts] reads.
func (l *LDAP) AccountFiles() (paths []string, err error) {
	if l.Accounts == "" {
		return nil, nil
	}
	files, err := os.ReadDir(l.Accounts)
	for _, file := range files {
		if isAccountFile(file.Name()) {
			paths = append(paths, filepath.Join(l.Accounts, file.Name()))
		}
	}
	return paths, err
}

// isAccountFile reports whether a file is meant to contain settings. Passwords, policy mappings and backups may be in
// the same directory. Some editors append .txt to file names.
func isAccountFile(name string) bool {
	kind := filepath.Ext(strings.TrimSuffix(strings.ToLower(name), ".txt"))
	return name[0] != '.' && (kind == ".yaml" || kind == ".yml")
}

func readDirectory(path string) (LDAP, error) {
	var in Server
	err := readFile(Settings, &in, map[string]string{}, path)
	if err != nil {
		// Read it again, so that the error suggests only settings of a directory.
		others := func(s Setting[Server]) bool { return !strings.HasPrefix(s.Name, "ldap.") }
		return in.LDAP, cmp.Or(readFile(slices.DeleteFunc(slices.Clone(Settings), others), &in, map[string]string{}, path), err)
	}
	switch {
	case in.LDAP.Accounts != "", !reflect.DeepEqual(in, Server{LDAP: in.LDAP}):
		err = errors.New("an account's file can contain only the settings of one directory, such as ldap.url: move other settings to the node's configuration")
	case in.LDAP.URL == "":
		err = errors.New("ldap.url is empty: set it, such as ldaps://ldap.example.org")
	default:
		err = in.LDAP.validate()
	}
	if err != nil {
		return in.LDAP, fmt.Errorf("%s: %w", path, err)
	}
	return in.LDAP, nil
}

// POSIXSource returns the attributes from which the directory's users get POSIX ids, or nil if they get none.
func (l *LDAP) POSIXSource() (*iam.POSIXSource, error) {
	if l.POSIXUIDs == "" {
		if l.POSIXGIDs+l.UIDAttribute+l.GIDAttribute != "" {
			return nil, errors.New("ldap.posix_uids is empty, but other ldap.posix_… settings are set: set it, such as 10000-59999, or remove them")
		}
		return nil, nil
	}
	allowed, err := iam.ParsePOSIXRange(l.POSIXUIDs, l.POSIXGIDs)
	if err != nil {
		return nil, fmt.Errorf("ldap.posix_uids or ldap.posix_gids: %w", err)
	}
	return &iam.POSIXSource{UID: cmp.Or(l.UIDAttribute, iam.DefaultUIDName), GID: cmp.Or(l.GIDAttribute, iam.DefaultGIDName), Range: allowed}, nil
}
