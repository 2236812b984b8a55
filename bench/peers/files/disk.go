package files

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// ErrNeedsRoot is the error of [NewStacks] for other users.
var ErrNeedsRoot = errors.New("it did not run, because only root can mount a new file system for each S3 server")

// imageSize leaves room for the objects that MinIO deletes only later. The image is sparse.
const imageSize = "16G"

// Mount returns a folder with a new ext4 file system, which [Stacks.Close] unmounts. A file system that others have used would
// distort the results: without a journal, ext4 skips each recently deleted inode whenever it creates a file.
//
// The image is initialized completely, so that the kernel does no work in the background. Its loop device bypasses the page cache,
// and passes each sync to the disk.
func (s *Stacks) Mount(ctx context.Context, name string) (dir string, err error) {
	if err := ctx.Err(); err != nil {
		return "", err
	}
	dir = filepath.Join(s.dir, name)
	if err := os.Mkdir(dir, 0o755); err != nil {
		return "", err
	}
	image := dir + ".img"
	if _, err := run("mkfs.ext4", "-q", "-b", "4096", "-O", "has_journal", "-E", "lazy_itable_init=0,lazy_journal_init=0", image, imageSize); err != nil {
		return "", err
	}
	device, err := run("losetup", "--find", "--show", "--direct-io=on", "--sector-size", "4096", image)
	if err != nil {
		return "", err
	}
	defer func() { // the kernel detaches a mounted device when it is unmounted
		_, failed := run("losetup", "--detach", device)
		err = errors.Join(err, failed)
	}()
	if _, err := run("mount", "-t", "ext4", device, dir); err != nil {
		return "", err
	}
	s.stops = append(s.stops, func() error {
		_, err := run("umount", "--lazy", dir) // also succeeds if a server has not stopped
		return err
	})
	return dir, os.Remove(filepath.Join(dir, "lost+found")) // it would be a bucket
}

// checkDisk returns an error unless [Stacks.Mount] can keep its images in dir.
func checkDisk(dir string) error {
	if os.Geteuid() != 0 {
		return ErrNeedsRoot
	}
	kind, err := run("stat", "--file-system", "--format", "%T", dir)
	if kind == "tmpfs" {
		return fmt.Errorf("%s is in memory, where a sync costs nothing: set TMPDIR to a folder on a disk", dir)
	}
	return err
}

// run returns the output of a program. It has no context, because an interrupted step could leave a device attached.
func run(program string, args ...string) (string, error) {
	var messages strings.Builder
	cmd := exec.Command(program, args...)
	cmd.Stderr = &messages
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %w: %s", program, err, &messages)
	}
	return strings.TrimSpace(string(out)), nil
}
