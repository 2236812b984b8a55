//go:build linux

package shared

import (
	"fmt"
	"slices"
	"strings"
)

// caseSamples is the number of names from which a directory is tested.
const caseSamples = 64

// describeCase returns a sentence if the latest test has found that a volume ignores letter case. It starts the next test.
func (v *volume) describeCase(buckets string) []string {
	v.caseProbe.Start()
	if !v.ignoresCase.Load() {
		return nil
	}
	return []string{fmt.Sprintf("the directory %q of %s ignores letter case", v.dir, buckets)}
}

// testCase reads a private directory with the IDs of its owner, as a measurement does.
func (s *server) testCase(v *volume, open func() (folder, error)) error {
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
		v.ignoresCase.Store(dir.findsOtherCase(names))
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
		if _, err := f.stat(other); err != nil {
			return false
		}
		isFound = true
	}
	return isFound
}

// swapCase changes only ASCII letters, because file systems differ in the others.
func swapCase(c rune) rune {
	if 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' {
		return c ^ ('a' - 'A')
	}
	return c
}
