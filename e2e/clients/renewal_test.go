package clients_test

import (
	_ "embed"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/doorward/doorward/internal/tier"
)

//go:embed renewal.py
var renewal string

// profileFiles are the files of an AWS SDK, and the proxy for all hosts other than 127.0.0.1.
type profileFiles struct{ config, credentials, proxy string }

// TestTheGuidesProfileRenewsCredentials runs the first example of the guide. A proxy rejects every request for another host.
func TestTheGuidesProfileRenewsCredentials(t *testing.T) {
	tier.Long(t, tier.Clients)
	t.Parallel()
	where := startGatedVersitygw(t)
	root, check := sdkOf(where, where.root), failOnError(t)
	check(root.CreateBucket(t.Context(), &s3.CreateBucketInput{Bucket: new("renewal")}))
	check(root.PutObject(t.Context(), &s3.PutObjectInput{Bucket: new("renewal"), Key: new("key"), Body: strings.NewReader("content")}))
	call(t, where, where.root, nil, "iam", "CreateUser", input{"UserName": "renewer"})
	call(t, where, where.root, nil, "iam", "CreateRole", input{"RoleName": "backup",
		"AssumeRolePolicyDocument": `{"Version":"2012-10-17","Statement":{"Effect":"Allow","Principal":{"AWS":"arn:aws:iam::` + account + `:user/renewer"},"Action":"sts:AssumeRole"}}`})
	call(t, where, where.root, nil, "iam", "AttachRolePolicy", input{"RoleName": "backup", "PolicyArn": readonly})
	key := createKey(t, where, "renewer")
	guide, err := os.ReadFile("../../docs/temporary-credentials.md")
	check(guide, err)
	profile := string(regexp.MustCompile("(?s)```ini\n(.*?)```").FindSubmatch(guide)[1])
	profile = strings.Replace(profile, "source_profile", "duration_seconds = 900\nsource_profile", 1) // both clients renew such a short session before their second read

	for name, readTwice := range map[string]func(*testing.T, profileFiles) ([]string, error){"boto3": readTwiceWithBoto3, "Go": readTwiceWithGo} {
		t.Run(name, func(t *testing.T) {
			var proxied atomic.Int32
			proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				proxied.Add(1)
				w.WriteHeader(http.StatusForbidden)
			}))
			defer proxy.Close()
			files := profileFiles{filepath.Join(t.TempDir(), "config"), filepath.Join(t.TempDir(), "credentials"), proxy.URL}
			check := failOnError(t)
			check(nil, os.WriteFile(files.credentials, fmt.Appendf(nil, "[app]\naws_access_key_id = %s\naws_secret_access_key = %s\n", key.AccessKey, key.Secret), 0o600))
			readAt := func(endpoint string) ([]string, error) {
				check(nil, os.WriteFile(files.config, []byte(strings.ReplaceAll(profile, "https://s3.example.org", endpoint)), 0o600))
				return readTwice(t, files)
			}
			keys, err := readAt(where.S3)
			if err != nil || len(keys) != 2 || keys[0] == keys[1] || !strings.HasPrefix(keys[1], "ASIA") || proxied.Load() > 0 {
				t.Fatalf("the reads were signed with %q, and the proxy got %d requests: %v", keys, proxied.Load(), err)
			}
			if _, err := readAt(strings.Replace(where.S3, "127.0.0.1", "localhost", 1)); err == nil || proxied.Load() == 0 {
				t.Errorf("a request for another host name bypassed the proxy: %v", err)
			}
		})
	}
}

func readTwiceWithGo(t *testing.T, files profileFiles) (keys []string, err error) {
	client := awshttp.NewBuildableClient().WithTransportOptions(func(transport *http.Transport) {
		transport.Proxy = func(r *http.Request) (*url.URL, error) {
			if r.URL.Hostname() == "127.0.0.1" {
				return nil, nil
			}
			return url.Parse(files.proxy)
		}
	})
	loaded, err := config.LoadDefaultConfig(t.Context(), config.WithSharedConfigProfile("backup"), config.WithHTTPClient(client),
		config.WithSharedConfigFiles([]string{files.config}), config.WithSharedCredentialsFiles([]string{files.credentials}))
	if err != nil {
		return nil, err
	}
	reader := s3.NewFromConfig(loaded, func(o *s3.Options) { o.UsePathStyle = true })
	for range 2 {
		if _, err := reader.HeadObject(t.Context(), &s3.HeadObjectInput{Bucket: new("renewal"), Key: new("key")}); err != nil {
			return keys, err
		}
		used, err := loaded.Credentials.Retrieve(t.Context())
		if err != nil {
			return keys, err
		}
		keys = append(keys, used.AccessKeyID)
		loaded.Credentials.(*aws.CredentialsCache).Invalidate()
	}
	return keys, nil
}

func readTwiceWithBoto3(t *testing.T, files profileFiles) ([]string, error) {
	cmd := exec.CommandContext(t.Context(), findRecentBoto3(t), "-c", renewal)
	cmd.Env = append(bare(t.TempDir()), "AWS_PROFILE=backup", "AWS_CONFIG_FILE="+files.config, "AWS_SHARED_CREDENTIALS_FILE="+files.credentials,
		"http_proxy="+files.proxy, "https_proxy="+files.proxy, "no_proxy=127.0.0.1")
	out, err := cmd.CombinedOutput()
	if err != nil {
		return nil, fmt.Errorf("%w: %s", err, out)
	}
	return strings.Fields(string(out)), nil
}

// findRecentBoto3 returns a Python whose boto3 reads the services section. That of Debian 12 does not.
func findRecentBoto3(t *testing.T) string {
	t.Helper()
	const script = `import sys, botocore; assert tuple(map(int, botocore.__version__.split(".")[:2])) >= (1, 31); print(sys.executable)`
	for _, python := range []string{"../../bin/boto3/bin/python3", "python3"} {
		if out, err := exec.CommandContext(t.Context(), python, "-c", script).Output(); err == nil {
			return strings.TrimSpace(string(out))
		}
	}
	const missing = "no python3 has boto3 1.28 or newer: run `python3 -m venv bin/boto3 && bin/boto3/bin/pip install boto3`"
	if os.Getenv("DOORWARD_REQUIRE_CLIENTS") != "" {
		t.Fatal(missing)
	}
	t.Skip("NOT TESTED: " + missing)
	return ""
}
