package private

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/doorward/doorward/fileserver/durable"
	"github.com/doorward/doorward/fileserver/internal/call"
)

// fillVersions stores keys whose order differs from that of their files, and returns all entries as "KEY VERSION", sorted.
func (s *server) fillVersions() (entries []string) {
	keys := []string{"a.b", "a/x", "a/y/z", "a0", "b", "c/d"}
	s.put("a/", "", "")
	s.put("a0", "before versioning", "")
	entries = []string{"a/ null", "a0 null"}
	s.setVersioning(types.BucketVersioningStatusEnabled)
	for _, key := range slices.Concat(keys, keys) {
		entries = append(entries, key+" "+s.put(key, "x", ""))
	}
	entries = append(entries, "b "+s.remove("b", ""), "c/d "+s.remove("c/d", ""))
	return slices.Sorted(slices.Values(entries))
}

// listPages returns the sorted entries of all pages, and passes each version to visit before it reads the next page.
func (s *server) listPages(size int32, delimiter string, visit func(key, id string)) (entries []string) {
	s.t.Helper()
	pages := s3.NewListObjectVersionsPaginator(s.Client, &s3.ListObjectVersionsInput{Bucket: s.bucket, MaxKeys: &size, Delimiter: optional(delimiter)})
	for pages.HasMorePages() && len(entries) < 100 {
		page, err := pages.NextPage(s.ctx)
		must(s.t, err)
		if n := len(page.Versions) + len(page.DeleteMarkers) + len(page.CommonPrefixes); n > int(size) {
			s.t.Errorf("a page of at most %d entries has %d", size, n)
		}
		for _, marker := range page.DeleteMarkers {
			page.Versions = append(page.Versions, types.ObjectVersion{Key: marker.Key, VersionId: marker.VersionId})
		}
		for _, v := range page.Versions {
			entries = append(entries, *v.Key+" "+*v.VersionId)
			visit(*v.Key, *v.VersionId)
		}
		for _, p := range page.CommonPrefixes {
			entries = append(entries, aws.ToString(p.Prefix))
		}
	}
	return slices.Sorted(slices.Values(entries))
}

func TestPagesOfVersionsHaveEachEntryOnce(t *testing.T) {
	forEachStore(t, func(t *testing.T, dirs layout) {
		s := startWithBucket(t, dirs)
		want := s.fillVersions()
		folded := []string{"a/", "c/"}
		for _, entry := range want {
			if entry[1] != '/' {
				folded = append(folded, entry)
			}
		}
		slices.Sort(folded)
		for _, size := range []int32{1, 2, 3, 5, 1000} {
			if got := s.listPages(size, "", func(string, string) {}); !slices.Equal(got, want) {
				t.Errorf("pages of %d:\ngot  %q\nwant %q", size, got, want)
			}
			if got := s.listPages(size, "/", func(string, string) {}); !slices.Equal(got, folded) {
				t.Errorf("pages of %d with a delimiter:\ngot  %q\nwant %q", size, got, folded)
			}
		}
	})
}

func TestDeletingEachPageOfVersionsEmptiesTheBucket(t *testing.T) {
	for _, size := range []int32{1, 3, 4} {
		t.Run(fmt.Sprint(size), func(t *testing.T) {
			s := startWithBucket(t, newLayout(t, withoutXattrs))
			s.fillVersions()
			s.listPages(size, "", func(key, id string) { s.remove(key, id) })
			if left := s.listPages(1000, "", func(string, string) {}); len(left) > 0 {
				t.Errorf("%q remain", left)
			}
		})
	}
}

func startVersioned(t *testing.T, dirs layout) *server {
	s := startWithClock(t, dirs)
	must(t, s.simple.MakeBucket())
	s.setVersioning(types.BucketVersioningStatusEnabled)
	return s
}

func TestAVersionStaysTheSameFile(t *testing.T) {
	forEachStore(t, func(t *testing.T, dirs layout) {
		s, object := startVersioned(t, dirs), inBucket("a")
		retained := dirs.versionsOf(object).child(s.put("a", "one", ""))
		f, err := os.Open(object.path()) // so that no copy can get its inode
		must(t, err)
		defer f.Close()
		original, err := f.Stat()
		must(t, err)
		wantAt := func(at location) {
			t.Helper()
			if info, err := os.Stat(at.path()); err != nil || !os.SameFile(info, original) || hasOtherNames(at) {
				t.Errorf("%s is not the only name of the uploaded file: %v", at.path(), err)
			}
		}
		newer := s.put("a", "two", "")
		wantAt(retained)
		s.remove("a", newer)
		wantAt(object)
		must(t, os.MkdirAll(filepath.Dir(retained.path()), 0o700))
		must(t, os.Link(object.path(), retained.path())) // as a crash leaves it
		s.remove("a", "")
		wantAt(retained)
	})
}

func TestAFileWithAnotherNameIsCopiedWithItsDate(t *testing.T) {
	forEachStore(t, func(t *testing.T, dirs layout) {
		s := startWithClock(t, dirs)
		must(t, s.simple.MakeBucket())
		s.put("a", "one", "k=v")
		dates, etag := map[string]time.Time{"one": s.clock.Now().Truncate(time.Second)}, s.etag("a")
		s.setVersioning(types.BucketVersioningStatusEnabled)
		other := filepath.Join(dirs.metadata, "other")
		must(t, os.Link("bucket/a", other))
		s.clock.Advance(day)
		newer := s.put("a", "two", "")
		must(t, os.WriteFile(other, []byte("changed"), 0o600))
		s.wantHistory("two one", dates)
		s.remove("a", newer)
		s.wantHistory("one", dates)
		s.want("a", "", "one [k=v] map[note:k=v]")
		if got := s.etag("a"); got != etag {
			t.Errorf("the ETag is %s, want %s", got, etag)
		}
	})
}

func TestAnEditedVersionKeepsTheDateOfItsEdit(t *testing.T) {
	s := startVersioned(t, newLayout(t, withXattrs))
	s.put("a", "one", "")
	dates := map[string]time.Time{"edited": s.clock.Now().Add(day).Truncate(time.Second)}
	must(t, os.WriteFile("bucket/a", []byte("edited"), 0o600))
	must(t, os.Chtimes("bucket/a", time.Time{}, dates["edited"]))
	s.clock.Advance(2 * day)
	s.put("a", "two", "")
	s.wantHistory("two edited", dates)
}

func TestAnObjectWhoseLargeValuesAreLostIsStillRetained(t *testing.T) {
	dirs := newLayout(t, withXattrs)
	s := startVersioned(t, dirs)
	_, err := s.PutObject(s.ctx, &s3.PutObjectInput{Bucket: s.bucket, Key: new("a"), Body: strings.NewReader("one"), Metadata: metadataFor(strings.Repeat("n", 1000))})
	must(t, err)
	must(t, os.RemoveAll(dirs.largeValues()))
	s.put("a", "two", "")
	s.wantHistory("two one", nil)
}

// countingStore counts the files whose attributes are read.
type countingStore struct {
	attributeStore
	loads *atomic.Int32
}

func (s countingStore) loadAll(at location, names ...string) (attributes, error) {
	s.loads.Add(1)
	return s.attributeStore.loadAll(at, names...)
}

func TestAPageOfVersionsReadsOnlyItsOwnEntries(t *testing.T) {
	files, loads := openIn(t, newLayout(t, withXattrs), durable.Off, t.Output()), new(atomic.Int32)
	files.store = countingStore{files.store, loads}
	s := serve(t, files)
	must(t, s.simple.MakeBucket())
	s.setVersioning(types.BucketVersioningStatusEnabled)
	for n := range 100 {
		s.put(fmt.Sprint(n%5), "x", "")
	}
	const size = 7
	for pages := s3.NewListObjectVersionsPaginator(s.Client, &s3.ListObjectVersionsInput{Bucket: s.bucket, MaxKeys: new(int32(size))}); pages.HasMorePages(); {
		loads.Store(0)
		_, err := pages.NextPage(s.ctx)
		must(t, err)
		if loads.Load() > size+3 { // the bucket, the current version at the marker, and the entry that shows a further page
			t.Errorf("a page of %d versions has read %d files", size, loads.Load())
		}
	}
}

// A script that keeps the newest versions of each key would delete them all if a page repeated them.
func TestDeletingTheEndOfAPageRepeatsAndSkipsNoVersion(t *testing.T) {
	s := startVersioned(t, newLayout(t, withXattrs))
	const count = 4
	for null := range count {
		for deleted := range count {
			var want []string
			for n := range count {
				s.setVersioning(types.BucketVersioningStatusEnabled)
				if n == null {
					s.setVersioning(types.BucketVersioningStatusSuspended)
				}
				want = append(want, "a "+cmp.Or(s.put("a", "x", ""), call.NullVersion))
			}
			want = append(want, "z "+cmp.Or(s.put("z", "x", ""), call.NullVersion))
			got := s.listPages(1, "", func(key, id string) {
				if key+" "+id == want[deleted] {
					s.remove(key, id)
				}
			})
			slices.Sort(want)
			if !slices.Equal(got, want) {
				t.Errorf("with null at %d and a deletion at %d, the pages have %q, want %q", null, deleted, got, want)
			}
			s.listPages(10, "", func(key, id string) { s.remove(key, id) })
		}
	}
}
