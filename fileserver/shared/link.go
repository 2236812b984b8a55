//go:build linux

package shared

import (
	"errors"
	"path"
	"strings"

	"golang.org/x/sys/unix"
)

// With [Config.ReadLinks], a symbolic link to a file is an object. A policy sees only the link's key, so each rule keeps
// a user with a shell from gaining something:
//
//	a link to another bucket, to the server's state or to a part   the target is a valid key of the link's bucket
//	a path through a second link, also one that is swapped in      the target is opened name by name, without links
//	a colleague's file, under a key that a policy allows           the opened link and the opened file have one owner
//	a file that the caller cannot read                             the target is opened as the caller
//	a change of the target through the link's key                  writes and deletions act on the link; tags are denied

// errDangling is the error of a link whose target would be in the bucket, but does not exist.
var errDangling = errors.New("the target of the link does not exist")

func isLink(stat *unix.Stat_t) bool { return stat.Mode&unix.S_IFMT == unix.S_IFLNK }

// openLinked opens the file that a link in parent stands for. It returns ELOOP for a link that is no object, and ENOENT if
// the name is no link. The entry has the link's path, and must not be written.
func (r *request) openLinked(parent folder, name string) (*entry, error) {
	if !r.ReadLinks {
		return nil, unix.ELOOP
	}
	target, owner, err := parent.inspectLink(name)
	if err != nil {
		return nil, err
	}
	key, isInside := resolveLink(parent.path, target, r.listBucketPaths())
	if !isInside {
		return nil, unix.ELOOP
	}
	e, err := r.openTarget(path.Join(r.bucket, key))
	if err != nil {
		return nil, err
	}
	if e.stat.Uid != owner {
		e.file.Close()
		return nil, unix.ELOOP
	}
	e.path = path.Join(parent.path, name)
	return e, nil
}

// inspectLink reads the target and the owner from one descriptor, so both belong to the same link.
func (f folder) inspectLink(name string) (target string, owner uint32, _ error) {
	fd, err := f.open(name, unix.O_PATH, 0)
	if err != nil {
		return "", 0, err
	}
	defer unix.Close(fd)
	var stat unix.Stat_t
	if err := unix.Fstat(fd, &stat); err != nil {
		return "", 0, err
	}
	if !isLink(&stat) {
		return "", 0, unix.ENOENT
	}
	target, err = folder{fd: fd}.readLink("")
	return target, stat.Uid, err
}

// listBucketPaths returns the paths with which an absolute link can name the request's bucket.
func (r *request) listBucketPaths() []string {
	if dir := r.mapped[r.bucket].dir; dir != "" {
		return []string{dir}
	}
	return []string{path.Join(r.Dir, r.bucket), path.Join(r.realDir, r.bucket)}
}

// resolveLink returns the key of a link's target. dir is the link's folder, and begins with the bucket. It accepts ".." only
// at the start of the target, because after a name it could lead through another link.
func resolveLink(dir, target string, bucketPaths []string) (key string, isInside bool) {
	names := strings.Split(dir, "/")[1:]
	for _, top := range bucketPaths {
		if rest, found := strings.CutPrefix(target, top+"/"); found {
			names, target = nil, rest
			break
		}
	}
	if path.IsAbs(target) || strings.HasSuffix(target, "/") || path.Base(target) == "." || path.Base(target) == ".." {
		return "", false
	}
	hasDescended := false
	for name := range strings.SplitSeq(target, "/") {
		switch {
		case name == "" || name == ".":
		case name != "..":
			names = append(names, name)
			hasDescended = true
		case hasDescended || len(names) == 0:
			return "", false
		default:
			names = names[:len(names)-1]
		}
	}
	key = strings.Join(names, "/")
	return key, isValidKey(key)
}

// openTarget opens a regular file whose path has no link.
func (r *request) openTarget(name string) (*entry, error) {
	parent, err := r.openFolder(path.Dir(name), false)
	if err == nil {
		defer parent.close()
		_, err = parent.stat(path.Base(name))
	}
	if isMissing(err) {
		return nil, errDangling
	}
	if err == errSnapshots {
		return nil, unix.ELOOP
	}
	if err != nil {
		return nil, err
	}
	e, err := r.openEntry(parent, path.Base(name), false)
	if isMissing(err) { // it is no regular file
		return nil, unix.ELOOP
	}
	return e, err
}

// describeLink returns the entry of a link that a request can replace or delete, with the size, time and ETag of its target.
// A dangling link qualifies, because a recursive deletion can reach the target first. Its entry is no object.
func (r *request) describeLink(parent folder, name string) (*entry, error) {
	link := &entry{path: path.Join(parent.path, name)}
	target, err := r.openLinked(parent, name)
	if err == errDangling {
		return link, nil
	}
	if err != nil {
		return nil, err
	}
	link.stat, link.record = target.stat, target.record
	return link, target.file.Close()
}
