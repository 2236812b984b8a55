package platform

import (
	"errors"
	"syscall"
)

// IsShortage reports whether an error comes from a lack of file descriptors or memory. It then shows nothing about the file.
func IsShortage(err error) bool {
	return errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE) || errors.Is(err, syscall.ENOMEM)
}
