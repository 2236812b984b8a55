//go:build linux

package shared

import (
	"errors"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/versity/versitygw/s3response"
	"golang.org/x/sys/unix"
)

// page collects the objects and common prefixes of a listing, in the order of their keys.
type page struct {
	*request
	prefix, delimiter, after string
	limit                    int

	objects   []s3response.Object
	prefixes  []types.CommonPrefix
	last      string
	truncated bool
}

// errFull ends a walk.
var errFull = errors.New("the page is full")

// read fills the page. The caller must be able to read the folder that the prefix names. Deeper folders that the caller
// cannot read are omitted, and the response is marked as incomplete.
func (p *page) read() error {
	start := p.prefix[:strings.LastIndex(p.prefix, "/")+1]
	if p.limit <= 0 || start != "" && !isValidKey(start) {
		return nil
	}
	p.key = start
	return p.asCaller(func() error {
		err := p.addStart()
		if p.truncated = err == errFull; p.truncated {
			return nil
		} else if p.isMeasuring() || !errors.Is(err, fs.ErrPermission) {
			return p.skip(err)
		}
		return err
	})
}

func (p *page) addStart() error {
	if p.key == "" {
		return p.addFolder(p.top, p.bucket, "")
	}
	parent, name, err := p.openParent(false)
	if err != nil {
		return err
	}
	defer parent.close()
	return p.addFolder(parent, name, p.key)
}

// skip returns nil for the errors of a file or folder that the listing omits.
func (p *page) skip(err error) error {
	switch {
	case errors.Is(err, fs.ErrPermission):
		p.markIncomplete()
	case !isMissing(err) && err != unix.ELOOP:
		return err
	}
	return nil
}

func (p *page) markIncomplete() { p.http.Response.Header.Set(incompleteHeader, "true") }

// addFolder adds a folder, whose key ends with a slash, and everything below it.
func (p *page) addFolder(parent folder, name, key string) error {
	err := p.readFolder(parent, name, key)
	if !errors.Is(err, fs.ErrPermission) || !p.isMeasuring() {
		return err
	}
	stat, err := parent.stat(name)
	if err != nil {
		return err
	}
	return p.as(p.ownerOf(&stat), func() error { return p.readFolder(parent, name, key) })
}

// ownerOf returns the identity with which a measurement reads a private folder: its owner and group, as far as the
// server applies them.
func (p *page) ownerOf(stat *unix.Stat_t) identity {
	id := *p.assumed
	if p.allowsUID(int(stat.Uid)) {
		id.uid = int(stat.Uid)
	}
	if p.allowsGID(int(stat.Gid)) {
		id.groups = append(slices.Clip(id.groups), int(stat.Gid))
	}
	return id
}

// readFolder returns a permission error only before it has added anything.
func (p *page) readFolder(parent folder, name, key string) error {
	dir, err := parent.enter(name, unix.O_RDONLY)
	if err != nil {
		return err
	}
	file := toFile(dir.fd, name)
	defer file.Close()
	if _, err := dir.stat("."); err != nil { // it can be read, but not searched
		return err
	}
	var keys []string
	for {
		entries, err := file.ReadDir(1024)
		keys = p.appendKeys(keys, key, entries)
		if err == io.EOF {
			break
		} else if err != nil {
			return err
		}
	}
	if key != "" && key > p.after && strings.HasPrefix(key, p.prefix) {
		if err := p.skip(p.addObject(parent, name, key)); err != nil {
			return err
		}
	}
	slices.Sort(keys)
	for _, key := range keys {
		if err := p.skip(p.add(dir, key)); err != nil {
			return err
		}
	}
	return nil
}

// appendKeys appends the keys of those entries of a folder that can contribute to the page.
func (p *page) appendKeys(keys []string, folderKey string, entries []fs.DirEntry) []string {
	for _, e := range entries {
		key := folderKey + e.Name()
		if !e.IsDir() && !e.Type().IsRegular() || strings.HasPrefix(e.Name(), tempPrefix) {
			continue
		}
		if e.IsDir() {
			key += "/"
		}
		switch {
		case !strings.HasPrefix(key, p.prefix), key <= p.after && !(e.IsDir() && strings.HasPrefix(p.after, key)):
		case isValidKey(key):
			keys = append(keys, key)
		default:
			p.markIncomplete()
		}
	}
	return keys
}

func (p *page) add(dir folder, key string) error {
	if before, _, found := strings.Cut(key[len(p.prefix):], p.delimiter); found && p.delimiter != "" {
		return p.addPrefix(p.prefix + before + p.delimiter)
	}
	if strings.HasSuffix(key, "/") {
		return p.addFolder(dir, path.Base(key), key)
	}
	return p.addObject(dir, path.Base(key), key)
}

// reserve makes room for one more entry.
func (p *page) reserve(key string) error {
	if len(p.objects)+len(p.prefixes) == p.limit {
		return errFull
	}
	p.last = key
	return nil
}

func (p *page) addPrefix(prefix string) error {
	if prefix <= p.after || prefix == p.last {
		return nil
	}
	err := p.reserve(prefix)
	if err == nil {
		p.prefixes = append(p.prefixes, types.CommonPrefix{Prefix: &prefix})
	}
	return err
}

func (p *page) addObject(parent folder, name, key string) error {
	e, err := p.statEntry(parent, name)
	if err != nil || !e.isObject() || isFolder(&e.stat) != strings.HasSuffix(key, "/") {
		return err
	}
	if err := p.reserve(key); err != nil {
		return err
	}
	o := s3response.Object{Key: &key, ETag: &e.record.ETag, Size: aws.Int64(e.size()), LastModified: aws.Time(e.modified()), StorageClass: types.ObjectStorageClassStandard}
	if c := e.record.Checksum; c.Value != "" {
		o.ChecksumAlgorithm, o.ChecksumType = []types.ChecksumAlgorithm{types.ChecksumAlgorithm(c.Algorithm)}, types.ChecksumType(c.Type)
	}
	p.objects = append(p.objects, o)
	return nil
}

// next returns the marker of the next page, or nil.
func (p *page) next() *string {
	if !p.truncated {
		return nil
	}
	return &p.last
}
