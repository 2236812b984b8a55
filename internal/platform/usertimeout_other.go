//go:build !linux

package platform

import "time"

// SetUserTimeout has an effect only on Linux.
func SetUserTimeout(uintptr, time.Duration) {}
