package server

import (
	"errors"
	"fmt"
	"net"
	"os"
	"syscall"
)

// ErrMapped: this process runs in a user namespace, where the kernel shows users that are
// not mapped as the overflow user, usually nobody.
var ErrMapped = errors.New("this process sees other users as the overflow user ID, as with PrivateUsers= of systemd: run it without that option")

// Distinct reports whether the kernel can tell a user from others here.
func Distinct(uid int) error {
	file, err := os.Open("/proc/self/uid_map")
	if err != nil {
		return nil // no namespaces
	}
	defer file.Close()
	for {
		var inside, outside, count int
		if _, err := fmt.Fscan(file, &inside, &outside, &count); err != nil {
			return ErrMapped
		}
		if uid >= inside && uid-inside < count {
			return nil
		}
	}
}

// PeerOf asks the kernel who is at the other end of a unix socket.
func PeerOf(conn net.Conn) (Peer, error) {
	unix, ok := conn.(*net.UnixConn)
	if !ok {
		return Peer{}, errors.New("not a unix socket")
	}
	raw, err := unix.SyscallConn()
	if err != nil {
		return Peer{}, err
	}
	var cred *syscall.Ucred
	var failed error
	err = raw.Control(func(fd uintptr) {
		cred, failed = syscall.GetsockoptUcred(int(fd), syscall.SOL_SOCKET, syscall.SO_PEERCRED)
	})
	if err := errors.Join(err, failed); err != nil {
		return Peer{}, err
	}
	return Peer{UID: int(cred.Uid), GID: int(cred.Gid), PID: int(cred.Pid)}, nil
}
