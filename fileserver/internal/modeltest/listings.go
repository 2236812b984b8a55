package modeltest

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
)

// listed is an entry of a response.
type listed struct {
	kind          int
	key, id, etag string
	size          int64
	date          time.Time
	isLatest      bool
}

// A page has a separate list for each kind of entry.
const (
	objectKind = iota
	markerKind
	prefixKind
)

func newListed(key string, id, etag *string, size *int64, date *time.Time) listed {
	l := listed{key: key, id: cmp.Or(aws.ToString(id), null), etag: aws.ToString(etag), size: aws.ToInt64(size)}
	if l.etag == "" {
		l.kind = markerKind
	}
	if !isFolder(key) {
		l.date = date.UTC()
	}
	return l
}

func (l listed) String() string {
	return fmt.Sprintln(l.key, l.id, l.etag, l.size, l.date.Format(time.RFC3339Nano), l.isLatest)
}

func (v *version) size() (size int64) {
	for _, part := range v.parts {
		size += int64(len(part))
	}
	return size
}

func (v *version) describe(key string) listed {
	return newListed(key, &v.id, &v.etag, new(v.size()), new(v.created.Truncate(time.Second)))
}

func (e entry) describe(hasVersions bool) listed {
	if e.version == nil {
		return listed{kind: prefixKind, key: e.key}
	}
	l := e.version.describe(e.key)
	l.isLatest = hasVersions && e.isLatest
	if !hasVersions {
		l.id = null
	}
	return l
}

type query struct {
	prefix, delimiter, after string
	limit                    int32
}

// pager returns the next page of a listing.
type pager func() (entries []listed, isTruncated bool)

func (s *sequence) list() {
	q := query{
		prefix: s.folder + pick(s, "", "", "", "a", "a/", "dir", "dir/", "dir/s", "none/"), delimiter: pick(s, "", "/", "/", "-"),
		after: pick(s, "", "", s.pickKey()), limit: pick[int32](s, 1, 2, 3, 7, 1000),
	}
	kind := s.random.IntN(3)
	s.record("list", kind, q)
	s.compareListing([]func(query) pager{s.newVersionPager, s.newMarkerPager, s.newTokenPager}[kind], kind == 0, q)
}

func (s *sequence) compareListing(newPager func(query) pager, hasVersions bool, q query) {
	var folders []string
	for key := range s.uploads {
		folder, _ := path.Split(key)
		if s.run.isShared() {
			folders = append(folders, folder)
		}
	}
	rest := s.model.list(q.prefix, q.delimiter, q.after, hasVersions, folders)
	for next := newPager(q); ; {
		var want []listed
		for _, e := range rest[:min(len(rest), int(q.limit))] {
			want = append(want, e.describe(hasVersions))
		}
		rest = rest[len(want):]
		slices.SortStableFunc(want, func(a, b listed) int { return a.kind - b.kind })
		got, isTruncated := next()
		s.compare("the page", got, want)
		s.compare("the page is truncated", isTruncated, len(rest) > 0)
		if !isTruncated {
			return
		}
	}
}

func describePage(objects []types.Object, prefixes []types.CommonPrefix) (entries []listed) {
	for _, o := range objects {
		entries = append(entries, newListed(*o.Key, nil, o.ETag, o.Size, o.LastModified))
	}
	for _, p := range prefixes {
		entries = append(entries, listed{kind: prefixKind, key: *p.Prefix})
	}
	return entries
}

func (s *sequence) newMarkerPager(q query) pager {
	in := &s3.ListObjectsInput{Bucket: s.Bucket, Prefix: &q.prefix, Delimiter: &q.delimiter, Marker: &q.after, MaxKeys: &q.limit}
	return func() ([]listed, bool) {
		out, err := s.ListObjects(s.ctx, in)
		s.expect(err, success)
		in.Marker = out.NextMarker
		return describePage(out.Contents, out.CommonPrefixes), *out.IsTruncated
	}
}

func (s *sequence) newTokenPager(q query) pager {
	in := &s3.ListObjectsV2Input{Bucket: s.Bucket, Prefix: &q.prefix, Delimiter: &q.delimiter, StartAfter: &q.after, MaxKeys: &q.limit}
	return func() ([]listed, bool) {
		out, err := s.ListObjectsV2(s.ctx, in)
		s.expect(err, success)
		s.compare("the count of keys", *out.KeyCount, len(out.Contents)+len(out.CommonPrefixes))
		in.ContinuationToken = out.NextContinuationToken
		return describePage(out.Contents, out.CommonPrefixes), *out.IsTruncated
	}
}

func (s *sequence) newVersionPager(q query) pager {
	in := &s3.ListObjectVersionsInput{Bucket: s.Bucket, Prefix: &q.prefix, Delimiter: &q.delimiter, KeyMarker: &q.after, MaxKeys: &q.limit}
	return func() (entries []listed, isTruncated bool) {
		out, err := s.ListObjectVersions(s.ctx, in)
		s.expect(err, success)
		in.KeyMarker, in.VersionIdMarker = out.NextKeyMarker, out.NextVersionIdMarker
		for _, m := range out.DeleteMarkers {
			out.Versions = append(out.Versions, types.ObjectVersion{Key: m.Key, VersionId: m.VersionId, LastModified: m.LastModified, IsLatest: m.IsLatest})
		}
		for _, v := range out.Versions {
			l := newListed(*v.Key, v.VersionId, v.ETag, v.Size, v.LastModified)
			l.isLatest = *v.IsLatest
			entries = append(entries, l)
		}
		return append(entries, describePage(nil, out.CommonPrefixes)...), *out.IsTruncated
	}
}
