package builtin

import (
	"context"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/doorward/doorward/e2e/stage"
	"github.com/doorward/doorward/internal/wait"
)

const publicByTag = `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":"*","Action":"s3:GetObject",
	"Resource":"arn:aws:s3:::notes/*","Condition":{"StringEquals":{"s3:ExistingObjectTag/public":"yes"}}}]}`

// TestRoundTrip uploads, replaces, moves, deletes and restores objects, and reads them after a restart.
func TestRoundTrip(t *testing.T) {
	must := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	program, err := filepath.Abs("../../bin/doorward")
	must(nil, err)
	dir, err := os.MkdirTemp("", "dev") // short, for the sockets in it
	must(nil, err)
	defer os.RemoveAll(dir)
	config := stage.Config{Doorward: program, Dir: dir}
	dev, err := stage.StartBuiltIn(context.Background(), config, "--sample")
	if err != nil {
		t.Fatalf("%v (make test builds the programs)", err)
	}
	defer dev.Close()
	root := credentials.NewStaticCredentialsProvider(dev.AccessKey, dev.SecretKey, "")
	connect := func(url string) *s3.Client {
		return s3.New(s3.Options{BaseEndpoint: &url, UsePathStyle: true, Region: "us-east-1", Credentials: root, RetryMaxAttempts: 1})
	}
	ctx, client, bucket := t.Context(), connect(dev.S3), aws.String("notes")
	put := func(key, content string, tags *string) (version string) {
		t.Helper()
		out, err := client.PutObject(ctx, &s3.PutObjectInput{Bucket: bucket, Key: &key, Body: strings.NewReader(content), Tagging: tags})
		must(nil, err)
		return aws.ToString(out.VersionId)
	}
	want := func(key, content string) {
		t.Helper()
		object, err := client.GetObject(ctx, &s3.GetObjectInput{Bucket: bucket, Key: &key})
		must(nil, err)
		defer object.Body.Close()
		if got, err := io.ReadAll(object.Body); err != nil || string(got) != content {
			t.Errorf("%s: %q, %v, want %q", key, got, err, content)
		}
	}
	anonymousStatus := func(key string) int {
		response, err := http.Get(dev.S3 + "/notes/" + key)
		must(nil, err)
		response.Body.Close()
		return response.StatusCode
	}

	must(client.HeadObject(ctx, &s3.HeadObjectInput{Bucket: aws.String("photos"), Key: aws.String("mountains.jpg")}))
	must(client.CreateBucket(ctx, &s3.CreateBucketInput{Bucket: bucket}))
	elsewhere := &types.CreateBucketConfiguration{LocationConstraint: types.BucketLocationConstraintEuCentral1}
	must(client.CreateBucket(ctx, &s3.CreateBucketInput{Bucket: aws.String("frankfurt"), CreateBucketConfiguration: elsewhere},
		func(o *s3.Options) { o.Region = "eu-central-1" }))
	must(client.PutBucketPolicy(ctx, &s3.PutBucketPolicyInput{Bucket: bucket, Policy: aws.String(publicByTag)}))
	put("a", "open", aws.String("public=yes"))
	wait.Until(t, "the tagged object is public", func() bool { return anonymousStatus("a") == http.StatusOK })
	put("a", "confidential", nil)
	if status := anonymousStatus("a"); status != http.StatusForbidden {
		t.Errorf("anonymous read of an untagged object that replaced a public one: %d", status)
	}

	must(client.CopyObject(ctx, &s3.CopyObjectInput{Bucket: bucket, Key: aws.String("meta/versioning"), CopySource: aws.String("notes/a")}))
	must(client.DeleteObject(ctx, &s3.DeleteObjectInput{Bucket: bucket, Key: aws.String("a")}))

	must(client.PutBucketVersioning(ctx, &s3.PutBucketVersioningInput{Bucket: bucket,
		VersioningConfiguration: &types.VersioningConfiguration{Status: types.BucketVersioningStatusEnabled}}))
	first := put("b", "one", nil)
	must(client.DeleteObject(ctx, &s3.DeleteObjectInput{Bucket: bucket, Key: aws.String("b")}))
	put("b", "two", nil)
	want("b", "two")
	must(client.CopyObject(ctx, &s3.CopyObjectInput{Bucket: bucket, Key: aws.String("b"), CopySource: aws.String("notes/b?versionId=" + first)}))

	must(nil, dev.Close())
	restarted, err := stage.StartBuiltIn(context.Background(), config, "--sample")
	must(nil, err)
	defer restarted.Close()
	client = connect(restarted.S3)
	want("meta/versioning", "confidential")
	want("b", "one")
}
