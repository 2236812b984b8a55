package server

import (
	"errors"

	"golang.org/x/sys/unix"
)

// Distinct returns nil, because macOS has no user namespaces.
func Distinct(int) error { return nil }

// readPeer takes the first group, which is the effective group ID.
func readPeer(fd int) (Peer, error) {
	cred, err := unix.GetsockoptXucred(fd, unix.SOL_LOCAL, unix.LOCAL_PEERCRED)
	if err != nil {
		return Peer{}, err
	}
	if cred.Ngroups < 1 {
		return Peer{}, errors.New("the peer has no group")
	}
	pid, err := unix.GetsockoptInt(fd, unix.SOL_LOCAL, unix.LOCAL_PEERPID)
	if err != nil {
		return Peer{}, err
	}
	return Peer{UID: int(cred.Uid), GID: int(cred.Groups[0]), PID: pid}, nil
}
