package setup

import (
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"syscall"
	"testing"
)

func TestTheRemedyForRootSquashWorks(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("NOT TESTED: only root can act as other users")
	}
	ensureAsNobody := func() error {
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		defer syscall.Setfsuid(0)
		_ = syscall.Setfsuid(65534)
		return ensureSharedDirs(".", "daemon", []string{".doorward", "logs"})
	}
	for _, mode := range []os.FileMode{0o755, 0o777} {
		t.Chdir(t.TempDir())
		if err := os.Chmod(".", mode); err != nil {
			t.Fatal(err)
		}
		var command string
		for range 2 {
			err := ensureAsNobody()
			_, command, _ = strings.Cut(fmt.Sprint(err), "run setup again: ")
			if command == "" {
				t.Fatalf("mode %o: the error has no remedy: %v", mode, err)
			}
		}
		if out, err := exec.Command("sh", "-c", command).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v: %s", command, err, out)
		}
		if err := ensureAsNobody(); err != nil {
			t.Errorf("mode %o, after the remedy: %v", mode, err)
		}
	}
}
