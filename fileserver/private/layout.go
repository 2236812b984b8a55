package private

import (
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/doorward/doorward/fileserver/internal/call"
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

// pruned holds the values that [PruneValues] has moved.
func (l layout) pruned() string { return filepath.Join(l.metadata, "pruned") }

// served has a file for each directory of objects that has been served with this metadata.
func (l layout) served() string { return filepath.Join(l.metadata, "served") }

// mounted has an empty file for each bucket that has a mount of its own.
func (l layout) mounted() string { return filepath.Join(l.metadata, "mounted") }

// attributeFiles holds all attributes if there are no extended attributes. It exists only then.
func (l layout) attributeFiles() string { return filepath.Join(l.metadata, "attribute-files") }

// legacyAttributes is where release 1bbb8c3f stored attributes.
func (l layout) legacyAttributes() string { return filepath.Join(l.metadata, "attributes") }

// lockDir is the one folder among the buckets that is not listed. It has the drafts of buckets, and shows that the directory has
// been served.
const lockDir = ".vgwlocks"

// workDir is the folder of a bucket that has its drafts, and uploadsDir the one with its unfinished uploads.
const (
	workDir    = ".sgwtmp"
	uploadsDir = workDir + "/multipart"
)

// draftPrefix starts the name of a file or folder that is being written or removed.
const draftPrefix = "draft-"

// location names a file or folder.
type location struct {
	bucket       string // the absolute path of a bucket's folder
	key          string
	isNoncurrent bool // that folder is in [layout.versions]
}

// bucket returns the folder with the current objects of a bucket.
func (l layout) bucket(name string) location { return location{bucket: l.objects + "/" + name} }

// locate returns the place of a current object.
func (l layout) locate(name call.Name) location { return l.bucket(name.Bucket).with(name.Key) }

func (l location) bucketName() string { return filepath.Base(l.bucket) }

// with returns another key of the same bucket.
func (l location) with(key string) location {
	l.key = key
	return l
}

func (l location) path() string { return filepath.Join(l.bucket, l.key) }

func (l location) isFolder() bool { return strings.HasSuffix(l.key, "/") }

func (l location) child(name string) location { return l.with(filepath.Join(l.key, name)) }

// newDraft returns an unused location on the same file system, which no request can name.
func (l location) newDraft() location { return l.with(workDir + "/" + draftPrefix + rand.Text()) }

func (l location) isDraft() bool { return strings.HasPrefix(l.key, workDir+"/"+draftPrefix) }

func (l location) hashOfKey() string { return fmt.Sprintf("%x", sha256.Sum256([]byte(l.key))) }

// uploads returns the folder that has a folder for each unfinished upload of an object.
func (l location) uploads() location { return l.with(uploadsDir + "/" + l.hashOfKey()) }

// versionsIn returns the folder with the noncurrent versions of a bucket.
func (l layout) versionsIn(bucket string) location {
	return location{bucket: filepath.Join(l.versions(), bucket), isNoncurrent: true}
}

// versionsOf returns the folder with the noncurrent versions of an object.
func (l layout) versionsOf(object location) location {
	sum := object.hashOfKey()
	return l.versionsIn(object.bucketName()).with(sum[:2] + "/" + sum[2:4] + "/" + sum[4:6] + "/" + sum)
}
