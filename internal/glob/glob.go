// Package glob finds files by a pattern, in a directory whose path can contain any character.
package glob

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

// In is [filepath.Glob] for a pattern that is relative to dir. It takes dir literally, and returns sorted paths that include it.
// Unlike Glob, it fails if a directory cannot be read. A missing directory is empty.
func In(dir, pattern string) (paths []string, err error) {
	entries, err := os.ReadDir(filepath.Clean(dir))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	first, rest, isNested := strings.Cut(pattern, "/")
	for _, e := range entries {
		isMatch, err := filepath.Match(first, e.Name())
		found := []string{filepath.Join(dir, e.Name())}
		if isMatch && isNested {
			found, err = In(found[0], rest)
		}
		if err != nil && !errors.Is(err, syscall.ENOTDIR) {
			return nil, err
		}
		if isMatch {
			paths = append(paths, found...)
		}
	}
	return paths, nil
}
