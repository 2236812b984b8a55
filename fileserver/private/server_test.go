package private

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/fileserver"
	"github.com/doorward/doorward/fileserver/durable"
	"github.com/doorward/doorward/fileserver/internal/call"
	"github.com/doorward/doorward/fileserver/internal/listing"
	"github.com/doorward/doorward/fileserver/internal/servertest"
	"github.com/doorward/doorward/internal/tier"
)

// The two ways to store attributes.
const (
	withXattrs    = "extended attributes"
	withoutXattrs = "attribute files"
)

// newLayout returns an empty data directory that will use the given store.
func newLayout(t *testing.T, store string) layout {
	t.Helper()
	dir := t.TempDir()
	dirs := layout{objects: filepath.Join(dir, "s3"), metadata: filepath.Join(dir, "backend")}
	if store == withoutXattrs {
		must(t, os.MkdirAll(dirs.attributeFiles(), 0o700))
	} else if err := unix.Setxattr(dir, xattrPrefix+"probe", []byte("1"), 0); err != nil {
		t.Skipf("TMPDIR has no extended attributes: %v", err)
	}
	return dirs
}

// forEachStore runs test with each store. The runs are sequential, because each changes the
// working directory.
func forEachStore(t *testing.T, test func(*testing.T, layout)) {
	for _, store := range []string{withXattrs, withoutXattrs} {
		t.Run(store, func(t *testing.T) {
			if store == withoutXattrs {
				tier.CI(t)
			}
			dirs := newLayout(t, store)
			test(t, dirs)
			if usedFiles := exists(dirs.attributeFiles()); usedFiles != (store == withoutXattrs) {
				t.Errorf("attribute files are in use: %v", usedFiles)
			}
		})
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// server is a running S3 server with a client for one bucket.
type server struct {
	*s3.Client
	simple *servertest.Client
	t      *testing.T
	ctx    context.Context
	bucket *string
	stop   func()
	files  *Backend
	clock  *servertest.Clock // nil if the server has the real time
}

// openIn also changes to the directory of the objects, so that a test can name their files as a shell would.
func openIn(t *testing.T, dirs layout, disk durable.Syncer, log io.Writer) *Backend {
	t.Helper()
	files, err := Open(Config{Objects: dirs.objects, Metadata: dirs.metadata, Disk: disk, Log: servertest.NewLogger(log)})
	must(t, err)
	t.Chdir(dirs.objects)
	return files
}

// inBucket returns the location of a key in the bucket of the latest server.
func inBucket(key string) location {
	return location{bucket: os.Getenv("PWD") + "/bucket", key: key}
}

func requestFor(key string) *call.Request { return &call.Request{Bucket: "bucket", Key: key} }

// listDirectly lists on the calling thread. With afterVersion, it lists versions.
func (b *Backend) listDirectly(q listing.Query, afterVersion ...string) (page listing.Page, _ error) {
	q.Limit = 10
	p, err := listing.Read(q, func(p *listing.Page) error {
		if afterVersion != nil {
			return b.ListVersions(requestFor(""), p, afterVersion[0])
		}
		return b.ListObjects(requestFor(""), p)
	})
	if err != nil {
		return page, err
	}
	return *p, nil
}

func startServer(t *testing.T, dirs layout) *server {
	t.Helper()
	return serve(t, openIn(t, dirs, durable.Off, t.Output()))
}

func serve(t *testing.T, files *Backend) *server {
	t.Helper()
	return serveAs(t, files, files)
}

func serveAs(t *testing.T, files *Backend, served fileserver.Backend) *server {
	t.Helper()
	client, stop := servertest.Serve(t, served, servertest.NewConfig(servertest.NewSocket(t)))
	return &server{Client: client.Client, simple: client, t: t, ctx: t.Context(), bucket: client.Bucket, stop: stop, files: files}
}

// startWithClock starts a server whose time passes only when the test advances it.
func startWithClock(t *testing.T, dirs layout) *server {
	t.Helper()
	files, clock := openIn(t, dirs, durable.Off, t.Output()), new(servertest.Clock)
	clock.Set(time.Now())
	files.now = clock.Now
	s := serveWithoutJobs(t, files)
	s.clock = clock
	return s
}

// startWithBucket starts a server and creates its bucket.
func startWithBucket(t *testing.T, dirs layout) *server {
	s := startServer(t, dirs)
	_, err := s.CreateBucket(s.ctx, &s3.CreateBucketInput{Bucket: s.bucket})
	must(t, err)
	return s
}

var errorCode = servertest.Code

// optional returns nil for "".
func optional(s string) *string {
	if s == "" {
		return nil
	}
	return &s
}

func (s *server) setVersioning(status types.BucketVersioningStatus) {
	s.t.Helper()
	_, err := s.PutBucketVersioning(s.ctx, &s3.PutBucketVersioningInput{Bucket: s.bucket, VersioningConfiguration: &types.VersioningConfiguration{Status: status}})
	must(s.t, err)
}

// metadataFor gives tagged uploads user metadata too, so that both are tested together.
func metadataFor(tags string) map[string]string {
	if tags == "" {
		return nil
	}
	return map[string]string{"note": tags}
}

// put uploads an object and returns its version ID.
func (s *server) put(key, content, tags string) string {
	s.t.Helper()
	out, err := s.PutObject(s.ctx, &s3.PutObjectInput{Bucket: s.bucket, Key: &key, Body: strings.NewReader(content), Tagging: optional(tags), Metadata: metadataFor(tags)})
	must(s.t, err)
	return aws.ToString(out.VersionId)
}

// putMultipart uploads an object in one part, which has content or is a copy of source.
func (s *server) putMultipart(key, content, source, tags string) error {
	upload, err := s.CreateMultipartUpload(s.ctx, &s3.CreateMultipartUploadInput{Bucket: s.bucket, Key: &key, Tagging: optional(tags), Metadata: metadataFor(tags)})
	if err != nil {
		return err
	}
	part := types.CompletedPart{PartNumber: aws.Int32(1)}
	if source == "" {
		out, err := s.UploadPart(s.ctx, &s3.UploadPartInput{Bucket: s.bucket, Key: &key, UploadId: upload.UploadId, PartNumber: part.PartNumber, Body: strings.NewReader(content)})
		if err != nil {
			return err
		}
		part.ETag = out.ETag
	} else {
		out, err := s.UploadPartCopy(s.ctx, &s3.UploadPartCopyInput{Bucket: s.bucket, Key: &key, UploadId: upload.UploadId, PartNumber: part.PartNumber, CopySource: aws.String(*s.bucket + "/" + source)})
		if err != nil {
			return err
		}
		part.ETag = out.CopyPartResult.ETag
	}
	_, err = s.CompleteMultipartUpload(s.ctx, &s3.CompleteMultipartUploadInput{Bucket: s.bucket, Key: &key, UploadId: upload.UploadId, MultipartUpload: &types.CompletedMultipartUpload{Parts: []types.CompletedPart{part}}})
	return err
}

func (s *server) copy(key, source string) error {
	_, err := s.CopyObject(s.ctx, &s3.CopyObjectInput{Bucket: s.bucket, Key: &key, CopySource: aws.String(*s.bucket + "/" + source)})
	return err
}

// remove deletes an object or a version, and returns the version ID of the response.
func (s *server) remove(key, version string) string {
	s.t.Helper()
	out, err := s.DeleteObject(s.ctx, &s3.DeleteObjectInput{Bucket: s.bucket, Key: &key, VersionId: optional(version)})
	must(s.t, err)
	return aws.ToString(out.VersionId)
}

// describe returns the content, tags and user metadata of an object or version, or an error code.
func (s *server) describe(key, version string) string {
	object, err := s.GetObject(s.ctx, &s3.GetObjectInput{Bucket: s.bucket, Key: &key, VersionId: optional(version)})
	if err != nil {
		return errorCode(err)
	}
	defer object.Body.Close()
	content, err := io.ReadAll(object.Body) // verifies the stored checksum
	if err != nil {
		return err.Error()
	}
	tagging, err := s.GetObjectTagging(s.ctx, &s3.GetObjectTaggingInput{Bucket: s.bucket, Key: &key, VersionId: optional(version)})
	if err != nil {
		return "tags: " + errorCode(err)
	}
	tags := url.Values{}
	for _, tag := range tagging.TagSet {
		tags.Set(*tag.Key, *tag.Value)
	}
	return fmt.Sprintf("%s [%s] %v", content, tags.Encode(), object.Metadata)
}

func (s *server) want(key, version, description string) {
	s.t.Helper()
	if got := s.describe(key, version); got != description {
		s.t.Errorf("%s, version %q: %s, want %s", key, version, got, description)
	}
}

// versions returns the IDs of the versions and of the delete markers of a key.
func (s *server) versions(key string) (versions, markers []string) {
	s.t.Helper()
	list, err := s.ListObjectVersions(s.ctx, &s3.ListObjectVersionsInput{Bucket: s.bucket})
	must(s.t, err)
	for _, version := range list.Versions {
		if *version.Key == key {
			versions = append(versions, *version.VersionId)
		}
	}
	for _, marker := range list.DeleteMarkers {
		if *marker.Key == key {
			markers = append(markers, *marker.VersionId)
		}
	}
	return versions, markers
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return !errors.Is(err, fs.ErrNotExist)
}
