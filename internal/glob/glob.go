// Package glob finds files by a pattern, in a directory whose path can contain any character.
package glob

import (
	"io/fs"
	"os"
	"path/filepath"
)

// In is [filepath.Glob] for a pattern that is relative to dir. It takes dir literally, and returns paths that include it.
func In(dir, pattern string) ([]string, error) {
	paths, err := fs.Glob(os.DirFS(filepath.Clean(dir)), pattern)
	for i, name := range paths {
		paths[i] = filepath.Join(dir, name)
	}
	return paths, err
}
