package dev

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
)

// foreignFolder matches the folders of another server, but not those that file systems create, such as lost+found.
var foreignFolder = regexp.MustCompile(`^([a-z0-9][a-z0-9.-]+|\.minio\.sys)$`)

// checkVolume rejects a data directory that this user cannot use, or that has the data of another server.
func (p *parts) checkVolume() error {
	dir := filepath.Join(p.Dir, "node")
	if _, err := os.Stat(dir); errors.Is(err, fs.ErrNotExist) {
		dir = p.Dir
		entries, _ := os.ReadDir(dir) // the write below reports an unusable directory
		for _, entry := range entries {
			if name := entry.Name(); entry.IsDir() && foreignFolder.MatchString(name) && name != "s3" && name != "backend" {
				return fmt.Errorf("%s has the folder %s of another server: mount an empty volume, name buckets in DOORWARD_BUCKETS, and copy objects with an S3 client", dir, name)
			}
		}
	}
	probe := filepath.Join(dir, ".writable")
	if err := os.WriteFile(probe, nil, 0o600); err != nil {
		return fmt.Errorf("user %d cannot write to the volume: %w: mount it writable, and pass its owner with --user", os.Getuid(), err)
	}
	return os.Remove(probe)
}

// ensureTempDir moves temporary files into the volume if the root file system is read-only.
func (p *parts) ensureTempDir() error {
	probe, err := os.MkdirTemp("", "doorward-")
	if err != nil {
		return os.Setenv("TMPDIR", p.Dir)
	}
	return os.Remove(probe)
}
