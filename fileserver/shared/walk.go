//go:build linux

package shared

import (
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/fileserver/internal/listing"
)

// page is the part of a listing that one request reads.
type page struct {
	*request
	*listing.Page
}

// read fills the page. The caller must be able to read the folder that the prefix names. Deeper folders that the caller
// cannot read are omitted, and the response is marked as incomplete.
func (p *page) read() error {
	p.in.Remarks.IsShared = true
	start := p.Start()
	if start != "" && !isValidKey(start) {
		return nil
	}
	p.key = start
	return p.asCaller(func() error {
		err := p.addStart()
		if p.isMeasuring() && start != "" || !errors.Is(err, fs.ErrPermission) && err != errSnapshots {
			return p.skip(err)
		}
		return err
	})
}

func (p *page) addStart() error {
	if p.key == "" {
		bucket, err := p.openFolder(p.bucket, false)
		if err != nil {
			return err
		}
		defer bucket.close()
		return p.addFolder(bucket, ".", "")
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
	case err == unix.ELOOP || err == errDangling:
		if !p.isMeasuring() { // a link stores nothing
			p.markIncomplete()
		}
	case !isMissing(err) && err != errSnapshots:
		return err
	}
	return nil
}

func (p *page) markIncomplete() { p.in.Remarks.IsIncomplete = true }

// addFolder adds a folder, whose key ends with a slash, and everything below it.
func (p *page) addFolder(parent folder, name, key string) error {
	err := p.readFolder(parent, name, key)
	if !errors.Is(err, fs.ErrPermission) || !p.isMeasuring() {
		return err
	}
	fd := parent.fd
	if name != "." {
		if fd, err = parent.open(name, unix.O_PATH, 0); err != nil {
			return err
		}
		defer unix.Close(fd)
	}
	a, err := readAnyAccess(fd)
	if err != nil {
		return err
	}
	return p.as(p.readerOf(a, *p.assumed), func() error { return p.readFolder(parent, name, key) })
}

// readerOf returns the identity with which a measurement reads a private folder. It has the folder's owner, or else a user whom the ACL
// allows to list, and all groups that can list. Where the server applies none of these IDs, it has those of id.
func (s *server) readerOf(a *access, id identity) identity {
	const list = 5 // r-x
	id.groups = slices.Clip(id.groups)
	entries := a.acl.withoutMask()
	for _, g := range entries.sorted() {
		switch n := int(g.id); {
		case entries[g]&list != list:
		case g.tag == namedUser && s.allowsUID(n):
			id.uid = n
		case g.tag == namedGroup && s.allowsGID(n):
			id.groups = append(id.groups, n)
		}
	}
	if s.allowsUID(int(a.uid)) {
		id.uid = int(a.uid)
	}
	if s.allowsGID(int(a.gid)) {
		id.groups = append(id.groups, int(a.gid))
	}
	return id
}

// readFolder returns a permission error only before it has added anything.
func (p *page) readFolder(parent folder, name, key string) error {
	if err := p.rejectSnapshots(parent, name); err != nil {
		return err
	}
	dir, err := parent.enter(name, unix.O_RDONLY) // NFS revalidates a folder that is opened for reading
	if err != nil {
		return err
	}
	defer dir.close()
	if key != "" && key == p.key { // the client has spelled only the folder of the prefix
		if err := p.checkSpelling(parent, name); err != nil {
			return err
		}
	}
	stat, err := dir.stat(".") // fails if the folder can be read, but not searched
	if err != nil {
		return err
	}
	names := &listing.Folder{Key: key, Path: dir.path, Stat: stat, Open: dir.reopen, Cache: &p.names, LargeReads: p.volumeOf(p.bucket).largeReads}
	hasBegun := false
	err = p.Visit(names, func(visited string) error {
		hasBegun = true
		if visited == key {
			return p.skip(p.addObject(parent, name, key))
		}
		return p.skip(p.add(dir, visited))
	})
	if hasBegun {
		return p.skip(err)
	}
	return err
}

func (p *page) add(dir folder, key string) error {
	name := path.Base(key)
	switch prefix := p.CommonPrefix(key); {
	case strings.HasPrefix(name, tempPrefix) || isSillyRenamed(key) || isVersitygwPart(key):
		return nil
	case !isValidKey(key) || !p.EncodesKeys && strings.ContainsFunc(key, isForbiddenInXML):
		p.markIncomplete()
		return nil
	case prefix != "":
		return p.addPrefix(prefix, dir, key)
	case strings.HasSuffix(key, "/"):
		return p.addFolder(dir, name, key)
	}
	return p.addObject(dir, name, key)
}

// isForbiddenInXML reports whether the response would replace a character, and so list a key that does not exist.
func isForbiddenInXML(c rune) bool {
	return c < ' ' && c != '\t' && c != '\n' && c != '\r' || c == 0xfffe || c == 0xffff
}

// addPrefix adds the common prefix of a key in dir.
func (p *page) addPrefix(prefix string, dir folder, key string) error {
	if !strings.HasSuffix(key, "/") {
		if e, err := p.findObject(dir, path.Base(key)); err != nil || !e.isObject() {
			return err
		}
	} else if err := p.rejectSnapshots(dir, path.Base(key)); err != nil {
		return err
	}
	return p.AddPrefix(prefix)
}

// findObject describes a name, or the file that it links to. A measurement omits links, because it counts their targets.
func (p *page) findObject(parent folder, name string) (*entry, error) {
	e, err := p.statEntry(parent, name)
	if err != nil || !isLink(&e.stat) || p.isMeasuring() && !p.isComparing() {
		return e, err
	}
	e, err = p.openLinked(parent, name)
	if err == unix.EWOULDBLOCK { // another program holds a lease on the target
		return nil, unix.ELOOP
	}
	if err != nil {
		return nil, err
	}
	return e, e.file.Close()
}

func (p *page) addObject(parent folder, name, key string) error {
	e, err := p.findObject(parent, name)
	if err != nil {
		return err
	}
	p.applyFolderObjects(e)
	if !e.isObject() || isFolder(&e.stat) != strings.HasSuffix(key, "/") {
		return nil
	}
	return p.Add(listing.Entry{Key: key, ETag: e.record.ETag, Size: e.size(), Modified: e.modified(), Checksum: e.record.Checksum})
}
