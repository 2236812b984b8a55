package platform

import (
	"time"

	"golang.org/x/sys/unix"
)

// SetUserTimeout makes a TCP connection fail when sent data stays unacknowledged for a time. A kernel without the option keeps its default.
func SetUserTimeout(fd uintptr, limit time.Duration) {
	_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(limit.Milliseconds()))
}
