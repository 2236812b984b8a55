package fileserver_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/gofiber/fiber/v3"
	"github.com/versity/versitygw/backend"

	"github.com/doorward/doorward/fileserver"
	"github.com/doorward/doorward/fileserver/internal/servertest"
)

// recordingBackend retains the strings of each deletion, as a map or a cache would.
type recordingBackend struct {
	backend.BackendUnsupported
	received chan []string
}

func (recordingBackend) CheckRequest(fiber.Ctx) error             { return nil }
func (recordingBackend) ExpireUploads(context.Context, time.Time) {}
func (recordingBackend) ExpireVersions(context.Context)           {}
func (recordingBackend) Space() *fileserver.Space                 { return nil }
func (recordingBackend) Findings() fileserver.Findings            { return nil }

func (recordingBackend) GetBucketAcl(context.Context, *s3.GetBucketAclInput) ([]byte, error) {
	return nil, nil
}

func (recordingBackend) GetObjectLockConfiguration(context.Context, string) ([]byte, error) {
	return []byte("{}"), nil
}

func (b recordingBackend) DeleteObject(_ context.Context, in *s3.DeleteObjectInput) (*s3.DeleteObjectOutput, error) {
	b.received <- []string{*in.Bucket, *in.Key, *in.VersionId, *in.IfMatch}
	return &s3.DeleteObjectOutput{}, nil
}

func TestLaterRequestsChangeNoStringOfARequest(t *testing.T) {
	const count = 10
	files := recordingBackend{received: make(chan []string, count)}
	c, _ := servertest.Serve(t, files, servertest.NewConfig(servertest.NewSocket(t)))
	stringsOf := func(n int) []string {
		return strings.Fields(fmt.Sprintf("bucket%d key%[1]d version%[1]d etag%[1]d", n))
	}
	for n := range count {
		sent := stringsOf(n)
		_, err := c.DeleteObject(t.Context(), &s3.DeleteObjectInput{Bucket: &sent[0], Key: &sent[1], VersionId: &sent[2], IfMatch: &sent[3]})
		servertest.Must(t, err)
	}
	for n := range count {
		if got := <-files.received; !slices.Equal(got, stringsOf(n)) {
			t.Errorf("the strings of request %d have become %q", n, got)
		}
	}
}

// A router that normalizes paths would reach another object than the one that the gateway has authorized.
func TestAKeyReachesTheBackendUnchangedOrIsRejected(t *testing.T) {
	files := recordingBackend{received: make(chan []string, 1)}
	c, _ := servertest.Serve(t, files, servertest.NewConfig(servertest.NewSocket(t)))
	for key, isValid := range map[string]bool{"a%41": true, "a%2fb": true, "%2e%2e/other/a": true, "100%": true, "../other/a": false} {
		_, err := c.DeleteObject(t.Context(), &s3.DeleteObjectInput{Bucket: new("bucket"), Key: &key, VersionId: new("version"), IfMatch: new("etag")})
		if (err == nil) != isValid {
			t.Errorf("%s: got the error %v", key, err)
		}
		if err != nil {
			continue
		}
		if got := <-files.received; got[0] != "bucket" || got[1] != key {
			t.Errorf("bucket/%s has become %s/%s", key, got[0], got[1])
		}
	}
}
