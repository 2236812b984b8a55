package filelock

import (
	"errors"
	"path/filepath"
	"sync"
	"syscall"
	"testing"
)

func TestALockEndsAtCloseAlthoughItsFileIsShared(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "lock")
	lock, err := Try(path)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := Try(path); !errors.Is(err, ErrLocked) {
		t.Fatalf("a second lock: %v, want ErrLocked", err)
	}
	// A child process holds such a duplicate between fork and exec.
	duplicate, err := syscall.Dup(int(lock.file.Fd()))
	if err != nil {
		t.Fatal(err)
	}
	defer syscall.Close(duplicate)
	if err := lock.Close(); err != nil {
		t.Fatal(err)
	}
	if lock, err = Try(path); err != nil {
		t.Fatal(err)
	}
	if err := lock.Close(); err != nil {
		t.Error(err)
	}
}

func TestWaitAdmitsOneHolderAtATime(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "lock")
	var holders sync.WaitGroup
	for range 20 {
		holders.Go(func() {
			lock, err := Wait(path)
			if err != nil {
				t.Error(err)
				return
			}
			defer lock.Close()
			if _, err := Try(path); !errors.Is(err, ErrLocked) {
				t.Errorf("a second lock: %v, want ErrLocked", err)
			}
		})
	}
	holders.Wait()
}
