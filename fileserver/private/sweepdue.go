package private

// This file decides what a sweep removes. Where an age is in doubt, it takes the lower one.

import (
	"bytes"
	"io"
	"os"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/fileserver/internal/call"
	"github.com/doorward/doorward/internal/lifecycle"
)

// isDue needs the locks of the key and of the bucket.
func (s *sweep) isDue(object location, version *file, newer []string) (bool, error) {
	switch {
	case version.isNoncurrent:
		return s.isOldVersionDue(object, version, newer)
	case version.isObject():
		return s.isObjectDue(version)
	}
	return s.isMarkerDue(version)
}

func (s *sweep) isObjectDue(current *file) (bool, error) {
	expiration, err := s.findExpiration(s.rules, current)
	if expiration.Date.IsZero() {
		return false, err
	}
	return s.isDueByRule(current.key, func(r lifecycle.Rule, now time.Time) bool { return hasExpired(expiration.since, r.Days, now) }), nil
}

// expiration is that of a current object, whose age counts from since.
type expiration struct {
	call.Expiration
	since time.Time
}

// findExpiration returns the zero value if no rule expires a current object.
func (b *Backend) findExpiration(rules lifecycle.Rules, current *file) (none expiration, _ error) {
	if current.isFolder() {
		bucket, err := b.loadSettings(current.location)
		if err != nil || bucket.hasHistory || !isEmptyFolder(current.path()) {
			return none, err
		}
	}
	since, err := current.readStart(current.modified())
	date, id, ok := rules.FindExpiration(current.key, since)
	if err != nil || !ok {
		return none, err
	}
	return expiration{call.Expiration{Date: date, Rule: id}, since}, nil
}

// isMarkerDue holds only if a current delete marker hides no version.
func (s *sweep) isMarkerDue(marker *file) (bool, error) {
	// A shell can write content into a marker. The markers of earlier releases have their object's, with its ETag.
	if marker.size() > 0 && marker.attributes[etagAttribute] == nil {
		return false, nil
	}
	if ids, err := s.noncurrentIDs(marker); err != nil || len(ids) > 0 {
		return false, err
	}
	if marker.modified().Before(s.cutoff) {
		return true, nil
	}
	since, err := marker.readStart(marker.modified())
	return err == nil && s.isDueByRule(marker.key, func(r lifecycle.Rule, now time.Time) bool {
		return r.ExpiredObjectDeleteMarker || hasExpired(since, r.Days, now)
	}), err
}

func (s *sweep) isOldVersionDue(object location, version *file, newer []string) (bool, error) {
	if !version.hasTimeOfReplacement() {
		s.undated++
		return false, nil
	}
	// After a downgrade, a release retains a copy that has a new modification time, but an old attribute.
	replaced := later(version.replaced(), version.info.ModTime())
	if replaced.Before(s.cutoff) {
		return true, nil
	}
	since, err := version.readStart(replaced)
	return err == nil && s.isDueByRule(object.key, func(r lifecycle.Rule, now time.Time) bool {
		return hasExpired(since, r.NoncurrentDays, now) && s.hasNoncurrent(object, newer, r.NewerNoncurrentVersions)
	}), err
}

// hasTimeOfReplacement reports whether [file.replaced] is reliable. Without the attribute, the file must be the copy of an earlier
// release, which has no stamp, and is not older than its upload.
func (f *file) hasTimeOfReplacement() bool {
	if stored, ok := f.attributes[replacedAttribute]; ok {
		_, err := time.Parse(time.RFC3339Nano, string(stored))
		return err == nil
	}
	return f.attributes[stampAttribute] == nil && !f.isEdited && !f.info.ModTime().Before(f.modified())
}

// hasNoncurrent reports whether the first count of ids are still noncurrent versions. If one is not, the next sweep decides.
func (s *sweep) hasNoncurrent(object location, ids []string, count int) bool {
	return len(ids) >= count && !slices.ContainsFunc(ids[:count], func(id string) bool {
		version, _ := s.loadVersion(object, id) // the sweep reports an error when it reaches that version
		return version == nil || !version.isNoncurrent
	})
}

// hasExpired takes zero days for a rule without that action.
func hasExpired(since time.Time, days int, now time.Time) bool {
	return days > 0 && !now.Before(lifecycle.Expiration(since, days))
}

// readStart returns the time from which a rule counts the age of a file with a date.
func (f *file) readStart(date time.Time) (time.Time, error) {
	return readStart(f.path(), date, f.mayBeEdited() || f.hasWrongSize)
}

// readStart returns the later of a date and the creation of a file, because cp -a, tar and rsync give a new file an old date. They
// can also do that to an existing file, so an edited file counts from its last change.
func readStart(path string, date time.Time, isEdited bool) (time.Time, error) {
	if created := readCreation(path); !isEdited && !created.IsZero() {
		return later(date, created), nil
	}
	var stat unix.Stat_t
	err := unix.Lstat(path, &stat)
	return later(date, time.Unix(stat.Ctim.Unix())), err
}

// isEmptyFolder is false for a folder that cannot be read, which the walk has reported.
func isEmptyFolder(path string) bool {
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	_, err = f.Readdirnames(1)
	return err == io.EOF
}

func (s *sweep) hasRule(key string, matches func(lifecycle.Rule) bool) bool {
	return slices.ContainsFunc(s.rules, func(r lifecycle.Rule) bool { return r.Covers(key) && matches(r) })
}

// isDueByRule confirms a match with the rules that are stored now, and with the clock's guard. The caller shares the bucket's lock.
func (s *sweep) isDueByRule(key string, expires func(r lifecycle.Rule, now time.Time) bool) bool {
	now := s.now()
	matches := func(r lifecycle.Rule) bool { return expires(r, now) }
	if !s.hasRule(key, matches) {
		return false
	}
	if hasChanged := s.loadRules(); hasChanged && !s.hasRule(key, matches) {
		return false
	}
	if !s.guard.AllowsDeletion() {
		s.postponed++
		return false
	}
	return true
}

// loadRules leaves no rules if it cannot read them.
func (s *sweep) loadRules() (hasChanged bool) {
	stored, err := s.ReadLifecycle(s.bucket.bucketName())
	if err == nil && bytes.Equal(stored.Document, s.document) && (stored.Document == nil) == (s.document == nil) {
		return false
	}
	s.document = stored.Document
	s.rules = nil
	if err == nil && stored.Document != nil {
		s.rules, err = lifecycle.ParseStored(stored.Document)
	}
	s.recordFailure(lifecycleFile, ignoreMissing(err))
	return true
}
