//go:build windows

package platform

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"syscall"

	"golang.org/x/sys/windows"
)

// The declarations of this file are documented in unix.go.

const (
	RunsServers = false
	RenewSignal = syscall.Signal(-1)
	SyncData    = os.O_SYNC
)

type Descriptor = syscall.Handle

// Getenv returns USERPROFILE for HOME, because the AWS tools keep their files there.
func Getenv(name string) string {
	if name == "HOME" {
		name = "USERPROFILE"
	}
	return os.Getenv(name)
}

func OwnerOf(fs.FileInfo) (Owner, bool) { return Owner{}, false }

// SharedMode returns zero, because Windows has access control lists, which the mode does not reflect.
func SharedMode(fs.FileInfo) fs.FileMode { return 0 }

func Lock(file *os.File, wait bool) error {
	flags := uint32(windows.LOCKFILE_EXCLUSIVE_LOCK)
	if !wait {
		flags |= windows.LOCKFILE_FAIL_IMMEDIATELY
	}
	err := windows.LockFileEx(windows.Handle(file.Fd()), flags, 0, 1, 0, new(windows.Overlapped))
	if errors.Is(err, windows.ERROR_LOCK_VIOLATION) {
		return syscall.EWOULDBLOCK
	}
	return err
}

func Unlock(file *os.File) error {
	return windows.UnlockFileEx(windows.Handle(file.Fd()), 0, 1, 0, new(windows.Overlapped))
}

// SyncDir does nothing, because Windows cannot flush a directory that is open for reading.
func SyncDir(string) error { return nil }

// Exec runs the program as a child process, and exits with its exit code.
func Exec(path string, args, env []string) error {
	cmd := &exec.Cmd{Path: path, Args: args, Env: env, Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr}
	err := cmd.Run()
	if cmd.ProcessState != nil {
		os.Exit(cmd.ProcessState.ExitCode())
	}
	return err
}

var RelayedSignals = []os.Signal{os.Interrupt, syscall.SIGTERM}

// NeedsForwarding returns false, because the console sends its events to each of its processes.
func NeedsForwarding(os.Signal) bool { return false }

func SharesProcessGroup(int) bool { return true }

func Detach(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{CreationFlags: syscall.CREATE_NEW_PROCESS_GROUP}
}

func KeepOnExec(uintptr) error { return errors.ErrUnsupported }

func BecomeUser(int, int, []int) error { return errors.ErrUnsupported }

func CheckWritable(string) error { return errors.ErrUnsupported }

func FreeSpace(string) (bytes, files, allFiles uint64, err error) {
	return 0, 0, 0, errors.ErrUnsupported
}

func Peek(uintptr) error { return errors.ErrUnsupported }

func ShortPath(path string) string {
	long, err := windows.UTF16PtrFromString(path)
	if err != nil {
		return path
	}
	short := make([]uint16, windows.MAX_LONG_PATH)
	n, err := windows.GetShortPathName(long, &short[0], windows.MAX_LONG_PATH)
	if err != nil || n >= windows.MAX_LONG_PATH {
		return path
	}
	return windows.UTF16ToString(short[:n])
}
