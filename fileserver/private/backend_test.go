package private

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/doorward/doorward/fileserver/internal/call"
	"github.com/doorward/doorward/internal/tier"
)

func TestCopies(t *testing.T) {
	forEachStore(t, func(t *testing.T, dirs layout) {
		s := startWithBucket(t, dirs)
		s.put("a", "hello", "k=v")
		must(t, s.copy("b", "a"))
		s.want("b", "", "hello [k=v] map[note:k=v]")
		must(t, s.putMultipart("c", "", "a", ""))
		s.want("c", "", "hello [] map[]")
	})
}

func TestUploadReplacesTagsAndMetadata(t *testing.T) {
	forEachStore(t, func(t *testing.T, dirs layout) {
		s := startWithBucket(t, dirs)
		s.put("source", "new", "")
		for key, replace := range map[string]func(key string){
			"put":       func(key string) { s.put(key, "new", "") },
			"copy":      func(key string) { must(t, s.copy(key, "source")) },
			"multipart": func(key string) { must(t, s.putMultipart(key, "new", "", "")) },
		} {
			s.put(key, "old", "public=yes")
			replace(key)
			s.want(key, "", "new [] map[]")
		}
	})
}

func TestVersionsKeepTheirOwnAttributes(t *testing.T) {
	forEachStore(t, func(t *testing.T, dirs layout) {
		s := startWithBucket(t, dirs)
		s.put("a", "zero", "")
		s.setVersioning(types.BucketVersioningStatusEnabled)
		one := s.put("a", "one", "n=1")
		marker := s.remove("a", "")
		two := s.put("a", "two", "")
		s.want("a", "", "two [] map[]")
		must(t, s.putMultipart("a", "three", "", "n=3"))
		s.stop()

		s = startServer(t, dirs)
		s.want("a", "", "three [n=3] map[note:n=3]")
		s.want("a", two, "two [] map[]")
		versions, _ := s.versions("a")
		s.remove("a", versions[0])
		s.want("a", "", "two [] map[]")
		s.remove("a", two)
		s.want("a", "", "NoSuchKey")
		_, err := s.DeleteObjects(s.ctx, &s3.DeleteObjectsInput{Bucket: s.bucket, Delete: &types.Delete{Objects: []types.ObjectIdentifier{{Key: aws.String("a"), VersionId: &marker}}}})
		must(t, err)
		s.want("a", "", "one [n=1] map[note:n=1]")
		s.remove("a", one)
		s.want("a", "", "zero [] map[]")
	})
}

func TestDeletedContentCannotBeCopiedWithoutItsVersion(t *testing.T) {
	forEachStore(t, func(t *testing.T, dirs layout) {
		s := startWithBucket(t, dirs)
		s.setVersioning(types.BucketVersioningStatusEnabled)
		version := s.put("a", "secret", "")
		oldMarker, marker := s.remove("a", ""), s.remove("a", "")
		for source, want := range map[string]string{
			"a":                        "NoSuchKey",
			"a?versionId=" + marker:    "InvalidRequest",
			"a?versionId=" + oldMarker: "InvalidRequest",
			"a?versionId=" + version:   "",
		} {
			if whole, part := errorCode(s.copy("b", source)), errorCode(s.putMultipart("b", "", source, "")); whole != want || part != want {
				t.Errorf("%s: CopyObject %q, UploadPartCopy %q, want %q", source, whole, part, want)
			}
		}
		must(t, s.copy("a", "a?versionId="+version))
		s.want("a", "", "secret [] map[]")
	})
}

func TestSuspendedVersioningLosesNoVersion(t *testing.T) {
	forEachStore(t, func(t *testing.T, dirs layout) {
		s := startWithBucket(t, dirs)
		s.setVersioning(types.BucketVersioningStatusEnabled)
		version := s.put("a", "one", "")
		s.setVersioning(types.BucketVersioningStatusSuspended)
		must(t, s.putMultipart("a", "two", "", ""))
		s.want("a", "", "two [] map[]")
		s.remove("a", "")
		s.want("a", version, "one [] map[]")
		if versions, markers := s.versions("a"); len(versions) != 1 || !slices.Equal(markers, []string{call.NullVersion}) {
			t.Errorf("versions %v and delete markers %v, want %s and null", versions, markers, version)
		}
	})
}

func TestKeysDoNotCollideWithAttributes(t *testing.T) {
	forEachStore(t, func(t *testing.T, dirs layout) {
		s := startWithBucket(t, dirs)
		keys := []string{"meta/versioning", "meta/acl", fileRecord, directoryRecord + "/x", "@" + directoryRecord, "a/" + directoryRecord, "z"}
		s.put("a/", "", "k=dir")
		for i, key := range keys {
			s.put(key, key, fmt.Sprint("k=", i))
		}
		s.setVersioning(types.BucketVersioningStatusEnabled)
		for i, key := range keys {
			s.want(key, "", fmt.Sprintf("%s [k=%d] map[note:k=%[2]d]", key, i))
		}
		s.want("a/", "", " [k=dir] map[note:k=dir]")
	})
}

func TestConditionalWritesTreatADeletedKeyAsMissing(t *testing.T) {
	forEachStore(t, func(t *testing.T, dirs layout) {
		s := startWithBucket(t, dirs)
		s.setVersioning(types.BucketVersioningStatusEnabled)
		put := func(ifMatch, ifNoneMatch *string) (*s3.PutObjectOutput, error) {
			return s.PutObject(s.ctx, &s3.PutObjectInput{Bucket: s.bucket, Key: aws.String("lock"), Body: strings.NewReader("x"), IfMatch: ifMatch, IfNoneMatch: ifNoneMatch})
		}
		for range 2 {
			out, err := put(nil, aws.String("*"))
			must(t, err)
			if _, err := put(nil, aws.String("*")); errorCode(err) != "PreconditionFailed" {
				t.Errorf("If-None-Match on an object: %v", err)
			}
			s.remove("lock", "")
			if _, err := put(out.ETag, nil); errorCode(err) != "NoSuchKey" {
				t.Errorf("If-Match on a delete marker: %v", err)
			}
		}
	})
}

func TestFolderObjects(t *testing.T) {
	forEachStore(t, func(t *testing.T, dirs layout) {
		s := startWithBucket(t, dirs)
		s.put("f/", "", "k=v")
		must(t, s.copy("g/", "f/"))
		s.want("g/", "", " [k=v] map[note:k=v]")
		s.put("f/", "", "")
		s.want("f/", "", " [] map[]")
		must(t, s.copy("g/", "f/"))
		s.want("g/", "", " [] map[]")
		must(t, s.copy("file", "f/"))
		if object, _, err := s.simple.Read("file", nil); err != nil || aws.ToString(object.ContentType) == "application/x-directory" {
			t.Errorf("the copy of a folder is %v, %v", object, err)
		}
	})
}

func TestReservedKeysAreRejected(t *testing.T) {
	s := startWithBucket(t, newLayout(t, withoutXattrs))
	s.put(".sgwtmp2", "allowed", "")
	key := ".sgwtmp/x"
	_, put := s.PutObject(s.ctx, &s3.PutObjectInput{Bucket: s.bucket, Key: &key})
	_, get := s.GetObject(s.ctx, &s3.GetObjectInput{Bucket: s.bucket, Key: &key})
	_, remove := s.DeleteObject(s.ctx, &s3.DeleteObjectInput{Bucket: s.bucket, Key: &key})
	for i, err := range []error{put, get, remove, s.copy(key, ".sgwtmp2"), s.copy("a", key), s.putMultipart(key, "x", "", ""), s.putMultipart("a", "", key, "")} {
		if errorCode(err) != "InvalidArgument" {
			t.Errorf("request %d: %v", i, err)
		}
	}
}

// longTags has ten tags that need 2.5 KiB.
var longTags = func() string {
	var tags []string
	for i := range 10 {
		tags = append(tags, fmt.Sprintf("k%d=%s", i, strings.Repeat("v", 250)))
	}
	return strings.Join(tags, "&")
}()

// Together these tags and metadata exceed the extended attributes of one file on ext4.
func TestLargeTagsAndMetadata(t *testing.T) {
	forEachStore(t, func(t *testing.T, dirs layout) {
		s := startWithBucket(t, dirs)
		s.setVersioning(types.BucketVersioningStatusEnabled)
		note := strings.Repeat("v", 2000)
		out, err := s.PutObject(s.ctx, &s3.PutObjectInput{Bucket: s.bucket, Key: aws.String("a"), Body: strings.NewReader("a"), Tagging: &longTags, Metadata: map[string]string{"note": note}})
		must(t, err)
		s.put("a", "b", "")
		s.want("a", *out.VersionId, fmt.Sprintf("a [%s] map[note:%s]", longTags, note))
	})
}

// TestStoresAgree runs the same random requests against both stores, and compares every version
// of the changed key after each request.
func TestStoresAgree(t *testing.T) {
	tier.CI(t)
	for seed := range uint64(3) {
		var transcripts [2][]string
		for i, store := range []string{withXattrs, withoutXattrs} {
			s := startWithBucket(t, newLayout(t, store))
			transcripts[i] = s.runRandomRequests(rand.New(rand.NewPCG(seed, 0)))
			s.stop()
		}
		for i, want := range transcripts[0] {
			if got := transcripts[1][i]; got != want {
				t.Fatalf("seed %d, after\n%s\nattribute files:     %s\nextended attributes: %s", seed, strings.Join(transcripts[0][:i], "\n"), got, want)
			}
		}
	}
}

func (s *server) runRandomRequests(random *rand.Rand) (transcript []string) {
	keys := []string{"a", "meta/etag", "@file"}
	for step := range 80 {
		switch step {
		case 15:
			s.setVersioning(types.BucketVersioningStatusEnabled)
		case 60:
			s.setVersioning(types.BucketVersioningStatusSuspended)
		}
		key, content, tags := keys[random.IntN(len(keys))], fmt.Sprint(step), ""
		if random.IntN(2) == 0 {
			tags = "step=" + content
		}
		var err error
		operation := []string{"put", "multipart", "copy", "delete", "delete version", "delete version"}[random.IntN(6)]
		switch operation {
		case "put":
			s.put(key, content, tags)
		case "multipart":
			err = s.putMultipart(key, content, "", tags)
		case "copy":
			err = s.copy(key, keys[random.IntN(len(keys))])
		case "delete":
			s.remove(key, "")
		case "delete version":
			if ids := s.sortedVersions(key); len(ids) > 0 {
				s.remove(key, ids[max(0, len(ids)-1-random.IntN(2))])
			}
		}
		line := fmt.Sprintf("%s %s: %q, then %s", operation, key, errorCode(err), s.describe(key, ""))
		for _, id := range s.sortedVersions(key) {
			line += "; " + s.describe(key, id)
		}
		transcript = append(transcript, line)
	}
	return transcript
}

func (s *server) sortedVersions(key string) []string {
	versions, markers := s.versions(key)
	return slices.Sorted(slices.Values(append(versions, markers...)))
}

func TestADeletionNamesOnlyItsOwnVersion(t *testing.T) {
	s := startWithBucket(t, newLayout(t, withoutXattrs))
	s.put("a", "kept", "")
	_, err := s.DeleteObject(s.ctx, &s3.DeleteObjectInput{Bucket: s.bucket, Key: new("a"), VersionId: new("01ARZ3NDEKTSV4RRFFQ69G5FAV")})
	must(t, err)
	s.want("a", call.NullVersion, "kept [] map[]")
}

func TestLocksArriveWithTheirObject(t *testing.T) {
	forEachStore(t, func(t *testing.T, dirs layout) {
		s := startServer(t, dirs)
		_, err := s.CreateBucket(s.ctx, &s3.CreateBucketInput{Bucket: s.bucket, ObjectLockEnabledForBucket: new(true)})
		must(t, err)
		const hold = types.ObjectLockLegalHoldStatusOn
		_, err = s.PutObject(s.ctx, &s3.PutObjectInput{Bucket: s.bucket, Key: new("put"), Body: strings.NewReader("x"), ObjectLockLegalHoldStatus: hold})
		must(t, err)
		_, err = s.CopyObject(s.ctx, &s3.CopyObjectInput{Bucket: s.bucket, Key: new("copy"), CopySource: new("bucket/put"), ObjectLockLegalHoldStatus: hold})
		must(t, err)
		started, err := s.CreateMultipartUpload(s.ctx, &s3.CreateMultipartUploadInput{Bucket: s.bucket, Key: new("parts"), ObjectLockLegalHoldStatus: hold})
		must(t, err)
		must(t, s.simple.Resume("parts", *started.UploadId).SendAll("x").Complete(1))
		for _, key := range []string{"put", "copy", "parts"} {
			versions, _ := s.versions(key)
			for range 2 { // as the current version, and behind a delete marker
				_, err := s.DeleteObject(s.ctx, &s3.DeleteObjectInput{Bucket: s.bucket, Key: &key, VersionId: &versions[0]})
				s.simple.WantCode(err, "AccessDenied")
				s.remove(key, "")
			}
			s.want(key, versions[0], "x [] map[]")
		}
	})
}

func TestANullVersionCanBeHeldAndReleased(t *testing.T) {
	s := startWithBucket(t, newLayout(t, withoutXattrs))
	s.put("a", "x", "")
	s.setVersioning(types.BucketVersioningStatusEnabled)
	_, err := s.PutObjectLockConfiguration(s.ctx, &s3.PutObjectLockConfigurationInput{Bucket: s.bucket,
		ObjectLockConfiguration: &types.ObjectLockConfiguration{ObjectLockEnabled: types.ObjectLockEnabledEnabled}})
	must(t, err)
	for _, row := range [][2]string{{"ON", "AccessDenied"}, {"OFF", ""}} {
		_, err = s.PutObjectLegalHold(s.ctx, &s3.PutObjectLegalHoldInput{Bucket: s.bucket, Key: new("a"), VersionId: new(call.NullVersion),
			LegalHold: &types.ObjectLockLegalHold{Status: types.ObjectLockLegalHoldStatus(row[0])}})
		must(t, err)
		_, err = s.DeleteObject(s.ctx, &s3.DeleteObjectInput{Bucket: s.bucket, Key: new("a"), VersionId: new(call.NullVersion)})
		s.simple.WantCode(err, row[1])
	}
	s.want("a", "", "NoSuchKey")
}
