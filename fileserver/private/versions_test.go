package private

import (
	"fmt"
	"slices"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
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
