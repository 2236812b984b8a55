package cli

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/doorward/doorward/iam"
	iamstate "github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/iam/wire"
	backupitem "github.com/doorward/doorward/iam/wire/backup"
	"github.com/doorward/doorward/internal/seal"
)

func viewWithUser(name string) *iamstate.View {
	return iamstate.Empty().Apply(1, []iam.Change{{User: &iam.User{Account: iam.FirstAccount, Name: name}}})
}

// plainBackup writes a backup of v with the MACs of signed, or without MACs if signed is nil.
func plainBackup(t *testing.T, v, signed *iamstate.View, at iam.Time) []byte {
	t.Helper()
	ring, err := seal.NewKeyring(seal.NewRoot())
	if err != nil {
		t.Fatal(err)
	}
	var signer *wire.Signer
	if signed != nil {
		signer = backupitem.Keys{Ring: ring}.Signer(signed, 0)
	}
	var b bytes.Buffer
	if err := wire.WriteBackup(&b, wire.Header{Time: at}, v, 0, slices.Values([]wire.Request{}), signer, nil); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func TestAFolderYieldsItsNewestBackupWithAMAC(t *testing.T) {
	t.Parallel()
	key, err := age.GenerateHybridIdentity()
	keyFile := filepath.Join(t.TempDir(), "key")
	if err = errors.Join(err, os.WriteFile(keyFile, []byte(key.String()), 0o600)); err != nil {
		t.Fatal(err)
	}
	v := viewWithUser("alice")
	// Files are listed from the latest modification on. A, B and C have a MAC, and increasing times in their headers.
	// a, b and c have no MAC, x is no backup, and 0 is an empty file.
	contents := map[rune][]byte{'x': []byte("an export, not a backup")}
	for i := range rune(3) {
		contents['A'+i] = plainBackup(t, v, v, iam.Time(i))
		contents['a'+i] = plainBackup(t, v, nil, iam.Time(i))
	}
	for files, want := range map[string]struct{ file, warning string }{
		"CBA": {"0", ""}, "ACB": {"1", ""}, "ABC": {"2", ""}, "AA": {"0", ""}, "aB": {"1", ""}, "acb": {"1", ""}, "a": {"0", ""},
		"cbA": {"2", "skipping 2 newer"}, "BAc": {"0", "skipping 1 newer"}, "Ax": {"0", "cannot be read"},
		"xA": {}, "AxB": {}, "x": {}, "0A": {}, "A0": {"0", "cannot be read"},
	} {
		dir := t.TempDir()
		for i, kind := range files {
			var sealed bytes.Buffer
			w, err := age.Encrypt(&sealed, key.Recipient())
			if err != nil {
				t.Fatal(err)
			}
			_, err = w.Write(contents[kind])
			path, at := filepath.Join(dir, string(rune('0'+i))), time.Unix(int64(1e9-i), 0)
			if err = errors.Join(err, w.Close(), os.WriteFile(path, sealed.Bytes(), 0o600), os.Chtimes(path, at, at)); err != nil {
				t.Fatal(err)
			}
			if kind == '0' {
				if err := errors.Join(os.Truncate(path, 0), os.Chtimes(path, at, at), os.Rename(path, path+".age")); err != nil {
					t.Fatal(err)
				}
			}
		}
		var said strings.Builder
		plain, file, err := (&backupKeys{identity: keyFile}).open(&app{Process: Process{Err: &said}}, dir)
		if (err != nil) != (want.file == "") {
			t.Errorf("%s: the error is %v", files, err)
		}
		if err != nil || want.file == "" {
			continue
		}
		got, err := io.ReadAll(plain)
		file.Close()
		if err != nil || !bytes.Equal(got, contents[rune(files[want.file[0]-'0'])]) || file.Name() != filepath.Join(dir, want.file) || !strings.Contains(said.String(), " is "+file.Name()) {
			t.Errorf("%s: want file %s: %v\n%s", files, want.file, err, &said)
		}
		if strings.Contains(said.String(), "Warning") != (want.warning != "") || !strings.Contains(said.String(), want.warning) {
			t.Errorf("%s: %s", files, &said)
		}
	}
}

func TestRestoreOnlySendsTheMACOrNeedsTheFlag(t *testing.T) {
	t.Parallel()
	v := viewWithUser("alice")
	for name, c := range map[string]struct {
		signed  *iamstate.View
		allow   bool
		problem string
	}{
		"authenticated":                {v, false, ""},
		"authenticated, with the flag": {v, true, ""},
		"no MAC":                       {nil, false, "has no MAC"},
		"no MAC, with the flag":        {nil, true, ""},
		"altered, with the flag":       {viewWithUser("bob"), true, "was altered"},
	} {
		s, err := wire.ReadSnapshot(bytes.NewReader(plainBackup(t, v, c.signed, 0)), iamstate.InTurn)
		if err != nil {
			t.Fatal(err)
		}
		request, err := (&restoreOne{name: "user/alice", allowUnauthenticated: c.allow}).extract(s, iam.FirstAccount)
		if c.problem != "" && (err == nil || !strings.Contains(err.Error(), c.problem)) || c.problem == "" && (err != nil || (request.MAC != nil) != (c.signed != nil)) {
			t.Errorf("%s: MAC %x, %v", name, request.MAC, err)
		}
	}
}

func TestOnlyNightlyBackupsThatCannotBeTheNewestStayUnread(t *testing.T) {
	t.Parallel()
	to, err1 := age.NewScryptRecipient("secret")
	identity, err2 := age.NewScryptIdentity("secret")
	if err := errors.Join(err1, err2); err != nil {
		t.Fatal(err)
	}
	to.SetWorkFactor(1)
	v := viewWithUser("alice")
	date := func(n int) time.Time { return time.Date(2026, 3, n, 0, 0, 0, 0, time.UTC) }
	for name, row := range map[string]struct {
		changed    map[int]int // the day of the header, by the day of the name; 0 is a file without a date
		withoutMAC int
		read       int
	}{
		"a week, and a manual backup": {map[int]int{7: 7, 6: 6, 5: 5, 4: 4, 3: 3, 2: 2, 1: 1, 0: 1}, -1, 4},
		"a name in the future":        {map[int]int{30: 1, 5: 5, 2: 2}, -1, 3},
		"names that are too early":    {map[int]int{5: 20, 1: 21}, -1, 2},
		"the newest has no MAC":       {map[int]int{9: 9, 5: 5, 1: 1}, 9, 3},
		"the oldest has no MAC":       {map[int]int{9: 9, 5: 5, 3: 3, 1: 1}, 1, 3},
	} {
		dir := t.TempDir()
		for named, changed := range row.changed {
			signed, file := v, date(named).Format("2006-01-02T150405Z.age")
			if named == 0 {
				file = "manual.age"
			}
			if named == row.withoutMAC {
				signed = nil
			}
			var sealed bytes.Buffer
			w, err := age.Encrypt(&sealed, to)
			if err != nil {
				t.Fatal(err)
			}
			_, err = w.Write(plainBackup(t, v, signed, iam.At(date(changed))))
			path := filepath.Join(dir, file)
			if err = errors.Join(err, w.Close(), os.WriteFile(path, sealed.Bytes(), 0o600), os.Chtimes(path, date(0), date(0))); err != nil {
				t.Fatal(err)
			}
		}
		if files, err := readBackupHeaders(dir, forPassphrase, []age.Identity{identity}); err != nil || len(files) != row.read {
			t.Errorf("%s: %d files were read, want %d: %v", name, len(files), row.read, err)
		}
	}
}
