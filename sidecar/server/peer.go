package server

import (
	"errors"
	"net"
)

// PeerOf returns the process at the other end of a unix socket, as the kernel reports it.
func PeerOf(conn net.Conn) (Peer, error) {
	unix, ok := conn.(*net.UnixConn)
	if !ok {
		return Peer{}, errors.New("not a unix socket")
	}
	raw, err := unix.SyscallConn()
	if err != nil {
		return Peer{}, err
	}
	var peer Peer
	var failed error
	err = raw.Control(func(fd uintptr) { peer, failed = readPeer(int(fd)) })
	return peer, errors.Join(err, failed)
}
