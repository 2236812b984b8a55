//go:build unix

package platform

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"syscall"

	"golang.org/x/sys/unix"
)

const (
	// RunsServers reports whether the server commands work here.
	RunsServers = true
	// RenewSignal makes a sidecar or gateway start its program again.
	RenewSignal = syscall.SIGUSR2
	// SyncData is the flag with which a write returns when its data is durable.
	SyncData = syscall.O_DSYNC
)

// Descriptor is the type of a file descriptor in package syscall.
type Descriptor = int

// Getenv is [os.Getenv].
func Getenv(name string) string { return os.Getenv(name) }

// OwnerOf returns the owner of a file, or false if it is unknown.
func OwnerOf(info fs.FileInfo) (Owner, bool) {
	s, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return Owner{}, false
	}
	return Owner{int(s.Uid), int(s.Gid), uint64(s.Nlink)}, true
}

// SharedMode returns the permissions of a file for its group and for others.
func SharedMode(info fs.FileInfo) fs.FileMode { return info.Mode().Perm() & 0o077 }

// Lock takes an exclusive lock on a file. Without wait, the error is [syscall.EWOULDBLOCK] if another process holds the lock.
func Lock(file *os.File, wait bool) error {
	if wait {
		return syscall.Flock(int(file.Fd()), syscall.LOCK_EX)
	}
	return syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
}

// Unlock releases the lock on a file.
func Unlock(file *os.File) error { return syscall.Flock(int(file.Fd()), syscall.LOCK_UN) }

// SyncDir flushes the entries of a directory to disk.
func SyncDir(path string) error {
	dir, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}

// Exec replaces this process with a program. It returns only if that fails.
func Exec(path string, args, env []string) error { return syscall.Exec(path, args, env) }

// RelayedSignals are the signals that a parent catches on behalf of its child.
var RelayedSignals = []os.Signal{
	syscall.SIGHUP, syscall.SIGINT, syscall.SIGQUIT, syscall.SIGTERM, syscall.SIGUSR1, syscall.SIGUSR2, syscall.SIGALRM, syscall.SIGPIPE,
}

// NeedsForwarding reports whether a child that has missed a signal must get it from its parent. SIGPIPE concerns only the parent's output.
func NeedsForwarding(signal os.Signal) bool { return signal != syscall.SIGPIPE }

// SharesProcessGroup reports whether a process is in this process's group.
func SharesProcessGroup(pid int) bool {
	group, err := syscall.Getpgid(pid)
	return err == nil && group == syscall.Getpgrp()
}

// Detach keeps Ctrl-C in the terminal from reaching a command.
func Detach(cmd *exec.Cmd) { cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} }

// KeepOnExec keeps a descriptor open for the program that replaces this process.
func KeepOnExec(fd uintptr) error {
	_, err := unix.FcntlInt(fd, unix.F_SETFD, 0)
	return err
}

// BecomeUser permanently changes the user and the groups of this process.
func BecomeUser(uid, gid int, groups []int) error {
	if err := syscall.Setgroups(groups); err != nil {
		return err
	}
	if err := syscall.Setgid(gid); err != nil {
		return err
	}
	return syscall.Setuid(uid)
}

// CheckWritable returns an error unless this process can write to a file or directory.
func CheckWritable(path string) error { return unix.Access(path, unix.W_OK) }

// FreeSpace returns the bytes and inodes of a file system that an ordinary user can still use, and the number of all its inodes.
func FreeSpace(dir string) (bytes, files, allFiles uint64, err error) {
	var s syscall.Statfs_t
	err = syscall.Statfs(dir, &s)
	return s.Bavail * uint64(s.Bsize), s.Ffree, s.Files, err
}

// Peek looks for one byte on a nonblocking socket without reading it. The error is [syscall.EAGAIN] if nothing has arrived.
func Peek(fd uintptr) error {
	_, _, err := syscall.Recvfrom(int(fd), make([]byte, 1), syscall.MSG_PEEK)
	return err
}

// ShortPath returns the short (8.3) form of a path on Windows, or the path itself if it has none.
func ShortPath(path string) string { return path }
