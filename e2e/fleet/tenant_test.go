package fleet

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
)

// tenant is an account that works through a gateway while its store goes through the nights. The gateway is never restarted.
type tenant struct {
	*s3.Client
	gateway string // URL
	buckets int    // how many names it has used
}

// startTenant creates the account physics with the bucket lab.
func (n *nights) startTenant() {
	n.t.Helper()
	created := n.doorward(0, "account", "create", "physics", "--output", "json")
	field := func(name string) string {
		found := regexp.MustCompile(`"` + name + `": "(.+)"`).FindStringSubmatch(created)
		if found == nil {
			n.t.Fatalf("the new account has no %s", name)
		}
		return found[1]
	}
	n.tenant = tenant{gateway: n.S3}
	n.tenant.Client = clientOf(n.tenant.gateway, field("access_key_id"), field("secret_access_key"))
	_, err := n.tenant.CreateBucket(n.t.Context(), &s3.CreateBucketInput{Bucket: aws.String("lab")})
	n.must(err)
}

func (n *nights) upload(c *s3.Client, bucket string) error {
	_, err := c.PutObject(n.t.Context(), &s3.PutObjectInput{Bucket: aws.String(bucket), Key: aws.String("result"), Body: strings.NewReader("42")})
	return err
}

// tenantWorks waits until the tenant can write to its first bucket and to a new one, whose name it returns. The gateway then
// waits for the index of that change.
func (n *nights) tenantWorks() (bucket string) {
	n.t.Helper()
	until(n.t, func() error {
		if err := n.upload(n.tenant.Client, "lab"); err != nil {
			return err
		}
		n.tenant.buckets++
		bucket = fmt.Sprint("experiment-", n.tenant.buckets)
		if _, err := n.tenant.CreateBucket(n.t.Context(), &s3.CreateBucketInput{Bucket: aws.String(bucket)}); err != nil {
			return err
		}
		return n.upload(n.tenant.Client, bucket)
	})
	return bucket
}

// countBilled returns the requests to the tenant's first bucket in a node's usage, and whether the report warns of incomplete usage.
// The bucket's name alone proves no request, because its size also has a row.
func (n *nights) countBilled(node int) (requests int, warns bool) {
	n.t.Helper()
	yesterday := time.Now().UTC().AddDate(0, 0, -1).Format(time.DateOnly) // a day before the retention would always cause the warning
	report := n.doorward(node, "usage", "--from", yesterday, "--bucket", "lab", "--output", "json")
	var rows []struct{ Requests int }
	n.must(json.NewDecoder(strings.NewReader(report)).Decode(&rows))
	for _, row := range rows {
		requests += row.Requests
	}
	return requests, strings.Contains(report, "may be incomplete")
}

// completeChecklist checks what the checklist of a restore is about. Lost is a bucket that the tenant created after the backup,
// and billed is the number of requests before it.
func (n *nights) completeChecklist(node int, lost string, billed int) {
	n.t.Helper()
	n.tenantWorks()
	for who, c := range map[string]*s3.Client{"operator": clientOf(n.tenant.gateway, n.AccessKey, n.SecretKey), "tenant": n.tenant.Client} {
		if got := code(n.upload(c, lost)); got != "AccessDenied" {
			n.t.Errorf("the %s writes to a bucket that has lost its record: %q", who, got)
		}
	}
	n.doorward(node, "bucket", "assign", lost, "physics")
	until(n.t, func() error { return n.upload(n.tenant.Client, lost) })
	if restored, warns := n.countBilled(node); restored < billed || !warns {
		n.t.Errorf("%d of %d requests from before the backup are billed; the report warns of the rest: %v", restored, billed, warns)
	}
	n.finishRecovery(node)
}

// finishRecovery checks that the status and the gateway follow a recovery to its end.
func (n *nights) finishRecovery(node int) {
	n.t.Helper()
	backend, operator := filepath.Join(n.dir, "objects"), clientOf(n.tenant.gateway, n.AccessKey, n.SecretKey)
	finish := func(buckets []string) (string, error) {
		cmd := exec.CommandContext(n.t.Context(), binary(n.t, "doorward"), "cluster", "finish-recovery", "--endpoint", n.API(node))
		cmd.Env = append(os.Environ(), "AWS_ACCESS_KEY_ID="+n.AccessKey, "AWS_SECRET_ACCESS_KEY="+n.SecretKey)
		cmd.Stdin = strings.NewReader(strings.Join(buckets, "\n"))
		out, err := cmd.CombinedOutput()
		return string(out), err
	}
	n.must(os.Mkdir(filepath.Join(backend, "unowned"), 0o700))
	buckets, err := fs.Glob(os.DirFS(backend), "[a-z]*")
	n.must(err)
	if out, err := finish(buckets); err == nil || !strings.Contains(out, "unowned") || code(n.upload(operator, "unowned")) != "AccessDenied" {
		n.t.Errorf("the recovery ends, or a bucket without an owner is open: %s", out)
	}
	until(n.t, func() error {
		status, err := n.Doorward(n.t.Context(), node, "status")
		if err == nil && !(strings.Contains(status, "are closed") && strings.Contains(status, "doorward usage --from")) {
			err = fmt.Errorf("the status lacks the closed buckets or the missing usage:\n%s", status)
		}
		return err
	})
	if !n.fires("DoorwardBucketsClosed") {
		n.t.Error("buckets are closed, and no alert fires")
	}
	n.doorward(node, slices.Concat([]string{"bucket", "assign"}, buckets, []string{"physics"})...)
	n.doorward(node, "bucket", "assign", "pics", "000000000000")
	if out, err := finish(buckets); err != nil {
		n.t.Fatal(out)
	}
	n.must(os.Mkdir(filepath.Join(backend, "afterwards"), 0o700))
	until(n.t, func() error { return n.upload(operator, "afterwards") })
	if got := code(n.upload(operator, "unowned")); got != "AccessDenied" {
		n.t.Errorf("the operator writes to a bucket that was assigned to the tenant: %q", got)
	}
}
