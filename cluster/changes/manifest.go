package changes

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/platform"
)

// manifest lists the files of a log. Without it, a file that was deleted or cut would look like a period without changes.
type manifest struct {
	Files   []listedFile `json:"files"`
	Through iam.Index    `json:"through"` // the listed bytes have all entries up to this index
	Erased  iam.Index    `json:"erased,omitempty"`
}

type listedFile struct {
	After iam.Index `json:"after"`
	Size  int64     `json:"size"` // the file has at least that many bytes
	Last  iam.Time  `json:"last"`
}

func (l *Log) manifestPath() string { return filepath.Join(l.dir, "files.json") }

// saveManifest writes the manifest if it has changed. The caller holds the lock.
func (l *Log) saveManifest() error {
	if len(l.segments) == 0 && l.saved == nil {
		return nil
	}
	m := manifest{Through: l.syncedIndex, Erased: l.erased}
	for i := range l.segments {
		f := &l.segments[i]
		if f.synced == f.size && f.size > 0 { // otherwise every Sync would write the manifest
			f.syncedLast = iam.At(f.last)
		}
		m.Files = append(m.Files, listedFile{f.prevIndex, f.synced, f.syncedLast})
	}
	b, err := json.Marshal(m)
	if err == nil && !bytes.Equal(b, l.saved) {
		err = l.progress.Write(l.manifestPath(), b)
	}
	if err != nil {
		return fmt.Errorf("history: %w", err)
	}
	l.saved = b
	return nil
}

// applyManifest adds the listed files that were not found to the segments, and gives short files their listed size. It ignores a
// manifest that is undecodable or omits a file: an earlier release, which writes none, may have changed the folder since.
func (l *Log) applyManifest() error {
	var m manifest
	b, err := os.ReadFile(l.manifestPath())
	if platform.IsFileFailure(err) {
		return err
	}
	if err != nil || json.Unmarshal(b, &m) != nil || !m.isValid() {
		return nil
	}
	l.erased = m.Erased
	all := make([]segment, len(m.Files))
	found := 0
	for i, listed := range m.Files {
		f := segment{prevIndex: listed.After}
		if n, exists := l.findLocked(listed.After); exists {
			f = l.segments[n]
			found++
		}
		if f.size < listed.Size || f.last.IsZero() {
			f.size, f.first, f.last = listed.Size, listed.Last.Go(), listed.Last.Go()
		}
		f.synced, f.syncedLast = listed.Size, listed.Last
		if i+1 < len(all) {
			f.synced = f.size
		}
		all[i] = f
	}
	if found == len(l.segments) {
		l.segments, l.syncedIndex, l.saved = all, m.Through, b
	}
	return nil
}

// maxListedSize bounds the memory that a damaged manifest can make a reader allocate.
const maxListedSize = 1 << 30

func (m *manifest) isValid() bool {
	for i := 1; i < len(m.Files); i++ {
		if m.Files[i].After < m.Files[i-1].After {
			return false
		}
	}
	return !slices.ContainsFunc(m.Files, func(f listedFile) bool {
		return f.Size < 0 || f.Size > maxListedSize || f.Size > 0 && f.After >= m.Through
	})
}
