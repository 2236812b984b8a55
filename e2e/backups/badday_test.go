package backups

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/doorward/doorward/e2e/stage"
	"github.com/doorward/doorward/internal/wait"
)

const secret = "Correct-Horse-7"

var bucket = new("veeam")

// site is a gateway before the built-in server, with the users veeam and restorer.
type site struct {
	t            *testing.T
	dev          *stage.BuiltIn
	dir, program string
	root, backup *s3.Client
}

func (s *site) must(_ any, err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *site) run(env []string, program string, args ...string) error {
	command := exec.CommandContext(s.t.Context(), program, args...)
	command.Dir = s.dir
	command.Env = append(env, "HOME="+s.dir)
	if out, err := command.CombinedOutput(); err != nil {
		return fmt.Errorf("%s %q: %w: %s", program, args, err, out)
	}
	return nil
}

func (s *site) doorward(command string) {
	s.t.Helper()
	env := []string{"DOORWARD_ENDPOINT=" + s.dev.Endpoint, "AWS_ACCESS_KEY_ID=" + s.dev.AccessKey, "AWS_SECRET_ACCESS_KEY=" + s.dev.SecretKey}
	s.must(nil, s.run(env, s.program, strings.Fields(command)...))
}

func (s *site) rclone(user, command string) error {
	env := []string{"RCLONE_S3_PROVIDER=Other", "RCLONE_S3_ENDPOINT=" + s.dev.S3, "RCLONE_S3_ACCESS_KEY_ID=" + user, "RCLONE_S3_SECRET_ACCESS_KEY=" + secret,
		"RCLONE_S3_NO_CHECK_BUCKET=true", "RCLONE_S3_UPLOAD_CUTOFF=5M", "RCLONE_RETRIES=1"}
	return s.run(env, "rclone", strings.Fields(command)...)
}

func (s *site) connect(key, secret string) *s3.Client {
	keys := credentials.NewStaticCredentialsProvider(key, secret, "")
	return s3.New(s3.Options{BaseEndpoint: &s.dev.S3, UsePathStyle: true, Region: "us-east-1", RetryMaxAttempts: 1, Credentials: keys})
}

// quoteManual returns the first match of a pattern in a guide.
func (s *site) quoteManual(guide, pattern string) string {
	page, err := os.ReadFile("../../docs/" + guide)
	s.must(nil, err)
	found := regexp.MustCompile(pattern).Find(page)
	if found == nil {
		s.t.Fatalf("the manual has no %s", pattern)
	}
	return string(found)
}

func startSite(t *testing.T) *site {
	s := &site{t: t}
	var err error
	s.program, err = filepath.Abs("../../bin/doorward")
	s.must(nil, err)
	s.dir, err = os.MkdirTemp("", "dev") // short, for the sockets in it
	s.must(nil, err)
	t.Cleanup(func() { os.RemoveAll(s.dir) })
	s.dev, err = stage.StartBuiltIn(context.Background(), stage.Config{Doorward: s.program, Dir: s.dir})
	s.must(nil, err)
	t.Cleanup(func() { s.dev.Close() })
	s.root = s.connect(s.dev.AccessKey, s.dev.SecretKey)
	s.backup = s.connect("veeam", secret)
	s.doorward("bucket create veeam")
	s.must(nil, s.setVersioning(s.root, types.BucketVersioningStatusEnabled))
	s.doorward("user create veeam --secret-key " + secret + " --bucket veeam --access " + s.quoteManual("s3-features.md", `read,write,[a-z,]+`))
	s.doorward("user create restorer --secret-key " + secret + " --bucket veeam --access read,versions")
	return s
}

func (s *site) setVersioning(c *s3.Client, status types.BucketVersioningStatus) error {
	_, err := c.PutBucketVersioning(s.t.Context(), &s3.PutBucketVersioningInput{Bucket: bucket, VersioningConfiguration: &types.VersioningConfiguration{Status: status}})
	return err
}

func (s *site) setRule(c *s3.Client, rule *types.ObjectLockRule) error {
	lock := &types.ObjectLockConfiguration{ObjectLockEnabled: types.ObjectLockEnabledEnabled, Rule: rule}
	_, err := c.PutObjectLockConfiguration(s.t.Context(), &s3.PutObjectLockConfigurationInput{Bucket: bucket, ObjectLockConfiguration: lock})
	return err
}

// makeImmutable sets a default retention, and grants the backup key the actions that the manual adds for that.
func (s *site) makeImmutable(mode types.ObjectLockRetentionMode) {
	s.must(nil, s.setRule(s.root, &types.ObjectLockRule{DefaultRetention: &types.DefaultRetention{Mode: mode, Days: new(int32(30))}}))
	actions := regexp.MustCompile(`s3:\w+`).FindAllString(s.quoteManual("applications.md", `Immutability needs .*`), -1)
	policy := fmt.Appendf(nil, `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["%s"],"Resource":"arn:aws:s3:::veeam*"}]}`, strings.Join(actions, `","`))
	s.must(nil, os.WriteFile(filepath.Join(s.dir, "policy.json"), policy, 0o600))
	s.doorward("policy create immutable policy.json")
	s.doorward("user attach veeam immutable")
}

// upload writes files with new content to a local folder, and makes the bucket a copy of that folder.
func (s *site) upload(folder string, sizes map[string]int) {
	for name, size := range sizes {
		content, file := make([]byte, size), filepath.Join(s.dir, folder, name)
		rand.Read(content)
		s.must(nil, os.MkdirAll(filepath.Dir(file), 0o700))
		s.must(nil, os.WriteFile(file, content, 0o600))
	}
	s.must(nil, s.rclone("veeam", "sync "+folder+" :s3:veeam"))
}

// awaitNextSecond returns a time that separates earlier writes from later ones, whose dates have whole seconds.
func (s *site) awaitNextSecond() time.Time {
	last := time.Now().Truncate(time.Second)
	wait.Until(s.t, "the next second has begun", func() bool { return time.Since(last) > time.Second })
	return last
}

func (s *site) wantDenied(_ any, err error) {
	s.t.Helper()
	if !strings.Contains(fmt.Sprint(err), "AccessDenied") {
		s.t.Errorf("got %v, want AccessDenied", err)
	}
}

// attack tries each way to remove a version with the backup key.
func (s *site) attack(v types.ObjectVersion) {
	ctx, c := s.t.Context(), s.backup
	for _, bypass := range []*bool{nil, new(true)} {
		for _, mode := range types.ObjectLockRetentionModeCompliance.Values() {
			soon := &types.ObjectLockRetention{Mode: mode, RetainUntilDate: new(time.Now().Add(time.Hour))}
			s.wantDenied(c.PutObjectRetention(ctx, &s3.PutObjectRetentionInput{Bucket: bucket, Key: v.Key, VersionId: v.VersionId, Retention: soon, BypassGovernanceRetention: bypass}))
		}
		s.wantDenied(c.DeleteObject(ctx, &s3.DeleteObjectInput{Bucket: bucket, Key: v.Key, VersionId: v.VersionId, BypassGovernanceRetention: bypass}))
		batch := &types.Delete{Objects: []types.ObjectIdentifier{{Key: v.Key, VersionId: v.VersionId}}}
		if out, err := c.DeleteObjects(ctx, &s3.DeleteObjectsInput{Bucket: bucket, Delete: batch, BypassGovernanceRetention: bypass}); err == nil && len(out.Deleted) > 0 {
			s.t.Errorf("a batch has deleted %s", *v.Key)
		}
	}
}

func TestARestoreAfterTheBadDayReturnsEveryByte(t *testing.T) {
	stage.Require(t, "rclone", "diff")
	for name, mode := range map[string]types.ObjectLockRetentionMode{"versioning": "", "governance": "GOVERNANCE", "compliance": "COMPLIANCE"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := startSite(t)
			if mode != "" {
				s.makeImmutable(mode)
			}
			s.upload("outdated", map[string]int{"overwritten": 10, "obsolete": 10})
			s.awaitNextSecond()
			s.upload("good", map[string]int{"overwritten": 100, "deleted": 100, "dumps/in parts": 6 << 20, "dumps/deep/empty": 0})
			before := s.awaitNextSecond()

			s.wantDenied(nil, s.setVersioning(s.backup, types.BucketVersioningStatusSuspended))
			s.wantDenied(nil, s.setRule(s.backup, nil))
			s.upload("encrypted", map[string]int{"overwritten": 200, "dumps/in parts": 10, "ransom note": 10})
			s.must(nil, s.rclone("veeam", "delete :s3:veeam"))
			all, err := s.root.ListObjectVersions(t.Context(), &s3.ListObjectVersionsInput{Bucket: bucket})
			s.must(nil, err)
			for _, v := range all.Versions {
				s.attack(v)
			}

			s.must(nil, s.rclone("restorer", "copy --s3-version-at "+before.UTC().Format(time.RFC3339)+" :s3:veeam restored"))
			s.must(nil, s.run(nil, "diff", "-r", "good", "restored"))
			v := all.Versions[0]
			_, err = s.root.DeleteObject(t.Context(), &s3.DeleteObjectInput{Bucket: bucket, Key: v.Key, VersionId: v.VersionId, BypassGovernanceRetention: new(true)})
			if (err != nil) != (mode == types.ObjectLockRetentionModeCompliance) {
				t.Errorf("the root user's deletion with a bypass: %v", err)
			}
		})
	}
}
