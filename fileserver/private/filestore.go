package private

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"

	"github.com/doorward/doorward/fileserver/durable"
)

// The files that hold attributes. A path can be a file at one time and a directory at another.
const (
	fileRecord      = "@file"
	directoryRecord = "@directory"
)

// pendingRecord starts the name of a record that applies only to the inode with which the name ends. It precedes a rename.
const pendingRecord = "@inode-"

// fileStore emulates extended attributes with a tree of JSON files that mirrors the objects.
// TestStoresAgree compares it with extended attributes.
type fileStore struct {
	dirs layout
	disk durable.Syncer

	mu sync.Mutex
}

func newFileStore(dirs layout, disk durable.Syncer) *fileStore {
	return &fileStore{dirs: dirs, disk: disk}
}

// mirror returns the directory for the attributes of a data path. Names that start with @ get a
// second one, so no key collides with a record.
func (s *fileStore) mirror(path string) string {
	tree := "objects"
	relative, isVersion := strings.CutPrefix(path, s.dirs.versions()+"/")
	if isVersion {
		tree = "versions"
	} else {
		relative = strings.TrimPrefix(path, s.dirs.objects+"/")
	}
	return filepath.Join(s.dirs.attributeFiles(), tree, strings.ReplaceAll("/"+relative, "/@", "/@@"))
}

// load returns the record of an existing file or directory, and the attributes in it.
func (s *fileStore) load(at location) (record string, _ attributes, _ error) {
	path := at.path()
	info, err := os.Stat(path)
	if err != nil {
		return "", nil, err
	}
	pending, record := s.recordsOf(path, info)
	if info.IsDir() && at.key != "" && !strings.HasPrefix(at.key, workDir+"/") {
		pending = record // no rename creates this folder, but it can get the inode of a file whose record a crash has left
	}
	all := attributes{}
	content, err := os.ReadFile(pending)
	if errors.Is(err, fs.ErrNotExist) {
		content, err = os.ReadFile(record)
	} else {
		record = pending
	}
	if errors.Is(err, fs.ErrNotExist) {
		return record, all, nil
	}
	if err != nil {
		return "", nil, err
	}
	return record, all, json.Unmarshal(content, &all)
}

// recordsOf returns the two names that the record of a file or directory at path can have. The pending one has precedence.
func (s *fileStore) recordsOf(path string, info fs.FileInfo) (pending, record string) {
	dir, name := s.mirror(path), fileRecord
	if info.IsDir() {
		name = directoryRecord
	}
	return filepath.Join(dir, fmt.Sprint(pendingRecord, info.Sys().(*syscall.Stat_t).Ino)), filepath.Join(dir, name)
}

func (s *fileStore) diskFor(at location) durable.Syncer {
	if at.isDraft() {
		return durable.Off
	}
	return s.disk
}

func saveRecord(disk durable.Syncer, record string, all attributes) error {
	content, err := json.Marshal(all)
	if err != nil {
		return err
	}
	if err := disk.MakeFolders(filepath.Dir(record)); err != nil {
		return err
	}
	return disk.WriteFile(record, content)
}

// move stores a pending record first, so that the rename replaces the content and the attributes at once.
func (s *fileStore) move(from, to location) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	info, err := os.Stat(from.path())
	if err != nil {
		return err
	}
	_, all, err := s.load(from)
	if err != nil {
		return err
	}
	pending, record := s.recordsOf(to.path(), info)
	if err := saveRecord(s.disk, pending, all); err != nil {
		return err
	}
	if err := os.Rename(from.path(), to.path()); err != nil {
		return errors.Join(err, os.Remove(pending))
	}
	// Not observable: the caller syncs this folder next. Before that, another file system could commit the next rename first.
	if err := s.disk.SyncPath(filepath.Dir(to.path())); err != nil {
		return err
	}
	return errors.Join(os.Rename(pending, record), s.removeRecordsLocked(from.path()))
}

func (s *fileStore) link(from, draft location) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	all, err := s.loadAll(from)
	if err != nil {
		return err
	}
	if err := os.Link(from.path(), draft.path()); err != nil {
		return err
	}
	return saveRecord(durable.Off, filepath.Join(s.mirror(draft.path()), fileRecord), all)
}

func (s *fileStore) valueFolder() string { return filepath.Join(s.dirs.attributeFiles(), "values") }

func (s *fileStore) loadAll(at location, _ ...string) (attributes, error) {
	_, all, err := s.load(at)
	return all, err
}

func (s *fileStore) get(at location, attribute string) ([]byte, error) {
	_, all, err := s.load(at)
	if err != nil {
		return nil, err
	}
	value, ok := all[attribute]
	if !ok {
		return nil, errNoAttribute
	}
	return value, nil
}

func (s *fileStore) set(at location, attribute string, value []byte) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	record, all, err := s.load(at)
	if err != nil {
		return err
	}
	all[attribute] = value
	return saveRecord(s.diskFor(at), record, all)
}

func (s *fileStore) remove(at location, attribute string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	record, all, err := s.load(at)
	if err != nil {
		return err
	}
	if _, ok := all[attribute]; !ok {
		return nil
	}
	delete(all, attribute)
	return saveRecord(s.diskFor(at), record, all)
}

func (s *fileStore) forget(at location) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	path := at.path()
	if taken, err := isTaken(path); taken || err != nil { // a concurrent request has created it again
		return err
	}
	if taken, err := isTaken(s.mirror(path)); !taken {
		return err
	}
	disk := s.diskFor(at)
	if err := disk.SyncNearest(filepath.Dir(path)); err != nil { // otherwise a crash could restore the file without its record
		return err
	}
	if err := s.removeRecordsLocked(path); err != nil {
		return err
	}
	// Not observable: only a file that a shell creates at this path after a power failure would get the deleted record.
	return disk.SyncNearest(s.mirror(path))
}

func (s *fileStore) removeRecordsLocked(path string) error {
	dir := s.mirror(path)
	err := os.RemoveAll(dir)
	for dir = filepath.Dir(dir); dir != s.dirs.attributeFiles() && os.Remove(dir) == nil; {
		dir = filepath.Dir(dir)
	}
	return err
}

func (s *fileStore) renameUpload(from, to location) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := os.Rename(s.mirror(from.path()), s.mirror(to.path())); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
