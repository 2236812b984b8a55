package server

import (
	"errors"
	"fmt"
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

func readPeer(fd int) (Peer, error) {
	cred, err := syscall.GetsockoptUcred(fd, syscall.SOL_SOCKET, syscall.SO_PEERCRED)
	if err != nil {
		return Peer{}, err
	}
	return Peer{UID: int(cred.Uid), GID: int(cred.Gid), PID: int(cred.Pid)}, nil
}
