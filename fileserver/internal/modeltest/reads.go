package modeltest

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	smithyhttp "github.com/aws/smithy-go/transport/http"
)

// selection names bytes of an object: a part, a range, or with the zero value all.
type selection struct {
	part          int
	start, length int
	ifRange       string
}

// selectBytes returns the expected body and Content-Range.
func (s *sequence) selectBytes(v *version, wanted selection) (body, contentRange string, _ outcome) {
	content, parts := v.content(), v.parts
	if wanted.part > 0 && s.run.isShared() {
		s.model.permit(onePart)
		parts = []string{content}
	}
	isOutdated := wanted.ifRange != "" && wanted.ifRange != v.etag && wanted.ifRange != v.created.Format(http.TimeFormat)
	switch {
	case wanted.part > len(parts):
		return "", "", "416 InvalidPartNumber"
	case wanted.part > 0:
		wanted.start = len(strings.Join(parts[:wanted.part-1], ""))
		wanted.length = len(parts[wanted.part-1])
	case wanted.length == 0 || isOutdated:
		return content, "", success
	case wanted.start >= len(content):
		return "", "", "416 InvalidRange"
	}
	end := min(wanted.start+wanted.length, len(content))
	if end == wanted.start {
		return "", "", success
	}
	return content[wanted.start:end], fmt.Sprintf("bytes %d-%d/%d", wanted.start, end-1, len(content)), success
}

func (s *sequence) get() {
	key := s.pickKey()
	id := s.pickReadID(key)
	v, _ := s.model.find(key, id)
	span := selection{start: s.random.IntN(20), length: pick(s, 1, 50, 10_000)}
	if v != nil && !isFolder(key) {
		span.ifRange = pick(s, "", s.pickETag(v), v.created.Add(pick(s, -time.Second, 0)).Format(http.TimeFormat))
	}
	s.compareDownload(key, id, s.pickReadConditions(key, v), pick(s, selection{}, span, span, selection{part: pick(s, 1, 2)}))
}

func (s *sequence) compareDownload(key, id string, c conditions, wanted selection) {
	s.record("get", key, id, c, wanted)
	in := &s3.GetObjectInput{
		Bucket: s.Bucket, Key: &key, VersionId: optional(id), PartNumber: optional(int32(wanted.part)),
		IfMatch: c.match, IfNoneMatch: c.noneMatch, IfModifiedSince: c.modifiedSince, IfUnmodifiedSince: c.unmodifiedSince,
	}
	if wanted.length > 0 {
		in.Range = new(fmt.Sprintf("bytes=%d-%d", wanted.start, wanted.start+wanted.length-1))
	}
	out, err := s.GetObject(s.ctx, in, s3.WithAPIOptions(smithyhttp.SetHeaderValue("If-Range", wanted.ifRange)))
	v, found := s.model.find(key, id)
	if found != success {
		s.expect(err, found)
		s.compareMarkerHeader(err, v)
		return
	}
	body, contentRange, selected := s.selectBytes(v, wanted)
	if !s.expect(err, cmp.Or(v.checkRead(c), selected)) {
		return
	}
	defer out.Body.Close()
	content, err := io.ReadAll(out.Body)
	s.expect(err, success)
	s.compare("the range", aws.ToString(out.ContentRange), contentRange)
	s.compare("the content is right", string(content) == body, true)
	s.compare("the description", newListed(key, out.VersionId, out.ETag, new(v.size()), out.LastModified), v.describe(key))
	s.compare("the metadata", []any{out.Metadata, aws.ToString(out.ContentType)}, []any{v.metadata(), v.kind})
	tags, err := s.Tags(key, optional(id))
	s.expect(err, success)
	s.compare("the tags", tags, v.tags)
}

func (s *sequence) compareMarkerHeader(err error, v *version) {
	failed, _ := errors.AsType[*smithyhttp.ResponseError](err)
	s.compare("the response names a delete marker", failed.Response.Header.Get("X-Amz-Delete-Marker") == "true", v != nil && v.isMarker)
}

func (s *sequence) head() {
	key := s.pickKey()
	id := s.pickReadID(key)
	v, want := s.model.find(key, id)
	c := s.pickReadConditions(key, v)
	if want == success {
		want = v.checkRead(c)
	} else if want != notAllowed {
		want = "404 NotFound" // the response has no document
	}
	s.record("head", key, id, c)
	out, err := s.HeadObject(s.ctx, &s3.HeadObjectInput{
		Bucket: s.Bucket, Key: &key, VersionId: optional(id),
		IfMatch: c.match, IfNoneMatch: c.noneMatch, IfModifiedSince: c.modifiedSince, IfUnmodifiedSince: c.unmodifiedSince,
	})
	if !s.expect(err, want) {
		s.compareMarkerHeader(err, v)
		return
	}
	s.compare("the description", newListed(key, out.VersionId, out.ETag, out.ContentLength, out.LastModified), v.describe(key))
	s.compare("the retention", retention{string(out.ObjectLockMode), aws.ToTime(out.ObjectLockRetainUntilDate)}, v.retention)
	s.compare("the hold", out.ObjectLockLegalHoldStatus == types.ObjectLockLegalHoldStatusOn, v.isHeld)
}
