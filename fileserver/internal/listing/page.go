// Package listing turns folders into the pages of an S3 listing, in the order of their keys, for both modes.
package listing

import (
	"errors"
	"os"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/fileserver/internal/checksum"
)

// Query selects the entries of a page.
type Query struct {
	Prefix, Delimiter string
	After             string // a key
	Token             string // of ListObjectsV2
	IsMarker          bool   // After is a marker, with which the other operations continue
	Limit             int
	EncodesKeys       bool // the response can have keys that XML cannot represent
}

// Entry is an object, a version or a delete marker.
type Entry struct {
	Key, ETag string
	Size      int64
	Modified  time.Time
	Checksum  checksum.Sum // only its kind is listed

	Version            string
	IsLatest, IsMarker bool
}

// Page collects the entries and common prefixes of one response.
type Page struct {
	Query
	Entries     []Entry
	Prefixes    []string
	IsTruncated bool
	Last        string // the last key or common prefix
	NextVersion string // the version marker after the last entry, if that is a version

	token
	room  int
	began time.Duration // of the whole listing, on [processClock]
}

// Read returns the page that walk fills from the folder [Page.Start].
func Read(q Query, walk func(*Page) error) (*Page, error) {
	from, err := parseToken(q.Token)
	if err != nil {
		return nil, err
	}
	from.after = max(from.after, q.After)
	p := &Page{Query: q, token: from, room: q.Limit}
	p.began = p.join()
	if p.room == 0 {
		return p, nil
	}
	if err := walk(p); err != nil && err != ErrFull {
		return nil, err
	}
	return p, nil
}

// NextToken returns the continuation token of a truncated page.
func (p *Page) NextToken() string { return token{p.Last, p.marks}.String() }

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
func (p *Page) Start() string { return p.Prefix[:strings.LastIndex(p.Prefix, "/")+1] }

// Visit calls add, in order, with each key of a folder that can contribute to the page: the folder's own, and those of its files
// and subfolders. It reads the folder before the first call.
func (p *Page) Visit(dir *Folder, add func(key string) error) error {
	prefix, from := p.boundsIn(dir.Key)
	w, err := p.loadWindow(dir, prefix, from)
	if err == nil && dir.Key > p.after && strings.HasPrefix(dir.Key, p.Prefix) {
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
	if rest, found := strings.CutPrefix(p.Prefix, folderKey); found {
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
		return common > p.after && common != p.Last
	}
	return key > p.after || strings.HasSuffix(key, "/") && strings.HasPrefix(p.after, key)
}

// CommonPrefix returns the entry that stands for a key with the page's prefix, or "" if the key is listed itself.
func (p *Page) CommonPrefix(key string) string {
	at := strings.Index(key[len(p.Prefix):], p.Delimiter)
	if at < 0 || p.Delimiter == "" {
		return ""
	}
	return key[:len(p.Prefix)+at+len(p.Delimiter)]
}

// reserve makes room for one more entry.
func (p *Page) reserve(key string) error {
	if p.room == 0 {
		p.IsTruncated = true
		return ErrFull
	}
	p.room--
	p.Last = key
	p.NextVersion = ""
	return nil
}

// AddPrefix adds a result of [Page.CommonPrefix].
func (p *Page) AddPrefix(prefix string) error {
	if err := p.reserve(prefix); err != nil {
		return err
	}
	p.Prefixes = append(p.Prefixes, prefix)
	return nil
}

// Add adds an entry.
func (p *Page) Add(e Entry) error {
	if err := p.reserve(e.Key); err != nil {
		return err
	}
	p.Entries = append(p.Entries, e)
	return nil
}
