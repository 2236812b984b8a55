//go:build race

package transfer

import "syscall"

// callOnce reads or writes with the functions of package syscall. They report to the race detector which memory they access, and that
// a write happens before the read that receives it.
func callOnce(trap, fd uintptr, p []byte) (int, syscall.Errno) {
	call := syscall.Read
	if trap == syscall.SYS_WRITE {
		call = syscall.Write
	}
	n, err := call(int(fd), p)
	errno, _ := err.(syscall.Errno)
	return n, errno
}
