//go:build !linux && !darwin

package server

import "errors"

// Distinct has nothing to tell: PeerOf permits nobody.
func Distinct(int) error { return nil }

// readPeer fails: on this system nobody at the other end of a socket is known, so
// nobody is permitted.
func readPeer(int) (Peer, error) {
	return Peer{}, errors.New("peer credentials are read only on Linux and macOS")
}
