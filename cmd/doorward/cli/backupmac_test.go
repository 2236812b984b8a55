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
func plainBackup(t *testing.T, v, signed *iamstate.View) []byte {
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
	if err := wire.WriteBackup(&b, wire.Header{}, v, 0, slices.Values([]wire.Request{}), signer, nil); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func TestAFolderWithAuthenticatedBackupsNeverYieldsAnotherKind(t *testing.T) {
	t.Parallel()
	key, err := age.GenerateX25519Identity()
	keyFile := filepath.Join(t.TempDir(), "key")
	if err = errors.Join(err, os.WriteFile(keyFile, []byte(key.String()), 0o600)); err != nil {
		t.Fatal(err)
	}
	v := viewWithUser("alice")
	contents := map[rune][]byte{'M': plainBackup(t, v, v), '-': plainBackup(t, v, nil), 'x': []byte("an export, not a backup")}
	// Files are listed from the newest on: M has a MAC, - has none, x is no backup.
	for files, want := range map[string]string{"M-M": "0", "--M-M": "2", "-xM": "2", "--": "0", "-x": "0", "xM": "0", "-": "0"} {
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
		}
		var said strings.Builder
		plain, file, err := (&backupKeys{identity: keyFile}).open(&app{Process: Process{Err: &said}}, dir)
		if err != nil {
			t.Fatal(err)
		}
		got, err := io.ReadAll(plain)
		file.Close()
		if err != nil || !bytes.Equal(got, contents[rune(files[want[0]-'0'])]) || !strings.Contains(said.String(), " is "+filepath.Join(dir, want)) {
			t.Errorf("%s: want file %s: %v\n%s", files, want, err, &said)
		}
		if warned := strings.Contains(said.String(), "Warning: skipping "+want); warned != (want != "0") {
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
		s, err := wire.ReadSnapshot(bytes.NewReader(plainBackup(t, v, c.signed)), iamstate.InTurn)
		if err != nil {
			t.Fatal(err)
		}
		request, err := (&restoreOne{name: "user/alice", allowUnauthenticated: c.allow}).extract(s, iam.FirstAccount)
		if c.problem != "" && (err == nil || !strings.Contains(err.Error(), c.problem)) || c.problem == "" && (err != nil || (request.MAC != nil) != (c.signed != nil)) {
			t.Errorf("%s: MAC %x, %v", name, request.MAC, err)
		}
	}
}
