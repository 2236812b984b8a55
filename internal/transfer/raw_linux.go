//go:build !race

package transfer

import (
	"syscall"
	"unsafe"
)

// callOnce reads or writes without involving the scheduler.
func callOnce(trap, fd uintptr, p []byte) (int, syscall.Errno) {
	n, _, errno := syscall.RawSyscall(trap, fd, uintptr(unsafe.Pointer(&p[0])), uintptr(len(p)))
	return int(n), errno
}
