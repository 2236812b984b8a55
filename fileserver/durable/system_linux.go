package durable

import (
	"os"

	"golang.org/x/sys/unix"
)

// Not observable by the random crash test, but by TestAValueOutlivesADeletionThatAPowerFailureUndoes.
func syncFileSystem(f *os.File) error { return os.NewSyscallError("syncfs", unix.Syncfs(int(f.Fd()))) }
