package cli

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"filippo.io/age"

	"github.com/doorward/doorward/iam/wire"
	"github.com/doorward/doorward/internal/printable"
)

// markerOf returns the hidden file that has the store's ID for a backup. The backup itself cannot be read with a public key.
func markerOf(path string) string {
	return filepath.Join(filepath.Dir(path), "."+filepath.Base(path)+".store")
}

// computeMark returns the content of a backup's marker. It has a hash of the file's beginning, which encryption makes unique,
// so that it does not fit another file that takes the backup's name.
func computeMark(path, store string) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	beginning, err := io.ReadAll(io.LimitReader(file, 4096))
	return fmt.Appendf(nil, "%s %x\n", store, sha256.Sum256(beginning)), err
}

func markBackup(path, store string) error {
	mark, err := computeMark(path, store)
	if err != nil {
		return err
	}
	return os.WriteFile(markerOf(path), mark, 0o600)
}

// isMarked reports whether a file is known to be a backup of a store.
func isMarked(path, store string) bool {
	mark, err := computeMark(path, store)
	stored, _ := os.ReadFile(markerOf(path)) // an unreadable marker protects its backup
	return err == nil && bytes.Equal(stored, mark)
}

// prune marks a new backup as that of a store, and removes the oldest ones with that mark until keep are left, for 0 none.
func prune(path, store string, keep int) error {
	if keep == 0 {
		return nil
	}
	if err := markBackup(path, store); err != nil {
		return fmt.Errorf("mark the backup: %w", err)
	}
	dir := filepath.Dir(path)
	encryption, err := encryptionOf(path)
	if err != nil {
		return err
	}
	backups, err := backupsIn(dir, encryption)
	if err != nil {
		return err
	}
	older := slices.DeleteFunc(backups, func(f os.FileInfo) bool {
		// The new one stays, even if the clock was set back.
		return f.Name() == filepath.Base(path) || nameWithoutDate(f.Name()) != nameWithoutDate(path) || !isMarked(filepath.Join(dir, f.Name()), store)
	})
	for _, old := range older[min(keep-1, len(older)):] {
		err = errors.Join(err, removeBackup(filepath.Join(dir, old.Name())))
	}
	return err
}

func removeBackup(path string) error {
	if err := os.Remove(path); err != nil {
		return err
	}
	return os.Remove(markerOf(path))
}

// nameWithoutDate returns what the names of backups have in common that differ by date or number.
func nameWithoutDate(path string) string {
	name, ending := filepath.Base(path), filepath.Ext(path)
	if digit := strings.IndexAny(strings.TrimSuffix(name, ending), "0123456789"); digit >= 0 {
		return name[:digit] + "0" + ending
	}
	return name
}

// damaged stands for the encryption of a file that is named like a backup, but does not begin like one.
const damaged = "damaged"

// backupsIn returns the files of a folder that have one of the encryptions, the newest first by [findSaveTime].
func backupsIn(dir string, encryptions ...string) ([]os.FileInfo, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	var backups []os.FileInfo
	for _, entry := range entries {
		info, err := entry.Info()
		if err != nil || entry.Name()[0] == '.' || !info.Mode().IsRegular() {
			continue
		}
		encryption, err := encryptionOf(filepath.Join(dir, entry.Name()))
		if err != nil && filepath.Ext(entry.Name()) == ".age" {
			encryption = damaged
		}
		if slices.Contains(encryptions, encryption) {
			backups = append(backups, info)
		}
	}
	slices.SortFunc(backups, func(a, b os.FileInfo) int { return findSaveTime(b).Compare(findSaveTime(a)) })
	return backups, nil
}

// chartBackupName matches the pod of a CronJob, which has its scheduled time in minutes since 1970. A smaller number is a date
// in the name of a job that was created by hand.
var chartBackupName = regexp.MustCompile(`-backup-((?:29|[3-9]\d)\d{6})-[a-z0-9]{5}\.age$`)

// findSaveTime prefers the time in the name of a nightly backup, because a copy may have a new modification time.
func findSaveTime(f os.FileInfo) time.Time {
	if named, ok := parseNightlyName(f.Name()); ok {
		return named
	}
	return f.ModTime()
}

// parseNightlyName returns the time in a name that the package's timer or the Helm chart has given.
func parseNightlyName(name string) (time.Time, bool) {
	if found := chartBackupName.FindStringSubmatch(name); found != nil {
		minutes, _ := strconv.ParseInt(found[1], 10, 64) // eight digits
		return time.Unix(60*minutes, 0), true
	}
	named, err := time.Parse("2006-01-02T150405Z.age", name)
	return named, err == nil
}

// folderBackup is a file of a folder of backups.
type folderBackup struct {
	path   string
	header wire.Header
	err    error // why the header cannot be read
	isRead bool
}

func (f *folderBackup) read(identities []age.Identity) {
	f.header, f.err = readBackupHeader(f.path, identities)
	f.isRead = true
}

// hasMAC is false for a file that is unread or unreadable.
func (f *folderBackup) hasMAC() bool { return f.err == nil && f.header.HasMAC() }

// reject reports a file that cannot be read, so that no older backup silently takes its place.
func (f *folderBackup) reject() error {
	return withHint(fmt.Errorf("%s: %w", f.path, f.err), "That file may be the newest backup. To use another one, name its file instead of the folder.")
}

// chooseBackup returns path, or if it is a folder, its newest backup by the time in the header. Anyone who can encrypt can forge
// a backup without a MAC, so those count only if no backup has one.
func (a *app) chooseBackup(path, encryption string, identities []age.Identity) (string, error) {
	if about, err := os.Stat(path); err != nil || !about.IsDir() {
		return path, err
	}
	files, err := readBackupHeaders(path, encryption, identities)
	if err != nil {
		return "", err
	}
	readable := slices.DeleteFunc(slices.Clone(files), func(f *folderBackup) bool { return f.err != nil })
	if len(readable) == 0 {
		return "", files[0].reject()
	}
	slices.SortStableFunc(readable, func(a, b *folderBackup) int {
		return cmp.Or(cmp.Compare(b.header.Time, a.header.Time), cmp.Compare(b.header.Index, a.header.Index))
	})
	if newest := findFirstOfEachStore(readable); len(newest) > 1 {
		return "", rejectStores(path, newest)
	}
	skipped := max(0, slices.IndexFunc(readable, (*folderBackup).hasMAC))
	chosen := readable[skipped]
	for i, f := range files {
		if f.err != nil && i < slices.Index(files, chosen) {
			return "", f.reject()
		}
		if f.err != nil {
			a.say("Warning: skipping %s, which seems older, and cannot be read: %v", f.path, f.err)
		}
	}
	if other := findOtherCandidate(files, chosen); other != nil {
		a.say("Warning: the time in %s may come from a wrong clock, so %s may be newer. Name a file to choose.", chosen.path, other.path)
	}
	if skipped > 0 {
		a.say("Warning: skipping %d newer file(s) without a readable MAC, such as %s. Name a file to use it anyway.", skipped, readable[0].path)
		a.say("The newest backup with a MAC is %s.", chosen.path)
	} else {
		a.say("The newest backup is %s.", chosen.path)
	}
	return chosen.path, nil
}

// findFirstOfEachStore ignores the backups without a MAC.
func findFirstOfEachStore(files []*folderBackup) (first []*folderBackup) {
	for _, f := range files {
		if f.hasMAC() && !slices.ContainsFunc(first, func(other *folderBackup) bool { return other.header.Cluster == f.header.Cluster }) {
			first = append(first, f)
		}
	}
	return first
}

// rejectStores leaves the choice to the operator, because the newest backup may be that of an empty store that has replaced a lost one.
func rejectStores(dir string, newest []*folderBackup) error {
	text := fmt.Sprintf("%s has backups of %d different stores. The newest backup of each is:", dir, len(newest))
	for _, f := range newest {
		text += fmt.Sprintf("\n%s (store %s, last changed %s)", f.path, printable.Line(f.header.Cluster), f.header.Time.ISO())
	}
	return withHint(errors.New(text), "Name a file instead of the folder, or move the other backups away. `doorward backup inspect FILE` counts the records of a backup.")
}

// findOtherCandidate returns a backup that may be newer than the chosen one despite an earlier time, or nil. After a clock was
// ahead, all backups have its time until a restore, which also raises the index.
func findOtherCandidate(files []*folderBackup, chosen *folderBackup) *folderBackup {
	isFromFuture := chosen.header.Time.Go().After(time.Now())
	for i, f := range files {
		isEarlier := f.err == nil && f.header.HasMAC() == chosen.header.HasMAC() && f.header.Time < chosen.header.Time
		if isEarlier && (f.header.Index > chosen.header.Index || isFromFuture && i < slices.Index(files, chosen)) {
			return f
		}
	}
	return nil
}

// readBackupHeaders returns at least one file, in the order of [backupsIn]. Each decryption with a passphrase takes a second, so it
// omits the nightly backups that were saved more than a day before the newest change of another one. The oldest of those is read
// anyway, and if it belongs to another store, so are the others.
func readBackupHeaders(dir, encryption string, identities []age.Identity) (files []*folderBackup, _ error) {
	backups, err := backupsIn(dir, encryption, damaged)
	if err != nil {
		return nil, err
	}
	if len(backups) == 0 {
		return nil, fmt.Errorf("there is no backup in %s that is encrypted for %s", dir, encryption)
	}
	var newest time.Time // of a nightly backup with a MAC, whose name fits its header
	for _, info := range backups {
		f := &folderBackup{path: filepath.Join(dir, info.Name())}
		files = append(files, f)
		named, isNightly := parseNightlyName(info.Name())
		savedBy := named.Add(day)
		if isNightly && savedBy.Before(newest) && encryption == forPassphrase {
			continue
		}
		f.read(identities)
		if files[0].err != nil { // no other file can be chosen, so a wrong passphrase fails at once
			break
		}
		changed := f.header.Time.Go()
		if isNightly && f.hasMAC() && changed.Before(savedBy) && changed.Before(time.Now()) && changed.After(newest) {
			newest = changed
		}
	}
	for _, f := range slices.Backward(files) {
		if f.isRead {
			continue
		}
		f.read(identities)
		if f.hasMAC() && len(findFirstOfEachStore(files)) == 1 {
			break
		}
	}
	return slices.DeleteFunc(files, func(f *folderBackup) bool { return !f.isRead }), nil
}

func readBackupHeader(path string, identities []age.Identity) (wire.Header, error) {
	if _, err := encryptionOf(path); err != nil { // the error of age would quote the file
		return wire.Header{}, err
	}
	file, err := os.Open(path)
	if err != nil {
		return wire.Header{}, err
	}
	defer file.Close()
	plain, err := decryptBackup(file, identities)
	if err != nil {
		return wire.Header{}, err
	}
	return wire.ReadSnapshotHeader(plain)
}
