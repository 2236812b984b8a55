package modeltest

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/doorward/doorward/fileserver/internal/servertest"
)

// newVersion returns random properties for a write, without content.
func (s *sequence) newVersion(key string) *version {
	v := &version{note: fmt.Sprint(s.random.Uint32()), kind: pick(s, "text/csv", "multipart/form-data; boundary=b"), tags: pick(s, "", "k=1", "k=2")}
	if isFolder(key) {
		v.kind = "application/x-directory"
	} else if s.model.hasLock {
		v.retention = pick(s, retention{}, retention{}, s.pickRetention())
		v.isHeld = s.oneIn(6)
	}
	return v
}

func (v *version) metadata() map[string]string { return map[string]string{"note": v.note} }

func (v *version) hold() types.ObjectLockLegalHoldStatus {
	if v.isHeld {
		return types.ObjectLockLegalHoldStatusOn
	}
	return ""
}

func (v *version) setContent(content string) {
	v.parts = []string{content}
	v.etag = etagOf(content)
}

// accept checks the ID and the date that the server has given a new version, and adds the version to the model.
func (s *sequence) accept(key string, v *version, id, etag *string) {
	s.T.Helper()
	v.id = cmp.Or(aws.ToString(id), null)
	s.compare("the ETag", aws.ToString(etag), v.etag)
	s.compare("the version has a new ID", v.id != null && !slices.Contains(s.issued[key], v.id), s.model.versioningOf(key) == enabled)
	s.issued[key] = append(s.issued[key], v.id)
	if !isFolder(key) {
		first, _ := s.newVersionPager(query{prefix: key, limit: 1})()
		s.compare("the number of entries", len(first), 1)
		v.created = first[0].date
		const kernelLag = 100 * time.Millisecond // of the times of files
		isCurrent := !v.created.Before(s.began.Add(-kernelLag).Truncate(time.Second)) && !v.created.After(s.model.now())
		s.compare(fmt.Sprint("the date ", v.created, " is that of the request"), isCurrent, true)
	}
	s.model.add(key, v)
}

// putLongNames uploads a file and a folder with one name, in both orders, and on both sides of the limit.
func (s *sequence) putLongNames() {
	for _, length := range []int{maxSharedName, maxSharedName + 1} {
		first, second := strings.Repeat("m", length), strings.Repeat("n", length)
		for _, name := range []string{first, first + "/b", second + "/b", second} {
			s.putKey(s.folder + name)
		}
	}
}

func (s *sequence) put() { s.putKey(s.pickKey()) }

func (s *sequence) putKey(key string) {
	v, c := s.newVersion(key), s.pickWriteConditions(key)
	v.setContent(servertest.Random(s.random.Uint64(), pick(s, 0, 10, 100, 100, 20_000)))
	if isFolder(key) {
		v.setContent("")
	}
	s.record("put", key, c, v.retention, v.hold())
	out, err := s.PutObject(s.ctx, &s3.PutObjectInput{
		Bucket: s.Bucket, Key: &key, Body: strings.NewReader(v.content()), IfMatch: c.match, IfNoneMatch: c.noneMatch,
		Metadata: v.metadata(), ContentType: &v.kind, Tagging: optional(v.tags),
		ObjectLockMode: types.ObjectLockMode(v.mode), ObjectLockRetainUntilDate: optional(v.until), ObjectLockLegalHoldStatus: v.hold(),
	})
	if s.expect(err, s.model.checkWrite(key, c)) {
		s.accept(key, v, out.VersionId, out.ETag)
	}
}

// source is the source of a copy.
type source struct {
	*version
	name       string
	conditions conditions
	outcome    outcome
}

func (s *sequence) pickSource(key, id string) source {
	from := source{name: *s.Bucket + "/" + strings.ReplaceAll(url.QueryEscape(key), "+", "%20")}
	if id != "" {
		from.name += "?versionId=" + id
	}
	from.version, from.outcome = s.model.find(key, id)
	from.conditions = s.pickReadConditions(key, from.version)
	if from.outcome == notAllowed {
		from.outcome = invalidRequest
	} else if from.outcome == success && from.checkRead(from.conditions) != success {
		from.outcome = failedCondition
	}
	return from
}

func (s *sequence) copyObject() {
	key := s.pickFileKey()
	s.copyBetween(pick(s, key, s.pickFileKey(), s.pickFileKey()), key)
}

func (s *sequence) copyBetween(sourceKey, key string) {
	id := s.pickReadID(sourceKey)
	from, v := s.pickSource(sourceKey, id), s.newVersion(key)
	metadata, tags := pick(s, "COPY", "REPLACE", "REPLACE"), pick(s, "COPY", "REPLACE")
	want := cmp.Or(from.outcome, s.model.checkPath(key))
	if want == success && key == sourceKey && id == "" && metadata == "COPY" {
		want = invalidRequest
	}
	c := from.conditions
	s.record("copy", from.name, key, metadata, tags, c, v.retention, v.hold())
	out, err := s.CopyObject(s.ctx, &s3.CopyObjectInput{
		Bucket: s.Bucket, Key: &key, CopySource: &from.name, MetadataDirective: types.MetadataDirective(metadata), TaggingDirective: types.TaggingDirective(tags),
		CopySourceIfMatch: c.match, CopySourceIfNoneMatch: c.noneMatch, CopySourceIfModifiedSince: c.modifiedSince, CopySourceIfUnmodifiedSince: c.unmodifiedSince,
		Metadata: v.metadata(), ContentType: &v.kind, Tagging: optional(v.tags),
		ObjectLockMode: types.ObjectLockMode(v.mode), ObjectLockRetainUntilDate: optional(v.until), ObjectLockLegalHoldStatus: v.hold(),
	})
	if !s.expect(err, want) {
		return
	}
	v.setContent(from.content())
	if s.run.isShared() && key == sourceKey && v.etag != from.etag {
		s.model.permit(selfCopyKeepsETag)
		v.etag = from.etag
	}
	if metadata == "COPY" {
		v.note, v.kind = from.note, from.kind
	}
	if tags == "COPY" {
		v.tags = from.tags
	}
	s.accept(key, v, out.VersionId, out.CopyObjectResult.ETag)
	s.compare("the date of the copy", out.CopyObjectResult.LastModified.Unix(), v.created.Unix())
}

func (s *sequence) tag() {
	key := s.pickKey()
	id, value := s.pickReadID(key), fmt.Sprint(s.random.IntN(100))
	v, want := s.model.find(key, id)
	if v != nil && v.isMarker {
		want = notAllowed
	}
	s.record("tag", key, id)
	tagging := &types.Tagging{TagSet: []types.Tag{{Key: new("k"), Value: &value}}}
	_, err := s.PutObjectTagging(s.ctx, &s3.PutObjectTaggingInput{Bucket: s.Bucket, Key: &key, VersionId: optional(id), Tagging: tagging})
	if s.expect(err, want) {
		v.tags = "k=" + value
	}
}

func (s *sequence) remove() {
	key := s.pickKey()
	current, _ := s.model.find(key, "")
	match := pick(s, "", "", "*", s.pickETag(current))
	s.record("delete", key, match)
	addsMarker, want := s.model.remove(key, optional(match))
	out, err := s.DeleteObject(s.ctx, &s3.DeleteObjectInput{Bucket: s.Bucket, Key: &key, IfMatch: optional(match)})
	if s.expect(err, want) {
		s.compare("the deletion adds a marker", aws.ToBool(out.DeleteMarker), addsMarker)
	}
	if addsMarker {
		s.accept(key, &version{isMarker: true}, out.VersionId, nil)
	}
}

func (s *sequence) removeVersion() {
	key := s.pickKey()
	id, bypasses := s.pickID(key), s.model.hasLock && s.oneIn(2)
	v, _ := s.model.find(key, id)
	s.record("delete version", key, id, bypasses)
	out, err := s.DeleteObject(s.ctx, &s3.DeleteObjectInput{Bucket: s.Bucket, Key: &key, VersionId: &id, BypassGovernanceRetention: &bypasses})
	if s.expect(err, s.model.removeVersion(key, id, bypasses)) {
		s.compare("the version was a marker", aws.ToBool(out.DeleteMarker), v != nil && v.isMarker)
	}
}

// removeSeveral deletes a version of one key, and another key.
func (s *sequence) removeSeveral() {
	order := s.random.Perm(len(names))
	first, second := s.folder+names[order[0]], s.folder+names[order[1]]
	id, bypasses := s.pickID(first), s.model.hasLock && s.oneIn(2)
	s.record("delete several", first, id, second, bypasses)
	objects := []types.ObjectIdentifier{{Key: &first, VersionId: &id}, {Key: &second}}
	out, err := s.DeleteObjects(s.ctx, &s3.DeleteObjectsInput{Bucket: s.Bucket, Delete: &types.Delete{Objects: objects}, BypassGovernanceRetention: &bypasses})
	s.expect(err, success)
	var got, want []string
	for _, e := range out.Errors {
		got = append(got, *e.Key+" "+*e.Code)
	}
	if s.model.removeVersion(first, id, bypasses) == locked {
		want = append(want, first+" AccessDenied")
	}
	s.compare("the errors", got, want)
	s.compare("the number of deletions", len(out.Deleted), len(objects)-len(want))
	if addsMarker, _ := s.model.remove(second, nil); addsMarker {
		s.accept(second, &version{isMarker: true}, out.Deleted[len(out.Deleted)-1].DeleteMarkerVersionId, nil)
	}
}
