package modeltest

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/doorward/doorward/fileserver/internal/servertest"
)

// names sort differently as keys and as paths. Several are also the folder of another, and the last two are folder objects.
var names = []string{"a", "a/b", "a/b/c", "a-b", "dir-z", "dir/x", "dir/sub/é +%", "dir0", "a/b/", "dir/"}

// sequence is one client with the model of its keys.
type sequence struct {
	*servertest.Client
	run       *run
	ctx       context.Context
	random    *rand.Rand
	model     *bucket
	folder    string // of all its keys
	ownsClock bool
	began     time.Time           // of the running step
	issued    map[string][]string // the version IDs of each key, including deleted ones
	uploads   map[string]*upload  // by key
	history   []string
}

func (r *run) newSequence(t *testing.T, name, folder string) *sequence {
	s := &sequence{
		Client: r.Client.In(name), run: r, ctx: t.Context(), folder: folder,
		random: rand.New(rand.NewPCG(r.seed, uint64(crc32.ChecksumIEEE([]byte(name+folder))))),
		model:  &bucket{now: time.Now, objects: map[string][]*version{}, permit: func(d difference) { r.observed.Store(d, true) }},
		issued: map[string][]string{}, uploads: map[string]*upload{},
	}
	s.T = t
	s.model.isShared = r.isShared()
	if !r.isShared() {
		s.model.now = r.Clock.Now
	}
	return s
}

func (s *sequence) play(count int, steps []step) {
	for range count {
		s.advance(time.Second)
		s.began = s.model.now()
		pick(s, steps...)(s)
	}
	s.putLongNames()
	s.compareListing(s.newVersionPager, true, query{prefix: s.folder, limit: 1000})
	for key, versions := range s.model.objects {
		for _, v := range versions {
			s.compareDownload(key, v.id, conditions{}, selection{})
		}
	}
}

func (s *sequence) advance(d time.Duration) {
	if s.ownsClock {
		s.run.Clock.Advance(d)
	}
}

func (s *sequence) passDays() {
	days := 1 + s.random.IntN(3)
	s.record("days pass", days)
	s.advance(time.Duration(days) * 24 * time.Hour)
	if s.run.isShared() || s.oneIn(2) {
		return
	}
	age := pick[time.Duration](s, 1, 4, 20) * 24 * time.Hour
	s.record("expiry", age)
	s.run.ExpireVersions(*s.Bucket, age)
	s.model.expire(age)
	s.compareListing(s.newVersionPager, true, query{limit: 1000})
}

// record adds a request to the history that a failure shows.
func (s *sequence) record(name string, arguments ...any) {
	s.history = append(s.history, fmt.Sprintf("%s %s %v", s.began.UTC().Format(time.DateTime), name, arguments))
}

// compare ends the sequence unless two values have the same text.
func (s *sequence) compare(what string, got, want any) {
	s.T.Helper()
	if fmt.Sprint(got) != fmt.Sprint(want) {
		s.T.Fatalf("DOORWARD_SEED=%d: %s:\n got %v\nwant %v\nafter:\n%s", s.run.seed, what, got, want, strings.Join(s.history[max(0, len(s.history)-20):], "\n"))
	}
}

func outcomeOf(err error) outcome {
	if failed, ok := errors.AsType[*smithyhttp.ResponseError](err); ok {
		return outcome(fmt.Sprint(failed.HTTPStatusCode(), " ", servertest.Code(err)))
	}
	return outcome(servertest.Code(err))
}

// expect compares the outcome of a request, and reports whether it has succeeded.
func (s *sequence) expect(err error, want outcome) bool {
	s.T.Helper()
	s.compare("the outcome", outcomeOf(err), want)
	return err == nil
}

func pick[T any](s *sequence, choices ...T) T { return choices[s.random.IntN(len(choices))] }

func (s *sequence) oneIn(n int) bool { return s.random.IntN(n) == 0 }

func (s *sequence) pickKey() string { return s.folder + pick(s, names...) }

func (s *sequence) pickFileKey() string { return s.folder + pick(s, names[:len(names)-2]...) }

// pickID prefers the versions that exist.
func (s *sequence) pickID(key string) string {
	if versions := s.model.objects[key]; len(versions) > 0 && !s.oneIn(5) {
		return pick(s, versions[0], pick(s, versions...), pick(s, versions...)).id
	}
	return pick(s, append(s.issued[key], null)...)
}

// pickReadID returns "" for the current version. S3 does not document the reading of versions in a bucket that never had any.
func (s *sequence) pickReadID(key string) string {
	if s.model.versioning == "" || s.oneIn(2) {
		return ""
	}
	return s.pickID(key)
}

func (s *sequence) pickETag(v *version) string {
	if v == nil || v.isMarker || s.oneIn(3) {
		return etagOf("other")
	}
	return v.etag
}

func (s *sequence) pickReadConditions(key string, v *version) (c conditions) {
	if v == nil || s.oneIn(2) {
		return c
	}
	pickDate := func() *time.Time {
		date := v.created.Add(pick(s, -time.Second, 0))
		if s.oneIn(2) || isFolder(key) || date.After(time.Now()) {
			return nil
		}
		return &date
	}
	c.match = optional(pick(s, "", "", "*", s.pickETag(v)))
	c.noneMatch = optional(pick(s, "", "", "", "*", s.pickETag(v), s.pickETag(v)))
	c.modifiedSince = pickDate()
	c.unmodifiedSince = pickDate()
	return c
}

// pickWriteConditions gives a write at most one reason to fail, because S3 does not document their order.
func (s *sequence) pickWriteConditions(key string) conditions {
	if s.model.checkPath(key) != success || !s.oneIn(3) {
		return conditions{}
	}
	current, _ := s.model.find(key, "")
	return pick(s, conditions{noneMatch: new("*")}, conditions{match: new(s.pickETag(current))})
}

func (c conditions) String() string {
	return fmt.Sprintf("if %s, not %s, after %v, until %v", aws.ToString(c.match), aws.ToString(c.noneMatch), c.modifiedSince, c.unmodifiedSince)
}

// optional returns nil for the zero value.
func optional[T comparable](value T) *T {
	var zero T
	if value == zero {
		return nil
	}
	return &value
}
