//go:build !linux

package shared

import (
	"errors"

	"github.com/doorward/doorward/fileserver"
)

// Open fails, because only Linux has file system IDs for each thread.
func Open(Config) (fileserver.Backend, error) {
	return nil, errors.New("a shared directory needs Linux")
}
