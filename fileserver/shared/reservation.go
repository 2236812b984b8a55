//go:build linux

package shared

import (
	"fmt"
	"net/http"
	"path"

	"github.com/doorward/doorward/fileserver/internal/fault"
	"github.com/doorward/doorward/internal/printable"
)

// reservedDir in the default state directory has an empty folder for each bucket that has been mapped. CreateBucket resets the state
// of a name, but the line of a mapped bucket may have been removed only for a while.
const reservedDir = "mapped"

// reserveNames records the names of the mapped buckets.
func (s *server) reserveNames() error {
	st := s.defaultState.current.Load()
	for bucket := range s.mapped {
		if err := st.makeFolder(path.Join(reservedDir, bucket)); err != nil {
			return fmt.Errorf("%s: %w", st.Name(), err)
		}
	}
	return nil
}

// checkUnreserved rejects a new bucket that would reset the state of one that was mapped.
func (r *request) checkUnreserved() error {
	for _, name := range []string{path.Join(reservedDir, r.bucket), bucketState(r.bucket)} {
		if _, err := r.state.Lstat(name); err != nil {
			return ignoreMissing(err)
		}
	}
	if r.checkBucket(r.bucket) == nil { // it is not new
		return nil
	}
	return fault.New("BucketAlreadyExists", http.StatusConflict, "A bucket with this name was mapped, and the file server still has its tags and uploads. "+
		"To discard them, an administrator runs: rm -r "+printable.ShellWord(r.state.locate(bucketState(r.bucket))))
}

// releaseName follows the reset of a bucket's state.
func (r *request) releaseName() error {
	return ignoreMissing(r.state.Remove(path.Join(reservedDir, r.bucket)))
}
