//go:build amd64 || arm64

package private

import (
	"os"
	"runtime"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"
)

// The system calls that a test can fail.
var (
	statCalls = []uint32{unix.SYS_NEWFSTATAT}
	fileCalls = []uint32{unix.SYS_NEWFSTATAT, unix.SYS_OPENAT, unix.SYS_READ, unix.SYS_GETDENTS64, unix.SYS_GETXATTR, unix.SYS_LISTXATTR, unix.SYS_SETXATTR}
)

// failEachCall runs f once for each of its calls, which fails with EIO, and then check.
func failEachCall(t *testing.T, calls []uint32, f func() error, check func(n int, err error)) {
	t.Helper()
	for n := 1; ; n++ {
		isReached, err := failCall(t, calls, n, f)
		if !isReached && n == 1 {
			t.Fatal("no call has failed")
		}
		check(n, err)
		if !isReached {
			return
		}
	}
}

// failCall runs f on a thread of its own, whose nth call fails. It reports whether f has made that call.
func failCall(t *testing.T, calls []uint32, n int, f func() error) (isReached bool, _ error) {
	t.Helper()
	ended, end, err := os.Pipe()
	must(t, err)
	defer ended.Close()
	listeners, result := make(chan int), make(chan error, 1)
	go func() {
		runtime.LockOSThread() // the thread and its filter end with this goroutine
		defer end.Close()
		listener, err := interceptCalls(calls)
		listeners <- listener
		if err == nil {
			err = f()
		}
		result <- err
	}()
	listener := <-listeners
	if listener < 0 {
		t.Skipf("NOT TESTED: the kernel has no seccomp notifications: %v", <-result)
	}
	defer unix.Close(listener)
	count := 0
	for {
		ready := []unix.PollFd{{Fd: int32(listener), Events: unix.POLLIN}, {Fd: int32(ended.Fd())}}
		_, _ = unix.Poll(ready, -1) // after an interruption, nothing is ready
		if ready[1].Revents != 0 {
			return count >= n, <-result
		}
		if ready[0].Revents&unix.POLLIN != 0 && answerCall(listener, count+1 == n) {
			count++
		}
	}
}

// interceptCalls makes the calls of this thread wait for [answerCall].
func interceptCalls(calls []uint32) (listener int, _ error) {
	filter := []unix.SockFilter{{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS}}
	for i, number := range calls {
		filter = append(filter, unix.SockFilter{Code: unix.BPF_JMP | unix.BPF_JEQ, Jt: uint8(len(calls) - i), K: number})
	}
	filter = append(filter, unix.SockFilter{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW}, unix.SockFilter{Code: unix.BPF_RET, K: unix.SECCOMP_RET_USER_NOTIF})
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return -1, err
	}
	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	fd, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, unix.SECCOMP_FILTER_FLAG_NEW_LISTENER, uintptr(unsafe.Pointer(&program)))
	if errno != 0 {
		return -1, errno
	}
	return int(fd), nil
}

// answerCall fails or continues a waiting call. It returns false if a signal has interrupted the call, which the kernel then repeats.
func answerCall(listener int, fails bool) bool {
	var call [10]uint64 // struct seccomp_notif, which begins with the ID
	if _, _, errno := unix.Syscall(unix.SYS_IOCTL, uintptr(listener), unix.SECCOMP_IOCTL_NOTIF_RECV, uintptr(unsafe.Pointer(&call))); errno != 0 {
		return false
	}
	response := struct {
		id, value uint64
		failure   int32
		flags     uint32
	}{id: call[0]}
	if fails {
		response.failure = -int32(unix.EIO)
	} else {
		response.flags = unix.SECCOMP_USER_NOTIF_FLAG_CONTINUE
	}
	_, _, errno := unix.Syscall(unix.SYS_IOCTL, uintptr(listener), unix.SECCOMP_IOCTL_NOTIF_SEND, uintptr(unsafe.Pointer(&response)))
	return errno == 0
}
