package private

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/doorward/doorward/fileserver/durable"
	"github.com/doorward/doorward/fileserver/internal/servertest"
)

func (s *server) expire(age time.Duration) {
	s.files.ApplyExpiry(s.ctx, VersionExpiry{age, []string{*s.bucket}})
}

func TestTheAgeOfAVersionCountsFromItsLastReplacement(t *testing.T) {
	s := startVersioned(t, newLayout(t, withXattrs))
	s.put("a", "one", "")
	for range 2 {
		s.clock.Advance(100 * day)
		marker := s.remove("a", "")
		s.clock.Advance(7*day - time.Second)
		s.expire(7 * day)
		s.wantHistory("one", nil)
		s.remove("a", marker)
	}
	s.clock.Advance(100 * day)
	s.expire(7 * day)
	s.want("a", "", "one [] map[]")
	s.remove("a", "")
	s.clock.Advance(7 * day)
	s.expire(7 * day)
	must(t, s.simple.RemoveBucket())
}

func TestExpiryKeepsLockedVersionsAndTheirMarkers(t *testing.T) {
	s := startLocked(t, newLayout(t, withXattrs))
	must(t, s.simple.SetDefaultRetention("GOVERNANCE", 30))
	must(t, s.setHold("held", s.put("held", "held", ""), types.ObjectLockLegalHoldStatusOn))
	s.put("retained", "retained", "")
	s.remove("held", "")
	s.remove("retained", "")
	for _, want := range []string{"held retained", "held"} {
		s.clock.Advance(20 * day)
		s.expire(day)
		s.wantHistory(want, nil)
		s.want("held", "", "NoSuchKey")
	}
}

func TestExpiryOfTheVersionsOfARelease(t *testing.T) {
	s, dates := startOnCopiedVersions(t)
	all := VersionExpiry{day, []string{AllBuckets}}
	for _, step := range []struct{ upload, want string }{
		{"one", "four three null one deleted restored"},
		{"null", "four three null deleted restored"},
		{"three", "four three deleted restored"},
		{"deleted", "four deleted restored"},
		{"after", "four restored"},
	} {
		s.clock.Set(dates[step.upload].Add(day + time.Second))
		s.files.ApplyExpiry(s.ctx, all)
		s.wantHistory(step.want, nil)
	}
	s.in("vault").wantHistory("after before", nil)
	s.clock.Advance(30 * day)
	s.files.ApplyExpiry(s.ctx, all)
	s.in("vault").wantHistory("after", nil)
}

func TestAVersionOfUnknownAgeStays(t *testing.T) {
	for name, damage := range map[string]func(*Backend, location) error{
		"its time is missing": func(b *Backend, at location) error { return b.store.remove(at, replacedAttribute) },
		"its time is damaged": func(b *Backend, at location) error { return b.storeAttributes(at, attributes{replacedAttribute: {}}) },
		"the copy of a release is older than its upload": func(b *Backend, at location) error {
			return errors.Join(b.store.remove(at, replacedAttribute), b.store.remove(at, stampAttribute), os.Chtimes(at.path(), time.Time{}, time.Unix(1, 0)))
		},
		"a release has retained it again": func(b *Backend, at location) error {
			return errors.Join(b.store.remove(at, stampAttribute), os.Chtimes(at.path(), time.Time{}, b.now()))
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := startVersioned(t, newLayout(t, withXattrs))
			old := s.files.dirs.versionsOf(inBucket("a")).child(s.put("a", "one", ""))
			s.put("a", "two", "")
			s.clock.Advance(100 * day)
			must(t, damage(s.files, old))
			s.expire(day)
			s.wantHistory("two one", nil)
		})
	}
}

func TestAVersionThatIsRestoredDuringASweepStays(t *testing.T) {
	s := startVersioned(t, newLayout(t, withXattrs))
	id, marker := s.put("a", "one", ""), s.remove("a", "")
	running := sweep{Backend: s.files, bucket: inBucket(""), cutoff: s.clock.Now().Add(day)}
	s.remove("a", marker)
	must(t, running.expire(inBucket("a"), id))
	s.want("a", "", "one [] map[]")
}

func TestTheServerExpiresOnlyTheNamedBuckets(t *testing.T) {
	dirs := newLayout(t, withXattrs)
	s := startWithClock(t, dirs)
	s.clock.Advance(-2 * day)
	for bucket, count := range map[string]int{"bucket": sweepBatch + 4, "other": 1} {
		in := s.in(bucket)
		must(t, in.simple.MakeBucket())
		in.setVersioning(types.BucketVersioningStatusEnabled)
		for n := range count {
			in.put(fmt.Sprint("dir/", n), "old", "")
			in.remove(fmt.Sprint("dir/", n), "")
		}
	}
	s.expire(0)
	s.stop()
	log := new(servertest.Log)
	files, err := Open(Config{Objects: dirs.objects, Metadata: dirs.metadata, Disk: durable.Off, Log: servertest.NewLogger(log), VersionExpiry: VersionExpiry{day, []string{"bucket", "typo"}}})
	must(t, err)
	s = serve(t, files)
	files.Sweep(s.ctx)
	if !strings.Contains(log.String(), `does not exist" bucket=typo`) {
		t.Errorf("the log lacks the missing bucket:\n%s", log)
	}
	if want := "bucket=bucket removed=260 bytes=780 markers=260"; !strings.Contains(log.String(), want) {
		t.Errorf("the log lacks %q:\n%s", want, log)
	}
	s.in("other").wantHistory("old", nil)
	must(t, s.simple.RemoveBucket())
}

func TestExpiryKeepsContentThatAShellHasWrittenIntoAMarker(t *testing.T) {
	s := startVersioned(t, newLayout(t, withXattrs))
	s.put("a", "one", "")
	s.remove("a", "")
	must(t, os.WriteFile("bucket/a", []byte("restored with cp"), 0o600))
	s.clock.Advance(2 * day)
	s.expire(day)
	if !exists("bucket/a") {
		t.Error("the file is gone")
	}
}
