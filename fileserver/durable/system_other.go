//go:build !linux

package durable

import (
	"os"

	"golang.org/x/sys/unix"
)

// syncFileSystem schedules the writes of all file systems, and then waits for the disk of one.
func syncFileSystem(f *os.File) error {
	// Not observable: the crash test runs on Linux.
	unix.Sync()
	return f.Sync()
}
