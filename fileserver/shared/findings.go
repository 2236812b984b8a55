//go:build linux

package shared

import (
	"fmt"
	"io/fs"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/doorward/doorward/fileserver"
	"github.com/doorward/doorward/fileserver/internal/probe"
	"github.com/doorward/doorward/internal/fileprotocol"
)

// Findings implements [fileserver.Backend].
func (s *server) Findings() fileserver.Findings {
	found := fileserver.Findings{fileprotocol.PartsNotRemoved: s.failedRemovals.Causes(), fileprotocol.FileAccessStalled: s.describeStalls()}
	unavailable := func(format string, args ...any) {
		found[fileprotocol.DirectoryUnavailable] = append(found[fileprotocol.DirectoryUnavailable], fmt.Sprintf(format, args...))
	}
	if err := s.findVolumes(); err != nil {
		unavailable("the mounts cannot be checked: %v", err)
	}
	found[fileprotocol.StateOnOtherMount] = s.describeDistantStates()
	found[fileprotocol.GroupLookupFailed] = s.groups.describeFailures(s.allowsGID)
	all := s.loadVolumes()
	for _, v := range all { // so that their timeouts overlap
		v.probe.Start()
	}
	for _, v := range s.states {
		v.probe.Start()
	}
	err := s.topVolume.check()
	if err == nil {
		s.topVolume.caseProbe.Start()
		found[fileprotocol.DirectoriesUnserved], err = s.describeUnserved()
	}
	if err != nil {
		unavailable("the served directory %q %v", s.Dir, err)
	}
	for _, v := range s.listStates() {
		if err := v.check(); err != nil {
			unavailable("the state directory %q, which the writes of its buckets need, %v", v.dir, err)
		}
	}
	for _, cause := range append(s.checkLinks(), s.describeUnmounted()...) {
		unavailable("%s", cause)
	}
	for _, bucket := range slices.Sorted(maps.Keys(all)) {
		if err := all[bucket].check(); err != nil {
			unavailable("the directory %q of the bucket %s %v", all[bucket].dir, bucket, err)
			continue
		}
		all[bucket].caseProbe.Start()
	}
	return found
}

// Space implements [fileserver.Backend]. The buckets can be on many file systems, which their own tools monitor.
func (s *server) Space() *fileserver.Space { return nil }

// logFindings reports all causes at the start. Status shows only the first few.
func (s *server) logFindings() error {
	found := s.Findings()
	for _, cause := range found[fileprotocol.DirectoryUnavailable] {
		s.Log.Error("a directory is unavailable", "reason", cause)
	}
	for _, cause := range found[fileprotocol.StateOnOtherMount] {
		s.Log.Warn("a bucket needs state=DIRECTORY in its line of the file", "file", s.Buckets, "reason", cause)
	}
	for _, cause := range found[fileprotocol.DirectoriesUnserved] {
		s.Log.Warn("a directory is served only with a line in the file of the option --buckets", "reason", cause)
	}
	return nil
}

// describeDistantStates returns a sentence for each mapped bucket that needs the mount of the served directory only for its state,
// unless the operator has chosen that.
func (s *server) describeDistantStates() (causes []string) {
	mounts, _ := readMountTable() // [server.findVolumes] reports an error
	served, _ := mounts.locate(s.realDir)
	if device, _ := mounts.locate(s.realState); device != served || served == "" {
		return nil
	}
	for _, bucket := range slices.Sorted(maps.Keys(s.mapped)) {
		if m := s.mapped[bucket]; m.state == "" && !mounts.leadsThrough(m.dir, served) {
			causes = append(causes, fmt.Sprintf("the bucket %s is on another mount than its state directory %q", bucket, s.defaultState.dir))
		}
	}
	return causes
}

// describeUnserved returns a sentence for each subdirectory or link in the served directory that no bucket shows.
func (s *server) describeUnserved() (causes []string, _ error) {
	entries, err := s.readTop()
	if err == errUnavailable {
		return nil, probe.ErrHung
	}
	if err != nil {
		return nil, fmt.Errorf("cannot be read: %v", err)
	}
	taken := map[string]bool{}
	for _, e := range entries {
		taken[e.Name()] = e.IsDir() && s.isSubdirectoryBucket(e.Name())
	}
	for _, e := range entries {
		dir := s.findUnserved(e)
		if dir == "" {
			continue
		}
		bucket := suggestName(e.Name(), func(name string) bool { return taken[name] || s.isMapped(name) })
		taken[bucket] = true
		causes = append(causes, fmt.Sprintf("%q is not a bucket; the line `%s` would map it", path.Join(s.Dir, e.Name()), formatLine(bucket, dir)))
	}
	return causes, nil
}

// findUnserved returns the directory that an entry stands for, or "" if it is served or no project. It does not access the
// target of a link, whose mount could hang.
func (s *server) findUnserved(e fs.DirEntry) string {
	dir := path.Join(s.realDir, e.Name())
	switch {
	case strings.HasPrefix(e.Name(), ".") || e.Name() == "lost+found" || s.isSnapshotName(e.Name()):
		return ""
	case e.Type() == fs.ModeSymlink:
		target, err := s.top.readLink(e.Name())
		if err != nil {
			return ""
		}
		dir = path.Join(s.realDir, target)
		if path.IsAbs(target) {
			dir = path.Clean(target)
		}
	case !e.IsDir():
		return ""
	}
	if s.findOverlap([]string{dir}, "") != "" {
		return ""
	}
	return dir
}

var foreignCharacters = regexp.MustCompile(`[^a-z0-9]+`)

// suggestName returns a free bucket name that resembles the name of a directory.
func suggestName(dir string, isTaken func(string) bool) string {
	const maxLength = 48 // leaves room for a prefix and a number
	base := foreignCharacters.ReplaceAllString(strings.ToLower(dir), "-")
	base = strings.Trim(base[:min(len(base), maxLength)], "-")
	if !isBucketName(base) {
		base = strings.TrimSuffix("project-"+base, "-")
	}
	name := base
	for n := 2; isTaken(name) || !isBucketName(name); n++ {
		name = fmt.Sprint(base, "-", n)
	}
	return name
}
