package modeltest

import (
	"maps"
	"slices"
	"sync"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/doorward/doorward/fileserver/internal/servertest"
)

// upload is an unfinished multipart upload.
type upload struct {
	*servertest.Upload
	object *version
	parts  map[int32]string
}

var largePart = sync.OnceValue(func() string { return servertest.Random(1, servertest.PartSize) })

// continueUpload takes the next step of one of a few uploads.
func (s *sequence) continueUpload() {
	key := s.folder + pick(s, "a-b", "dir/x")
	if !s.run.isShared() && s.oneIn(2) { // the shared mode stores parts in the folder of their key
		key = s.folder + "a/b"
	}
	switch u := s.uploads[key]; {
	case u == nil:
		s.beginUpload(key)
	case s.oneIn(3):
		pick(s, s.sendPart, s.sendPart, s.copyPart)(u, pick[int32](s, 1, 7))
	case s.oneIn(6):
		s.record("abort", key)
		s.expect(u.Abort(), success)
		s.endUpload(u)
	default:
		s.completeUpload(u)
	}
}

func (s *sequence) beginUpload(key string) {
	v := s.newVersion(key)
	s.record("begin", key, v.retention, v.hold())
	out, err := s.CreateMultipartUpload(s.ctx, &s3.CreateMultipartUploadInput{
		Bucket: s.Bucket, Key: &key, Metadata: v.metadata(), ContentType: &v.kind, Tagging: optional(v.tags),
		ObjectLockMode: types.ObjectLockMode(v.mode), ObjectLockRetainUntilDate: optional(v.until), ObjectLockLegalHoldStatus: v.hold(),
	})
	s.expect(err, success)
	u := &upload{s.Resume(key, *out.UploadId), v, map[int32]string{}}
	s.uploads[key] = u
	s.sendPart(u, 7)
}

func (s *sequence) sendPart(u *upload, number int32) {
	u.parts[number] = servertest.Random(s.random.Uint64(), 1+s.random.IntN(100))
	if number == 1 && s.oneIn(3) {
		u.parts[number] = largePart()
	}
	s.record("part", u.Key, number, len(u.parts[number]))
	s.expect(u.Send(number, u.parts[number]), success)
	s.compare("the ETag of the part", u.ETags[number], etagOf(u.parts[number]))
}

func (s *sequence) copyPart(u *upload, number int32) {
	key := s.pickFileKey()
	from := s.pickSource(key, s.pickReadID(key))
	c := from.conditions
	s.record("copy part", u.Key, number, from.name, c)
	out, err := s.UploadPartCopy(s.ctx, &s3.UploadPartCopyInput{
		Bucket: s.Bucket, Key: &u.Key, UploadId: &u.ID, PartNumber: &number, CopySource: &from.name,
		CopySourceIfMatch: c.match, CopySourceIfNoneMatch: c.noneMatch, CopySourceIfModifiedSince: c.modifiedSince, CopySourceIfUnmodifiedSince: c.unmodifiedSince,
	})
	if s.expect(err, from.outcome) {
		u.parts[number] = from.content()
		u.ETags[number] = *out.CopyPartResult.ETag
	}
}

func (s *sequence) completeUpload(u *upload) {
	numbers := slices.Sorted(maps.Keys(u.parts))
	if len(numbers) > 1 && len(u.parts[numbers[0]]) < servertest.PartSize {
		s.record("complete with a small part", u.Key)
		s.expect(u.Complete(numbers...), "400 EntityTooSmall")
		numbers = numbers[1:]
	}
	in, c := u.Completion(numbers...), s.pickWriteConditions(u.Key)
	in.IfMatch, in.IfNoneMatch = c.match, c.noneMatch
	s.record("complete", u.Key, numbers, c)
	out, err := s.CompleteMultipartUpload(s.ctx, in)
	if !s.expect(err, s.model.checkWrite(u.Key, c)) {
		return
	}
	for _, n := range numbers {
		u.object.parts = append(u.object.parts, u.parts[n])
	}
	u.object.etag = etagOfParts(u.object.parts)
	s.model.permit(dateOfCompletion)
	s.accept(u.Key, u.object, out.VersionId, out.ETag)
	s.endUpload(u)
	s.compareDownload(u.Key, "", conditions{}, selection{part: len(numbers)})
	if s.oneIn(3) {
		s.copyBetween(u.Key, u.Key)
	}
}

func (s *sequence) endUpload(u *upload) {
	delete(s.uploads, u.Key)
	s.expect(u.Send(1, "late"), "404 NoSuchUpload")
}
