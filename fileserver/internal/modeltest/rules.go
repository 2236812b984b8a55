package modeltest

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// lifecycleRule follows "How Amazon S3 calculates how long an object has been noncurrent" and "Expiring objects" of the user guide.
type lifecycleRule struct {
	prefix                      string
	days, noncurrentDays, newer int
	removesMarkers              bool
}

func (r lifecycleRule) format() string {
	text := fmt.Sprintf("<Expiration><ExpiredObjectDeleteMarker>%t</ExpiredObjectDeleteMarker></Expiration>", r.removesMarkers)
	if r.days > 0 {
		text = fmt.Sprintf("<Expiration><Days>%d</Days></Expiration>", r.days)
	}
	if r.noncurrentDays > 0 {
		text += fmt.Sprintf("<NoncurrentVersionExpiration><NoncurrentDays>%d</NoncurrentDays><NewerNoncurrentVersions>%d</NewerNoncurrentVersions></NoncurrentVersionExpiration>", r.noncurrentDays, r.newer)
	}
	return "<LifecycleConfiguration><Rule><Status>Enabled</Status><Prefix>" + r.prefix + "</Prefix>" + text + "</Rule></LifecycleConfiguration>"
}

func (b *bucket) isOlder(since time.Time, days int) bool {
	const day = 24 * time.Hour
	return days > 0 && !b.now().Before(since.Truncate(day).Add(time.Duration(days+1)*day))
}

// applyRule reports whether the key gets a delete marker.
func (b *bucket) applyRule(r lifecycleRule, key string) (addsMarker bool) {
	if !strings.HasPrefix(key, r.prefix) || isFolder(key) {
		return false
	}
	current := b.objects[key][0]
	for newer, v := range slices.Clone(b.objects[key][1:]) {
		if newer >= r.newer && b.isOlder(v.replaced, r.noncurrentDays) {
			b.removeVersion(key, v.id, false)
		}
	}
	isDue := b.isOlder(current.created, r.days)
	if current.isMarker && len(b.objects[key]) == 1 && (isDue || r.removesMarkers) {
		b.drop(key, current.id)
	}
	return isDue && !current.isMarker
}

// applyRule waits for versioning, because the date of a folder object is not from the test's clock.
func (s *sequence) applyRule() {
	if s.model.versioning == "" {
		return
	}
	r := lifecycleRule{prefix: pick(s, "", "", "a", "dir/"), days: pick(s, 0, 1, 4), noncurrentDays: pick(s, 0, 1, 3), newer: pick(s, 0, 0, 2)}
	r.removesMarkers = r.days == 0 && s.oneIn(2)
	s.record("lifecycle rule", r)
	s.run.ApplyRules(*s.Bucket, r.format())
	for _, key := range slices.Sorted(maps.Keys(s.model.objects)) {
		if s.model.applyRule(r, key) {
			newest, _ := s.newVersionPager(query{prefix: key, limit: 1})()
			s.accept(key, &version{isMarker: true}, &newest[0].id, nil)
		}
	}
	s.compareListing(s.newVersionPager, true, query{limit: 1000})
}
