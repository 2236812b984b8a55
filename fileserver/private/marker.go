package private

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/doorward/doorward/fileserver/durable"
)

// MarkerName is the usual name of [Config.Marker].
const MarkerName = "has-buckets"

// ErrMissingDisk reports that the buckets of a directory have disappeared.
var ErrMissingDisk = errors.New("had buckets, but has none now")

// marker is a file that exists while the private directory has buckets, and names that directory. It is on another disk, so it
// distinguishes a disk that is not mounted from a new one. Clients would otherwise create their buckets again below the mount point.
type marker struct {
	file, objects, mount string // file is empty if there is no marker
	log                  *slog.Logger
	mu                   sync.Mutex // orders the updates
}

func (m *marker) exists() (bool, error) {
	text, err := os.ReadFile(m.file)
	if durable.IsMissing(err) {
		return false, nil
	}
	return string(text) == m.objects+"\n", err
}

func (m *marker) hasBuckets() (bool, error) {
	entries, err := os.ReadDir(m.objects)
	if durable.IsMissing(err) {
		return false, nil
	}
	return slices.ContainsFunc(entries, func(e fs.DirEntry) bool {
		return e.IsDir() && !strings.HasPrefix(e.Name(), ".") && e.Name() != "lost+found"
	}), err
}

// check returns an error if the buckets have disappeared.
func (m *marker) check() error {
	hasBuckets, err := m.hasBuckets()
	if err != nil || hasBuckets || m.file == "" {
		return err
	}
	exists, err := m.exists()
	if err != nil {
		return fmt.Errorf("%s has no buckets, and the file that shows whether it had some cannot be read: %w: check that file's disk and owner, and start the server again", m.mount, err)
	}
	if !exists {
		return nil
	}
	return fmt.Errorf("%s %w: mount its disk, or restore the directory from a copy, and then start the server. To start without the earlier objects, delete %s", m.mount, ErrMissingDisk, m.file)
}

// update creates or removes the marker. It only logs a failure.
func (m *marker) update() {
	if m.file == "" {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	hasBuckets, err := m.hasBuckets()
	exists, unread := m.exists()
	switch {
	case err != nil:
	case hasBuckets == exists:
		err = unread
	case hasBuckets:
		var disk durable.Syncer
		err = disk.WriteFile(m.file, []byte(m.objects+"\n"))
	default:
		err = os.Remove(m.file)
	}
	if err != nil {
		m.log.Warn("cannot update the file by which the next start detects a missing disk", "file", m.file, "reason", err)
	}
}
