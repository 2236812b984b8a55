package builtin

import (
	"io"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/internal/wait"
)

// TestUndelete runs the commands of docs/object-backups.md.
func TestUndelete(t *testing.T) {
	tier.CI(t)
	admin, ctx, bucket := startTrial(t), t.Context(), new("records")
	client := admin.newS3Client()
	must := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	setVersioning := func(status types.BucketVersioningStatus) {
		must(client.PutBucketVersioning(ctx, &s3.PutBucketVersioningInput{Bucket: bucket, VersioningConfiguration: &types.VersioningConfiguration{Status: status}}))
	}
	lose := func(key, content string) {
		must(client.PutObject(ctx, &s3.PutObjectInput{Bucket: bucket, Key: &key, Body: strings.NewReader(content)}))
		must(client.DeleteObject(ctx, &s3.DeleteObjectInput{Bucket: bucket, Key: &key}))
	}
	want := func(key, content string) {
		t.Helper()
		got := []byte("deleted")
		if object, err := client.GetObject(ctx, &s3.GetObjectInput{Bucket: bucket, Key: &key}); err == nil {
			got, _ = io.ReadAll(object.Body)
			object.Body.Close()
		}
		if string(got) != content {
			t.Errorf("%s is %q, want %q", key, got, content)
		}
	}
	const odd, command = "2026/a b+c%41?ä#", "bucket undelete s3://records/2026/ --since 2h --output json"
	admin.run(t, "bucket create records")
	setVersioning(types.BucketVersioningStatusEnabled)
	lose(odd, "first")
	lose(odd, "second")
	lose("2025/other", "other")
	admin.run(t, "bucket limit records --storage 17")

	ann := admin.addUser(t, "ann", "--bucket records --access read,write,delete,versions")
	ann.fail(t, command+" --dry-run", `"restored": 0`, "1 object cannot be restored", "s3:DeleteObjectVersion")
	ann.fail(t, command, "1 object cannot be restored", "s3:DeleteObjectVersion")
	admin.fail(t, "bucket undelete s3://records/2026/", "--since is required")
	admin.fail(t, "bucket undelete s3://records/2026/ --since 2099-01-01", "is in the future")
	admin.run(t, "bucket undelete s3://records/2026/ --output json --since "+time.Now().Format(time.RFC3339Nano), `"deleted_earlier": 1`)
	if out := admin.run(t, command+" --dry-run", `"restored": 1`); strings.Contains(out, "Warning") {
		t.Error(out)
	}
	want(odd, "deleted")
	if out := admin.run(t, command, `"restored": 1`); strings.Contains(out, "Warning") {
		t.Error(out)
	}
	want(odd, "second")
	want("2025/other", "deleted")
	admin.run(t, command, `"restored": 0`, "no object with this prefix has a delete marker")

	setVersioning(types.BucketVersioningStatusSuspended)
	must(client.DeleteObject(ctx, &s3.DeleteObjectInput{Bucket: bucket, Key: new(odd)}))
	admin.fail(t, command, `"failed": 1`, "the ID null")

	t.Run("old versions fill the quota", func(t *testing.T) {
		tier.Long(t, tier.Clients) // it waits for a measurement
		wait.Until(t, "status lists the bucket", func() bool {
			return strings.Contains(admin.run(t, "status --output table"), "near or over its quota: 16 bytes (94 %)")
		})
		admin.run(t, "status --output json", `"nearly_full_buckets"`)
		admin.run(t, "bucket show records --output table", "includes any old versions", "list-object-versions")
	})
}
