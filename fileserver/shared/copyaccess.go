//go:build linux

package shared

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/fileserver/internal/fault"
)

// origin is the access of a file that a new object is copied from. Clients rename by copying, so the copy must be as private as that file.
type origin struct {
	UID, GID  uint32
	ACL, NFS4 []byte
	IsRenamed bool // the file is the caller's, and in the folder of its copy, which gets exactly its access
}

// noteSource makes the request a copy. It returns nil for a folder.
func (r *request) noteSource(source *entry) (o *origin, _ error) {
	r.sourceFolder = path.Dir(source.path)
	if isFolder(&source.stat) {
		r.sourceFolder = source.path
		return nil, nil
	}
	err := r.asCaller(func() error {
		a, err := accessOf(int(source.file.Fd()))
		if err == nil {
			o = &origin{a.uid, a.gid, a.acl.encode(), a.nfs4, r.sourceFolder == path.Dir(r.path()) && isCaller(a.uid)}
		}
		return err
	})
	return o, err
}

// originPrefix begins the name of each distinct [origin] in the state of an upload.
const originPrefix = "origin-"

// saveOrigin must precede the description of the part, so that no completion finds the part without it.
func (u *upload) saveOrigin(o *origin) error {
	data, err := json.Marshal(o)
	if err != nil {
		return err
	}
	name := fmt.Sprintf("%s/%s%x", u.dir(), originPrefix, sha256.Sum256(data))
	if _, err := u.request.state.Stat(name); err == nil {
		return nil
	}
	err = u.request.state.replace(name, data)
	if errors.Is(err, fs.ErrNotExist) {
		return fault.NoSuchUpload(u.id)
	}
	return err
}

func (u *upload) readOrigins() (all []origin, _ error) {
	entries, err := fs.ReadDir(u.request.state.FS(), u.dir())
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		if !strings.HasPrefix(e.Name(), originPrefix) {
			continue
		}
		data, err := u.request.state.ReadFile(path.Join(u.dir(), e.Name()))
		if err != nil {
			return nil, err
		}
		var o origin
		if err := json.Unmarshal(data, &o); err != nil {
			return nil, err
		}
		all = append(all, o)
	}
	return all, nil
}

// accessOfCopy returns the access of a new file in parent, or nil if it gets the default.
func (r *request) accessOfCopy(parent folder) (*access, error) {
	var sources []*access
	for _, o := range r.origins {
		entries, err := parseACL(o.ACL)
		if err != nil {
			return nil, err
		}
		sources = append(sources, &access{uid: o.UID, gid: o.GID, acl: entries, nfs4: o.NFS4})
	}
	if len(sources) == 0 {
		return nil, nil
	}
	if len(sources) == 1 && r.origins[0].IsRenamed {
		return sources[0], nil
	}
	usual, err := readDefaultAccess(parent)
	if err != nil {
		return nil, err
	}
	shared, err := readSharing(parent)
	if err != nil {
		return nil, err
	}
	granted := usual.acl.withoutMask()
	narrowed := &access{uid: usual.uid, gid: usual.gid, acl: maps.Clone(granted)}
	for _, source := range sources {
		narrowed.narrowTo(source, shared != sharing{})
	}
	if maps.Equal(narrowed.acl, granted) {
		return nil, nil
	}
	if narrowed.acl.isExtended() {
		narrowed.acl.addMask()
	}
	return narrowed, nil
}

// readDefaultAccess returns the access that a new file gets in a folder.
func readDefaultAccess(parent folder) (*access, error) {
	fd, err := parent.createUnlinked(0o666)
	if err != nil {
		return nil, err
	}
	defer unix.Close(fd)
	return accessOf(fd)
}

// narrowTo removes from an ACL without a mask the bits that the source withholds from any user. In a project folder, the groups and users
// that the source does not name get the bits of the source's group, because users share a file by copying it there.
func (a *access) narrowTo(source *access, isInProject bool) {
	had := source.acl.withoutMask()
	ofUsers, ofAll := uint16(7), had[others] // what each user had whom only the source names; and what every user had
	for g, bits := range had {
		if _, isNamed := a.acl[g]; g.tag == namedUser && !isNamed {
			ofUsers &= bits
		}
		if g.tag == namedUser || g.tag == namedGroup || g == fileGroup && a.gid != source.gid {
			ofAll &= bits
		}
	}
	unnamed := ofAll
	if isInProject || a.gid == source.gid {
		unnamed = had[fileGroup] & ofUsers
	}
	for g := range a.acl {
		switch bits, isNamed := had[g]; {
		case g == others:
			a.acl[g] &= ofAll
		case g.tag == namedUser && isNamed:
			a.acl[g] &= bits
		case g.tag == namedGroup && isNamed:
			a.acl[g] &= bits & ofUsers
		case g != fileOwner:
			a.acl[g] &= unnamed
		}
	}
}
