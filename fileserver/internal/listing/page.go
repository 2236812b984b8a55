// Package listing turns folders into the pages of an S3 listing, in the order of their keys, for both modes.
package listing

import (
	"errors"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/versity/versitygw/s3response"
	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/fileserver/internal/checksum"
)

// Page collects the objects and common prefixes of one response.
type Page struct {
	Objects  []s3response.Object
	Prefixes []types.CommonPrefix

	token
	prefix, delimiter string
	room              int
	began             time.Duration // of the whole listing, on [processClock]
	hasMarker         bool          // it continues a listing that has no token
	last              string
	isTruncated       bool
}

// ErrFull ends the walk of a page that has no room for a further entry.
var ErrFull = errors.New("the page is full")

// Folder is a directory of a bucket.
type Folder struct {
	Key        string // ends with a slash; empty for the bucket
	Path       string
	Suffix     string                 // of some file names; it is no part of their keys
	Lock       func() (unlock func()) // if set, it is held while names are read
	Stat       unix.Stat_t
	Open       func() (*os.File, error)
	Cache      *Cache
	LargeReads chan struct{} // a semaphore of the folder's file system
}

// Start returns the key of the deepest folder that contains all keys of the page.
func (p *Page) Start() string { return p.prefix[:strings.LastIndex(p.prefix, "/")+1] }

// Visit calls add, in order, with each key of a folder that can contribute to the page: the folder's own, and those of its files
// and subfolders. It reads the folder before the first call.
func (p *Page) Visit(dir *Folder, add func(key string) error) error {
	prefix, from := p.boundsIn(dir.Key)
	w, err := p.loadWindow(dir, prefix, from)
	if err == nil && dir.Key > p.after && strings.HasPrefix(dir.Key, p.prefix) {
		err = add(dir.Key)
	}
	for err == nil {
		first, _ := slices.BinarySearch(w.names, from)
		for _, name := range w.names[first:] {
			if !strings.HasPrefix(name, prefix) {
				return nil
			}
			if key := dir.Key + name; p.isWanted(key) {
				if err := add(key); err != nil {
					return err
				}
			}
		}
		if !w.hasMore {
			return nil
		}
		from = w.last + "\x00"
		w, err = p.loadWindow(dir, prefix, from)
	}
	return err
}

// boundsIn returns the prefix of the names in a folder that can contribute to the page, and the lowest such name.
func (p *Page) boundsIn(folderKey string) (prefix, from string) {
	if rest, found := strings.CutPrefix(p.prefix, folderKey); found {
		prefix = rest
	}
	if rest, found := strings.CutPrefix(p.after, folderKey); found {
		from = strings.SplitAfterN(rest, "/", 2)[0]
	}
	return prefix, max(prefix, from)
}

// isWanted reports whether a file or folder can add an entry that the listing does not have yet.
func (p *Page) isWanted(key string) bool {
	if common := p.CommonPrefix(key); common != "" {
		return common > p.after && common != p.last
	}
	return key > p.after || strings.HasSuffix(key, "/") && strings.HasPrefix(p.after, key)
}

// CommonPrefix returns the entry that stands for a key with the page's prefix, or "" if the key is listed itself.
func (p *Page) CommonPrefix(key string) string {
	at := strings.Index(key[len(p.prefix):], p.delimiter)
	if at < 0 || p.delimiter == "" {
		return ""
	}
	return key[:len(p.prefix)+at+len(p.delimiter)]
}

// Reserve makes room for one more entry.
func (p *Page) Reserve(key string) error {
	if p.room == 0 {
		p.isTruncated = true
		return ErrFull
	}
	p.room--
	p.last = key
	return nil
}

// AddPrefix adds a result of [Page.CommonPrefix].
func (p *Page) AddPrefix(prefix string) error {
	if err := p.Reserve(prefix); err != nil {
		return err
	}
	p.Prefixes = append(p.Prefixes, types.CommonPrefix{Prefix: &prefix})
	return nil
}

// AddObject adds a current object.
func (p *Page) AddObject(key, etag string, size int64, modified time.Time, sum checksum.Sum) error {
	if err := p.Reserve(key); err != nil {
		return err
	}
	o := s3response.Object{Key: &key, ETag: &etag, Size: &size, LastModified: &modified, StorageClass: types.ObjectStorageClassStandard}
	if sum.Algorithm != "" {
		o.ChecksumAlgorithm = []types.ChecksumAlgorithm{types.ChecksumAlgorithm(sum.Algorithm)}
		o.ChecksumType = types.ChecksumType(sum.Type)
	}
	p.Objects = append(p.Objects, o)
	return nil
}
