package private

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3"
)

// copiedVersions is a data directory that release c620e331 wrote with testdata/write-c620e331.sh.
var copiedVersions, _ = filepath.Abs("testdata/c620e331.tar.gz")

const day = 24 * time.Hour

// startOnCopiedVersions returns a server whose clock is just after the last upload, and the date of each upload by its content.
func startOnCopiedVersions(t *testing.T) (*server, map[string]time.Time) {
	dirs := newLayout(t, withXattrs)
	extractArchive(t, copiedVersions, dirs, true)
	text, err := os.ReadFile(filepath.Join(dirs.objects, "..", "dates"))
	must(t, err)
	dates := map[string]time.Time{}
	for line := range strings.Lines(string(text)) {
		content, date, _ := strings.Cut(strings.TrimSpace(line), " ")
		dates[content], err = http.ParseTime(date)
		must(t, err)
	}
	s := startWithClock(t, dirs)
	s.clock.Set(dates["after"].Add(time.Minute))
	return s, dates
}

func (s server) in(bucket string) *server {
	s.simple = s.simple.In(bucket)
	s.bucket = s.simple.Bucket
	return &s
}

// wantHistory checks the contents of all versions in their order, and the dates of those that dates has.
func (s *server) wantHistory(want string, dates map[string]time.Time) {
	s.t.Helper()
	list, err := s.ListObjectVersions(s.ctx, &s3.ListObjectVersionsInput{Bucket: s.bucket})
	must(s.t, err)
	var contents []string
	for _, v := range list.Versions {
		object, content, err := s.simple.Read(*v.Key, v.VersionId)
		must(s.t, err)
		contents = append(contents, content)
		if date, ok := dates[content]; ok && (!v.LastModified.Equal(date) || !object.LastModified.Equal(date)) {
			s.t.Errorf("%s is listed with the date %v, and read with %v, want %v", content, v.LastModified, object.LastModified, date)
		}
	}
	if got := strings.Join(contents, " "); got != want {
		s.t.Errorf("the versions are %q, want %q", got, want)
	}
}

func TestVersionsOfAReleaseHaveTheirDatesAndOrder(t *testing.T) {
	s, dates := startOnCopiedVersions(t)
	dates["null"] = dates["three"] // only the time of its replacement is known
	s.wantHistory("four three null one deleted restored", dates)
	s.want("deleted", "", "NoSuchKey")
	s.put("a", "five", "")
	s.wantHistory("five four three null one deleted restored", dates)
	ids, _ := s.versions("a")
	for i, rest := range []string{"four three null one", "three null one", "null one", "one"} {
		s.remove("a", ids[i])
		s.wantHistory(rest+" deleted restored", dates)
		newer := s.put("a", "newer", "")
		s.wantHistory("newer "+rest+" deleted restored", dates)
		s.remove("a", newer)
	}
}

func TestARuleProtectsTheVersionsOfARelease(t *testing.T) {
	all, dates := startOnCopiedVersions(t)
	s := all.in("vault")
	ids, _ := s.versions("dump")
	after, before := ids[0], ids[1]
	s.clock.Set(dates["before"].Add(30 * day))
	s.wantLocked("dump", before) // from the date of the rule
	s.clock.Set(dates["after"].Add(30*day - time.Second))
	s.remove("dump", before)
	s.wantLocked("dump", after) // from its own date
	_, err := s.GetObjectRetention(s.ctx, &s3.GetObjectRetentionInput{Bucket: s.bucket, Key: new("dump")})
	s.simple.WantCode(err, "NoSuchObjectLockConfiguration")
	s.clock.Advance(time.Second)
	s.remove("dump", after)
	s.wantHistory("", nil)
}
