package setup

import (
	"bufio"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"strings"
	"testing"
)

func wantFile(t *testing.T, path, content string, mode fs.FileMode) {
	t.Helper()
	info, err := os.Lstat(path)
	if err != nil {
		t.Fatal(err)
	}
	if got, err := os.ReadFile(path); err != nil || string(got) != content || info.Mode() != mode {
		t.Errorf("the file has %q and the mode %v (%v), want %q and %v", got, info.Mode(), err, content, mode)
	}
}

func TestASecretIsPrivateAndNeverReplaced(t *testing.T) {
	self, err := user.Current()
	if err != nil {
		t.Fatal(err)
	}
	secret := file{path: filepath.Join(t.TempDir(), "key"), content: []byte("first"), owner: self.Username}
	if err := secret.write(); err != nil {
		t.Fatal(err)
	}
	secret.content = []byte("second")
	if err := secret.write(); !errors.Is(err, fs.ErrExist) {
		t.Errorf("the second write returns %v, want fs.ErrExist", err)
	}
	wantFile(t, secret.path, "first", 0o600)
}

func TestSettingsKeepTheirModeAndTheirLink(t *testing.T) {
	path, link := filepath.Join(t.TempDir(), "settings"), filepath.Join(t.TempDir(), "link")
	if err := (file{path: path, content: []byte("first")}).write(); err != nil {
		t.Fatal(err)
	}
	wantFile(t, path, "first", 0o644)
	if err := errors.Join(os.Chmod(path, 0o640), os.Symlink(path, link), file{path: link, content: []byte("second")}.write()); err != nil {
		t.Fatal(err)
	}
	wantFile(t, path, "second", 0o640)
}

func TestTheLogOfAWaitingProgramIsShownAtOnce(t *testing.T) {
	ctx, stop := context.WithCancel(t.Context())
	shown, log := io.Pipe()
	go func() {
		_, err := readOutput(ctx, log, "", "sh", "-c", "echo time=now msg=waiting >&2; exec sleep 60")
		log.CloseWithError(err)
	}()
	line, err := bufio.NewReader(shown).ReadString('\n')
	stop()
	if _, ending := io.ReadAll(shown); line != "time=now msg=waiting\n" || ending == nil {
		t.Errorf("got %q (%v), and the program ended with %v", line, err, ending)
	}

	var other strings.Builder
	if output, err := readOutput(t.Context(), &other, "", "echo", "done"); output != "done" || other.Len() > 0 {
		t.Errorf("the output is %q (%v), and the log %q", output, err, &other)
	}
}
