package durable

import (
	"errors"
	"io/fs"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
)

// wantOnly checks that a private file with a content is alone in its directory.
func wantOnly(t *testing.T, path, want string) {
	t.Helper()
	if got, err := os.ReadFile(path); err != nil || string(got) != want {
		t.Fatalf("the file has %q, %v; want %q", got, err, want)
	}
	if info, err := os.Stat(path); err != nil || info.Mode() != 0o600 {
		t.Errorf("the file is %v, %v; want mode 0600", info, err)
	}
	if files, err := os.ReadDir(filepath.Dir(path)); err != nil || len(files) != 1 {
		t.Errorf("the directory has %v, %v; want one file", files, err)
	}
}

// TestMain makes the test program a process whose disk is full, if its arguments are "write" or "create" and a path.
// The limit on the size of files would hit the files of go test too.
func TestMain(m *testing.M) {
	calls := map[string]func(string, []byte) error{"write": Write, "create": Create}
	if len(os.Args) != 3 || calls[os.Args[1]] == nil {
		os.Exit(m.Run())
	}
	if err := syscall.Setrlimit(syscall.RLIMIT_FSIZE, &syscall.Rlimit{Cur: 4, Max: 4}); err != nil {
		log.Fatal(err)
	}
	if err := calls[os.Args[1]](os.Args[2], []byte("too long")); !errors.Is(err, syscall.EFBIG) {
		log.Fatalf("got %v, want the error of the disk", err)
	}
}

func failOnAFullDisk(t *testing.T, call, path string) {
	t.Helper()
	if out, err := exec.Command(os.Args[0], call, path).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
}

func TestWriteReplacesAFileAndWhatACrashHasLeft(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	err := errors.Join(Write(path, []byte("old")), os.WriteFile(path+".tmp", []byte("half of a long text"), 0o600), Write(path, []byte("new")))
	if err != nil {
		t.Fatal(err)
	}
	wantOnly(t, path, "new")
}

func TestAFailedWriteKeepsTheOldContent(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	if err := Write(path, []byte("old")); err != nil {
		t.Fatal(err)
	}
	failOnAFullDisk(t, "write", path)
	wantOnly(t, path, "old")
}

func TestCreateOverwritesNothing(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	if err := Create(path, []byte("first")); err != nil {
		t.Fatal(err)
	}
	if err := Create(path, []byte("second")); !errors.Is(err, fs.ErrExist) {
		t.Fatalf("got %v, want fs.ErrExist", err)
	}
	wantOnly(t, path, "first")
}

func TestAFailedCreateCanBeRepeated(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	failOnAFullDisk(t, "create", path)
	if err := Create(path, []byte("again")); err != nil {
		t.Fatal(err)
	}
	wantOnly(t, path, "again")
}

func TestConcurrentReplacementsLeaveOneWholeFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	err := Publish(path, os.Rename, func(f *os.File) error {
		return errors.Join(Content([]byte("slow"))(f), Replace(path, []byte("faster and longer"), 0o600))
	})
	if err != nil {
		t.Fatal(err)
	}
	wantOnly(t, path, "slow")
}

func TestAFailedPublishKeepsTheOldFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	if err := Publish(path, os.Link, Content([]byte("old"))); err != nil {
		t.Fatal(err)
	}
	if err := Publish(path, os.Link, Content([]byte("new"))); !errors.Is(err, fs.ErrExist) {
		t.Errorf("a second link: got %v, want fs.ErrExist", err)
	}
	if err := Publish(path, os.Rename, func(*os.File) error { return syscall.ENOSPC }); !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("a full disk: got %v", err)
	}
	wantOnly(t, path, "old")
}

func TestReplaceSetsTheMode(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	if err := Replace(path, nil, 0o644); err != nil {
		t.Fatal(err)
	}
	if info, err := os.Stat(path); err != nil || info.Mode() != 0o644 {
		t.Errorf("the file is %v, %v; want mode 0644", info, err)
	}
}
