package embed

import (
	"os"
	"path/filepath"
	"regexp"
)

// leftoverName matches the temporary files of durable.Publish, and those of earlier releases.
var leftoverName = regexp.MustCompile(`^(\.doorward-[A-Z2-7]{26,}|(snapshot)?\.new-[0-9]+)$`)

// removeLeftovers deletes the files of interrupted writes in a state directory, which the caller has locked.
// It ignores errors, because a host must also start with a failed disk.
func removeLeftovers(dir string) {
	entries, _ := os.ReadDir(dir)
	for _, entry := range entries {
		if entry.Type().IsRegular() && leftoverName.MatchString(entry.Name()) {
			_ = os.Remove(filepath.Join(dir, entry.Name()))
		}
	}
}
