package private

import (
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/versity/versitygw/backend/posix"
)

// layout names the directories of one S3 server. Both paths are absolute.
type layout struct {
	objects  string // one directory per bucket, one file per current object
	metadata string // the directories below
}

// versions holds noncurrent object versions.
func (l layout) versions() string { return filepath.Join(l.metadata, "versions") }

// largeValues holds the values that are too large for an extended attribute. It exists once
// extended attributes are in use.
func (l layout) largeValues() string { return filepath.Join(l.metadata, "large-values") }

// attributeFiles holds all attributes if there are no extended attributes. It exists only then.
func (l layout) attributeFiles() string { return filepath.Join(l.metadata, "attribute-files") }

// legacyAttributes is where release 1bbb8c3f stored attributes.
func (l layout) legacyAttributes() string { return filepath.Join(l.metadata, "attributes") }

// lockDir is the one folder among the buckets that versitygw does not list. It has the drafts of buckets, and shows
// that the directory has been served.
const lockDir = ".vgwlocks"

// draftPrefix starts the name of a file or folder that is being written or removed.
const draftPrefix = "draft-"

// location names a file as versitygw's calls do.
type location struct {
	bucket string // for a noncurrent version, the absolute path of the bucket's folder in [layout.versions]
	key    string
}

func (l location) path() string { return filepath.Join(l.bucket, l.key) }

func (l location) isFolder() bool { return strings.HasSuffix(l.key, "/") }

func (l location) isNoncurrent() bool { return filepath.IsAbs(l.bucket) }

func (l location) child(name string) location { return location{l.bucket, filepath.Join(l.key, name)} }

// newDraft returns an unused location on the same file system, which no request can name.
func (l location) newDraft() location {
	return location{l.bucket, filepath.Join(posix.MetaTmpDir, draftPrefix+rand.Text())}
}

func (l location) isDraft() bool { return strings.HasPrefix(l.key, posix.MetaTmpDir+"/"+draftPrefix) }

func (l location) hashOfKey() string { return fmt.Sprintf("%x", sha256.Sum256([]byte(l.key))) }

// uploads returns the folder that has a folder for each unfinished upload of an object.
func (l location) uploads() location {
	return location{l.bucket, filepath.Join(posix.MetaTmpMultipartDir, l.hashOfKey())}
}

// versionsOf returns the folder with the noncurrent versions of an object.
func (l layout) versionsOf(object location) location {
	sum := object.hashOfKey()
	return location{filepath.Join(l.versions(), object.bucket), filepath.Join(sum[:2], sum[2:4], sum[4:6], sum)}
}
