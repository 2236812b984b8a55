//go:build linux

package shared

import (
	"path"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

const defaultACLAttribute = "system.posix_acl_default"

// sharing is what a project folder passes on to new files. It is zero for other folders.
type sharing struct {
	isSetGID   bool
	gid        uint32
	defaultACL string
}

func readSharing(dir folder) (s sharing, _ error) {
	stat, err := dir.describe(".")
	if err != nil {
		return s, err
	}
	if stat.Mode&unix.S_ISGID != 0 {
		s.isSetGID, s.gid = true, stat.Gid
	}
	data, err := readACL(dir.fd, defaultACLAttribute)
	s.defaultACL = string(data)
	return s, err
}

// sourceFolder is one of the folders from the bucket down to the source of a copy.
type sourceFolder struct {
	*access
	sharing sharing
	path    string
}

func (r *request) readSourceFolders() (all []sourceFolder, _ error) {
	names := strings.Split(r.sourceFolder, "/")
	dir, err := r.openBucket(names[0])
	for n := 1; err == nil; n++ {
		f, parent := sourceFolder{path: dir.path}, dir
		if f.access, err = readAnyAccess(dir.fd); err == nil {
			f.sharing, err = readSharing(dir)
		}
		all = append(all, f)
		if err != nil || n == len(names) {
			dir.close()
			break
		}
		dir, err = parent.enter(names[n], unix.O_PATH)
		parent.close()
	}
	return all, err
}

// folderMode returns the mode with which a request creates a folder in parent. The folder of a copy gets at most the bits of the folders
// that protect the source, unless the copy goes into a project that the source is outside of.
func (r *request) folderMode(parent folder) (mode uint32, err error) {
	if r.sourceFolder == "" {
		return 0o777, nil
	}
	if r.sourceFolders == nil {
		all, err := r.readSourceFolders()
		if err != nil {
			return 0, err
		}
		r.sourceFolders = all
	}
	shared, err := readSharing(parent)
	isInside := slices.ContainsFunc(r.sourceFolders, func(f sourceFolder) bool { return f.sharing == shared })
	if err != nil || shared != (sharing{}) && !isInside {
		return 0o777, err
	}
	created := &access{gid: uint32(r.caller.gid), acl: aclOfMode(0o777)}
	if shared.isSetGID {
		created.gid = shared.gid
	}
	for _, f := range r.findCounterparts(parent) {
		source := f.access
		if shared.defaultACL != "" { // the group's bits become the mask of the inherited ACL
			source = &access{gid: f.gid, acl: aclOfMode(f.acl.mode())}
		}
		created.narrowTo(source, shared != sharing{})
	}
	return created.acl.mode(), nil
}

// findCounterparts returns the source's folders that a new folder in parent stands for: the one at the same distance from the object, and
// those above it that the copy leaves.
func (r *request) findCounterparts(parent folder) []sourceFolder {
	target := r.path()
	if !r.isForFolder() {
		target = path.Dir(target)
	}
	all := r.sourceFolders
	first := slices.IndexFunc(all, func(f sourceFolder) bool { return !isWithin(target, f.path) })
	if first < 0 {
		first = len(all) - 1
	}
	distance := strings.Count(target, "/") - strings.Count(parent.path, "/") - 1
	return all[first:max(first+1, len(all)-distance)]
}
