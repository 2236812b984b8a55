package private

import (
	"cmp"
	"io/fs"
	"path/filepath"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/doorward/doorward/fileserver/internal/condition"
)

// Requests ignore a draft, and a noncurrent version with the ID of the current one. So a batch prepares both for all of its keys in
// any order, syncs them once, renames the markers, and syncs their folders. A crash leaves each key deleted or unchanged.

// markBatch adds the delete markers of one request.
type markBatch struct {
	*Backend
	bucket   settings
	pending  unsynced
	checked  map[string]bool // the folders that have passed [checkPath]
	prepared []marking
}

// marking is a deletion that lacks only the rename of its marker.
type marking struct {
	*deletion
	current, marker *file
}

// markAll gives an outcome to the entries that only add a delete marker. It leaves every other entry, and every obstacle, to
// [Backend.deleteObject].
func (b *Backend) markAll(bucket string, all []*deletion) {
	var locked []*deletion
	for _, d := range selectMarkable(all) {
		if unlock := b.writers.tryLock(d.object().path()); unlock != nil { // two batches that wait could deadlock
			defer unlock()
			locked = append(locked, d)
		}
	}
	s, err := b.loadSettings(bucket)
	if err != nil || !s.isVersioning {
		return
	}
	m := markBatch{Backend: b, bucket: s, pending: unsynced{}, checked: map[string]bool{}}
	for _, d := range locked {
		_ = m.prepareLocked(d) // deleteObject reports an error that persists
	}
	m.publishAllLocked()
}

func (d *deletion) object() location { return location{*d.Bucket, aws.ToString(d.Key)} }

// selectMarkable omits a key with several entries, because their order matters.
func selectMarkable(all []*deletion) (selected []*deletion) {
	entries := map[location]int{}
	for _, d := range all {
		entries[d.object()]++
	}
	for _, d := range all {
		object := d.object()
		if aws.ToString(d.VersionId) == "" && entries[object] == 1 && !object.isFolder() && checkKey(object.key) == nil {
			selected = append(selected, d)
		}
	}
	return selected
}

func (m *markBatch) prepareLocked(d *deletion) error {
	object := d.object()
	if dir := filepath.Dir(object.path()); !m.checked[dir] {
		if err := checkPath(dir); err != nil {
			return err
		}
		m.checked[dir] = true
	}
	current, err := m.loadFile(object, etagAttribute, stampAttribute, deleteMarkerAttribute, versionIDAttribute)
	if current == nil {
		return cmp.Or(err, fs.ErrNotExist)
	}
	if err := condition.CheckDeletion(current.etag(), current.modified(), current.size(), &d.DeleteObjectInput); err != nil {
		return err
	}
	if err := m.linkNoncurrent(current, m.pending); err != nil {
		return err
	}
	draft := object.newDraft()
	marker, err := m.writeMarker(draft)
	if err == nil {
		err = m.identifyLocked(marker, current, m.bucket)
	}
	if err != nil {
		m.discard(draft)
		return err
	}
	m.pending[draft.path()] = true
	m.prepared = append(m.prepared, marking{d, current, marker})
	return nil
}

// publishAllLocked syncs the folders before the next writer of a key can build on its marker.
func (m *markBatch) publishAllLocked() {
	failure := m.flush(m.pending)
	folders := unsynced{}
	for _, p := range m.prepared {
		p.err = failure
		if failure == nil {
			p.err = m.swapIn(p.marker.location, p.current.stored, p.current.location)
		}
		if p.err != nil {
			m.discard(p.marker.location)
			continue
		}
		folders[filepath.Dir(p.current.path())] = true
	}
	failure = m.flush(folders)
	for _, p := range m.prepared {
		p.err = cmp.Or(p.err, failure)
		p.out = &s3.DeleteObjectOutput{DeleteMarker: new(true), VersionId: new(p.marker.versionID())}
	}
}
