package raft

import (
	"syscall"
	"testing"
)

// A duplicate descriptor is what a child process holds between fork and exec.
func TestTheDirectoryLockEndsAlthoughItsFileIsShared(t *testing.T) {
	dir := t.TempDir()
	lock, err := lockDirectory(dir)
	if err != nil {
		t.Fatal(err)
	}
	duplicate, err := syscall.Dup(int(lock.file.Fd()))
	if err != nil {
		t.Fatal(err)
	}
	defer syscall.Close(duplicate)
	if err := lock.Close(); err != nil {
		t.Fatal(err)
	}
	if lock, err = lockDirectory(dir); err != nil {
		t.Fatal(err)
	}
	if err := lock.Close(); err != nil {
		t.Error(err)
	}
}
