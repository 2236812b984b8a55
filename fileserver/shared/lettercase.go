//go:build linux

package shared

import (
	"cmp"
	"net/http"
	"path"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/fileserver/internal/fault"
	"github.com/doorward/doorward/fileserver/internal/spelling"
)

// caseSamples is the number of names from which a directory is tested.
const caseSamples = 64

// errOtherSpelling fails a write. For reads and deletions, it means that the object is missing.
var errOtherSpelling = fault.New("KeyConflict", http.StatusConflict, spelling.Conflict)

// caseRule is the result of a probe. It does not apply to the mounts below the directory, which have other devices.
type caseRule struct {
	device    uint64
	isIgnored bool
}

// testCase reads a private directory with the IDs of its owner, as a measurement does.
func (s *server) testCase(v *volume, open func() (folder, error)) error {
	var rule *caseRule
	defer func() { v.caseRule.Store(rule) }()
	dir, err := open()
	if err != nil {
		return err
	}
	defer dir.close()
	stat, err := dir.describe(".")
	if err != nil {
		return err
	}
	return s.during(s.readerOf(&access{uid: stat.Uid, gid: stat.Gid}, s.own), s.own, func() error {
		names, err := dir.readNames(caseSamples)
		if isIgnored := dir.findsOtherCase(names); isIgnored || slices.ContainsFunc(names, dir.lacksOtherCase) {
			rule = &caseRule{stat.Dev, isIgnored}
		}
		return err
	})
}

// findsOtherCase reports whether the folder finds its names in a letter case that it does not list. It writes nothing, and compares no
// inodes, because FUSE can give each spelling its own.
func (f folder) findsOtherCase(names []string) (isFound bool) {
	for _, name := range names {
		other := strings.Map(swapCase, name)
		if slices.Contains(names, other) {
			continue
		}
		if _, err := f.stat(other); err == nil {
			isFound = true
		} else if f.lacksOtherCase(name) {
			return false
		}
	}
	return isFound
}

// lacksOtherCase reports whether a name shows that case matters: its other spelling is missing while its file stays the same.
func (f folder) lacksOtherCase(name string) bool {
	before, err := f.stat(name)
	if _, other := f.stat(strings.Map(swapCase, name)); err != nil || other != unix.ENOENT {
		return false
	}
	after, err := f.stat(name)
	return err == nil && before.Ino == after.Ino && before.Ctim == after.Ctim
}

// swapCase changes only ASCII letters, because file systems differ in the others.
func swapCase(c rune) rune {
	if 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' {
		return c ^ ('a' - 'A')
	}
	return c
}

// findCaseRule returns nil unless a probe has tested the file system of a folder.
func (r *request) findCaseRule(dir folder) *caseRule {
	rule := r.volumeOf(r.bucket).caseRule.Load()
	if stat, err := dir.describe("."); rule == nil || err != nil || stat.Dev != rule.device {
		return nil
	}
	return rule
}

func (c *caseRule) isSensitive() bool { return c != nil && !c.isIgnored }

// hasOneSpelling holds for names such as 2026-01. FAT and SMB ignore a final dot or space.
func hasOneSpelling(name string) bool {
	canVary := func(c rune) bool { return c > unicode.MaxASCII || unicode.IsLetter(c) }
	return !strings.ContainsFunc(name, canVary) && name == strings.TrimRight(name, ". ")
}

// checkSpelling returns [errOtherSpelling] if a folder has a name only in another spelling, which a policy would not match. It can
// return ENOENT for a missing name. A read calls it after it has opened the name, and a write under the lock of the name.
func (r *request) checkSpelling(parent folder, name string) error {
	rule := r.findCaseRule(parent)
	if rule.isSensitive() || hasOneSpelling(name) || rule == nil && parent.lacksOtherCase(name) {
		return nil
	}
	if _, err := parent.stat(name); err != nil {
		return err
	}
	isListed, err := r.spellings.IsListed(path.Join(parent.path, name), func() ([]string, error) { return r.readNamesAsOwner(parent) })
	if isListed || err != nil {
		return err
	}
	_, err = parent.stat(name) // it may have been deleted meanwhile
	return cmp.Or(err, errOtherSpelling)
}

// checkSpellingIfExists is [request.checkSpelling] for a name that the request can create.
func (r *request) checkSpellingIfExists(parent folder, name string) error {
	if err := r.checkSpelling(parent, name); err != unix.ENOENT {
		return err
	}
	return nil
}

// readNamesAsOwner also reads a folder that the caller can only pass through.
func (r *request) readNamesAsOwner(dir folder) (names []string, _ error) {
	a, err := readAnyAccess(dir.fd)
	if err != nil {
		return nil, err
	}
	err = r.as(r.readerOf(a, r.caller), func() (err error) {
		names, err = dir.readNames(0)
		return err
	})
	return names, err
}

// enterExactly opens a subdirectory with O_PATH, unless it has another spelling.
func (r *request) enterExactly(parent folder, name string) (folder, error) {
	dir, err := parent.enter(name, unix.O_PATH)
	if err != nil {
		return dir, err
	}
	if err := r.checkSpelling(parent, name); err != nil {
		dir.close()
		return folder{}, err
	}
	return dir, nil
}

// checkOpenedSpelling closes the entry if it fails. A file that has been deleted since can have had any spelling.
func (r *request) checkOpenedSpelling(parent folder, name string, e *entry) error {
	err := r.checkSpelling(parent, name)
	if err != nil {
		e.file.Close()
	}
	return err
}

// withSpellingLock runs f with the lock of the request's path. Unless case matters, it first takes the lock of the path in lower case,
// which all spellings share.
func (r *request) withSpellingLock(parent folder, f func() error) error {
	lower := strings.ToLower(r.path())
	if lower == r.path() || r.findCaseRule(parent).isSensitive() {
		return r.withLock(r.path(), f)
	}
	return r.withLock(lower, func() error { return r.withLock(r.path(), f) })
}

// recordSpelling follows the creation of a name.
func (r *request) recordSpelling(parent folder, name string) {
	if !r.findCaseRule(parent).isSensitive() {
		r.spellings.Record(path.Join(parent.path, name))
	}
}
