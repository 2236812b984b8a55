package private

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/doorward/doorward/fileserver"
	"github.com/doorward/doorward/fileserver/durable"
	"github.com/doorward/doorward/fileserver/internal/probe"
	"github.com/doorward/doorward/internal/fileprotocol"
)

const (
	// probeTimeout allows for a sync on a busy disk, and is shorter than the gateway's timeout for its poll.
	probeTimeout = 20 * time.Second
	// lowShare is the divisor of a disk's size, and of its inodes, that gives the margin of the warning: 5%.
	lowShare = 20
)

// Findings implements [fileserver.Backend].
func (b *Backend) Findings() fileserver.Findings {
	found := fileserver.Findings{fileprotocol.PartsNotRemoved: b.failedRemovals.Causes(), fileprotocol.ExpiryFailing: b.failedSweeps.describe()}
	if code, cause := b.diagnoseDisk(); cause != "" {
		found[code] = []string{fmt.Sprintf("the disk of %s %s", b.dirs.objects, cause)}
	}
	if found[fileprotocol.DiskFailing] == nil { // otherwise this could hang
		found[fileprotocol.FilesDamaged] = b.damaged.describe()
		found[fileprotocol.DirectoryUnavailable] = b.describeUnmounted()
		found[fileprotocol.VersionsMissing] = b.describeUnproven()
		if cause := b.pause.describe(); cause != "" {
			found[fileprotocol.ExpiryPaused] = []string{cause}
		}
		found[fileprotocol.ExpiryFailing] = slices.Concat(found[fileprotocol.ExpiryFailing], b.describeUnswept())
	}
	return found
}

// Space implements [fileserver.Backend].
func (b *Backend) Space() *fileserver.Space {
	if u := b.usage.Load(); u != nil && u.Space != (fileserver.Space{}) {
		return &u.Space
	}
	return nil
}

// diagnoseDisk returns the most severe condition, with the predicate of a sentence. The cause is empty for a healthy disk.
func (b *Backend) diagnoseDisk() (code, cause string) {
	err := b.probe.Check()
	if failed, ok := errors.AsType[*fs.PathError](err); ok {
		err = failed.Err
	}
	usage := b.usage.Load()
	switch {
	case err == probe.ErrHung:
		b.usage.Store(nil)
		return fileprotocol.DiskFailing, err.Error()
	case err == syscall.ENOSPC || err == syscall.EDQUOT:
		return fileprotocol.DiskFull, "rejects a small write: " + err.Error()
	case err != nil:
		return fileprotocol.DiskFailing, "fails a small write: " + err.Error()
	case usage == nil: // the disk has just recovered from a hang, and the next probe measures it
		return "", ""
	}
	if cause := b.reserve.findShortage(usage, checkInterval, 1); cause != "" {
		return fileprotocol.DiskFull, cause
	}
	return fileprotocol.DiskSpaceLow, b.reserve.findShortage(usage, (usage.Used+usage.Free)/lowShare, usage.inodes/lowShare)
}

func (b *Backend) testDisk() error {
	usage, err := readUsage(b.dirs.objects)
	b.usage.Store(usage)
	if err != nil {
		return err
	}
	f, err := durable.OpenFile(filepath.Join(b.dirs.objects, lockDir, draftPrefix+"probe"), os.O_WRONLY|os.O_CREATE|os.O_TRUNC)
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())
	defer f.Close()
	if _, err := f.Write(make([]byte, 4096)); err != nil {
		return err
	}
	return f.Sync()
}
