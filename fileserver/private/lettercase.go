package private

import (
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/versity/versitygw/backend/posix"
	"github.com/versity/versitygw/s3err"

	"github.com/doorward/doorward/fileserver/durable"
)

// spellingLifetime is how long a rename in a shell can go unnoticed.
const spellingLifetime = 5 * time.Second

var errOtherSpelling = s3err.APIError{Code: "KeyConflict", HTTPStatusCode: http.StatusConflict,
	Description: "The disk of the S3 server ignores letter case, and has this key or one of its folders in another spelling. " +
		"Use that spelling, or move the data to a case-sensitive file system."}

// spellings keeps a key from reaching the file of another on a disk that ignores letter case, as that of a Mac does by default.
// It is nil on any other disk.
type spellings struct {
	creators nameLocks // of the first path that a write creates, in lower case

	mu      sync.Mutex
	exact   map[string]string // paths by their lower case, so that not every request reads its folders
	expires time.Time
}

// newSpellings writes nothing.
func newSpellings(dirs layout) *spellings {
	if _, err := os.Lstat(filepath.Join(dirs.objects, strings.ToUpper(lockDir))); err != nil {
		return nil
	}
	return &spellings{}
}

// check returns [errOtherSpelling] if the disk has a part of an object's path only in another spelling.
func (s *spellings) check(object location) error {
	_, err := s.findMissing(object)
	return err
}

// findMissing is [spellings.check], and also returns the first path that the disk lacks, or "".
func (s *spellings) findMissing(object location) (string, error) {
	if s == nil || object.isNoncurrent() || strings.HasPrefix(object.key, posix.MetaTmpDir+"/") {
		return "", nil
	}
	path := object.bucket
	for segment := range strings.FieldsFuncSeq(object.key, func(r rune) bool { return r == '/' }) {
		path = filepath.Join(path, segment)
		if _, err := os.Lstat(path); durable.IsMissing(err) || isUnusableName(err) {
			return path, nil
		}
		if err := s.checkName(path); err != nil {
			return "", err
		}
	}
	return "", nil
}

// checkName reads the folder of an existing path, unless the path is known.
func (s *spellings) checkName(path string) error {
	if s.isKnown(path) {
		return nil
	}
	entries, err := os.ReadDir(filepath.Dir(path))
	if err != nil {
		return ignoreMissing(err)
	}
	paths := make([]string, len(entries))
	for i, e := range entries {
		paths[i] = filepath.Join(filepath.Dir(path), e.Name())
	}
	s.record(paths...)
	if _, err := os.Lstat(path); err != nil || slices.Contains(paths, path) { // it may have been deleted meanwhile
		return ignoreMissing(err)
	}
	return errOtherSpelling
}

func (s *spellings) isKnown(path string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.exact[strings.ToLower(path)] == path && time.Now().Before(s.expires)
}

func (s *spellings) record(paths ...string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if now := time.Now(); now.After(s.expires) {
		s.exact, s.expires = map[string]string{}, now.Add(spellingLifetime)
	}
	for _, path := range paths {
		s.exact[strings.ToLower(path)] = path
	}
}

// claim is [spellings.check] for a write. Until release, no other spelling can create the missing part of the path.
func (s *spellings) claim(object location) (release func(), _ error) {
	for {
		missing, err := s.findMissing(object)
		if missing == "" || err != nil {
			return func() {}, err
		}
		release = s.creators.lock(strings.ToLower(missing))
		if still, err := s.findMissing(object); still == missing && err == nil {
			for path := object.path(); len(path) >= len(missing); path = filepath.Dir(path) {
				s.record(path)
			}
			return release, nil
		}
		release()
	}
}
