package private

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"

	"github.com/doorward/doorward/fileserver/durable"
	"github.com/doorward/doorward/fileserver/internal/fault"
	"github.com/doorward/doorward/fileserver/internal/spelling"
)

var errOtherSpelling = fault.New("KeyConflict", http.StatusConflict, spelling.Conflict)

// spellings keeps a key from reaching the file of another on a disk that ignores letter case, as that of a Mac does by default.
// It is nil on any other disk.
type spellings struct {
	creators nameLocks // of the first path that a write creates, in lower case
	known    spelling.Cache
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
	if s == nil || object.isNoncurrent || strings.HasPrefix(object.key, workDir+"/") {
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
	isListed, err := s.known.IsListed(path, func() ([]string, error) {
		dir, err := os.Open(filepath.Dir(path))
		if err != nil {
			return nil, err
		}
		defer dir.Close()
		return dir.Readdirnames(0)
	})
	if isListed || err != nil {
		return ignoreMissing(err)
	}
	if _, err := os.Lstat(path); err != nil { // it may have been deleted meanwhile
		return ignoreMissing(err)
	}
	return errOtherSpelling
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
				s.known.Record(path)
			}
			return release, nil
		}
		release()
	}
}
