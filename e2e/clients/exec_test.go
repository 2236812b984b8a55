package clients_test

import (
	"bufio"
	"bytes"
	_ "embed"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials/endpointcreds"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/doorward/doorward/e2e/clients"
	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/internal/wait"
)

//go:embed exec.py
var execScript string

// jobSite has a bucket photos, and a user whose full key is in each source of the SDKs' default chains. Web identity and
// AWS_CONTAINER_CREDENTIALS_RELATIVE_URI are omitted, because some SDKs would call Amazon's addresses if the job had them.
type jobSite struct {
	clients.Site
	root clients.Credential
	env  []string
}

func startJobSite(t *testing.T) jobSite {
	site, root := startDevGateway(t)
	const id, secret = "bob", "Correct-Horse-7"
	must(t, clients.MakeBucket(t.Context(), site, root, "photos"))
	must(t, clients.Doorward(t.Context(), site, root, "settings", "set", "min_session=1"))
	must(t, clients.Doorward(t.Context(), site, root, "user", "create", id, "--secret-key", secret, "--policy", "readwrite"))
	home, check := t.TempDir(), failOnError(t)
	const key = "aws_access_key_id = %s\naws_secret_access_key = %s\n"
	for file, format := range map[string]string{
		".aws/credentials": "[default]\n" + key,
		".aws/config":      "[default]\n" + key,
		".boto":            "[Credentials]\n" + key,
		".mc/config.json":  `{"version": "10", "aliases": {"s3": {"accessKey": %q, "secretKey": %q, "api": "S3v4"}}}`,
		"ec2-key":          "AWSAccessKeyId=%s\nAWSSecretKey=%s\n",
	} {
		path := filepath.Join(home, file)
		check(nil, os.MkdirAll(filepath.Dir(path), 0o700))
		check(nil, os.WriteFile(path, fmt.Appendf(nil, format, id, secret), 0o600))
	}
	env := append(bare(home), "DOORWARD_ENDPOINT="+site.IAM, "AWS_ENDPOINT_URL="+site.S3, "AWS_REGION=us-east-1",
		"AWS_CREDENTIAL_FILE="+filepath.Join(home, "ec2-key"), "AWS_PROFILE=default",
		fmt.Sprintf("JAVA_TOOL_OPTIONS=-XX:TieredStopAtLevel=1 -Duser.home=%s -Daws.accessKeyId=%s -Daws.secretKey=%s -Daws.secretAccessKey=%[3]s", home, id, secret))
	for idName, secretName := range map[string]string{
		"AWS_ACCESS_KEY_ID":    "AWS_SECRET_ACCESS_KEY",
		"AWS_access_key_id":    "AWS_secret_access_key",
		"AWS_ACCESS_KEY":       "AWS_SECRET_KEY",
		"AMAZON_ACCESS_KEY_ID": "AMAZON_SECRET_ACCESS_KEY",
		"MINIO_ACCESS_KEY":     "MINIO_SECRET_KEY",
		"MINIO_ROOT_USER":      "MINIO_ROOT_PASSWORD",
	} {
		env = append(env, idName+"="+id, secretName+"="+secret)
	}
	return jobSite{site, root, env}
}

// job returns a command that can write to the folder 42/, and read the folder 43/.
func (s jobSite) job(t *testing.T, duration string, command ...string) *exec.Cmd {
	flags := []string{"exec", "--renew", "--duration", duration, "--grant", "s3://photos/42/=read,write,delete", "--grant", "s3://photos/43/=read", "--"}
	cmd := exec.CommandContext(t.Context(), s.Doorward, append(flags, command...)...)
	cmd.Env = slices.Clone(s.env)
	return cmd
}

// TestNoProgramOfAJobFindsTheFullKey runs each program with a proxy and a metadata service that fail the test if they get a request.
func TestNoProgramOfAJobFindsTheFullKey(t *testing.T) {
	tier.Long(t, tier.Clients)
	site := startJobSite(t)
	sdks := filepath.Join(filepath.Dir(site.Doorward), "sdks")
	java := filepath.Join(sdks, "java")
	for name, command := range map[string][]string{
		"boto3":        {findRecentBoto3(t), "testdata/sdks/put.py", "boto3", "KEY"},
		"obstore":      {filepath.Join(sdks, "python/bin/python3"), "testdata/sdks/put.py", "obstore", "KEY"},
		"java-1":       {"java", "-cp", java + ":" + java + "/*", "Put1", "KEY"},
		"java-2":       {"java", "-cp", java + ":" + java + "/*", "Put2", "KEY"},
		"javascript-2": {"node", "testdata/sdks/put.mjs", "2", "KEY"},
		"javascript-3": {"node", "testdata/sdks/put.mjs", "3", "KEY"},
		"restic":       {"restic", "--no-cache", "--repo", "s3:" + site.S3 + "/photos/KEY", "init"},
		"rclone": {"rclone", "copyto", "--retries=1", "--s3-provider=Other", "--s3-env-auth", "--s3-no-check-bucket", "--s3-endpoint=" + site.S3,
			"testdata/sdks/put.py", ":s3:photos/KEY"},
	} {
		t.Run(name, func(t *testing.T) {
			program := findJobProgram(t, sdks, command[0])
			trap := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				t.Errorf("the proxy or the metadata service has received %s %s", r.Method, r.URL)
				w.WriteHeader(http.StatusBadRequest)
			}))
			defer trap.Close()
			for key, isAllowed := range map[string]bool{"42/" + name: true, "43/" + name: false} {
				args := []string{program}
				for _, arg := range command[1:] {
					args = append(args, strings.Replace(arg, "KEY", key, 1))
				}
				cmd := site.job(t, "1h", args...)
				cmd.Env = append(cmd.Env, "NODE_PATH="+filepath.Join(sdks, "node_modules"), "RESTIC_PASSWORD=x", "AWS_ALLOW_HTTP=true")
				for _, variable := range []string{"http_proxy", "https_proxy", "AWS_METADATA_ENDPOINT", "AWS_EC2_METADATA_SERVICE_ENDPOINT"} {
					cmd.Env = append(cmd.Env, variable+"="+trap.URL)
				}
				out, err := cmd.CombinedOutput()
				if (err == nil) != isAllowed || !isAllowed && !deniedOutput.Match(out) || bytes.Contains(out, []byte("fetched no session")) {
					t.Errorf("%s: %v: %s", key, err, out)
				}
				if site.hasObjects(t, key) != isAllowed {
					t.Errorf("the server has %s: %v", key, !isAllowed)
				}
			}
		})
	}
}

var deniedOutput = regexp.MustCompile(`Access ?Denied|Status Code: 403|not authorized`)

func findJobProgram(t *testing.T, sdks, name string) string {
	path, err := exec.LookPath(name)
	if err == nil {
		_, err = os.Stat(sdks)
	}
	switch {
	case err != nil && os.Getenv("DOORWARD_REQUIRE_CLIENTS") != "":
		t.Fatalf("%v: run `make sdks`", err)
	case err != nil:
		t.Skipf("NOT TESTED: %v: run `make sdks`", err)
	}
	return path
}

func (s jobSite) hasObjects(t *testing.T, prefix string) bool {
	listing, err := sdkOf(theatre{Site: s.Site}, s.root).ListObjectsV2(t.Context(), &s3.ListObjectsV2Input{Bucket: new("photos"), Prefix: &prefix})
	failOnError(t)(listing, err)
	return len(listing.Contents) > 0
}

// TestSDKsGetNarrowSessionsFromExec runs each SDK for longer than a session lasts.
func TestSDKsGetNarrowSessionsFromExec(t *testing.T) {
	tier.Long(t, tier.Clients)
	site := startJobSite(t)
	job := func(t *testing.T, command ...string) *exec.Cmd {
		cmd := site.job(t, "4s", command...)
		cmd.Stderr = t.Output()
		return cmd
	}

	for name, python := range map[string]func(*testing.T) string{"boto3": findRecentBoto3, "boto3 of Debian": func(*testing.T) string { return "/usr/bin/python3" }} {
		t.Run(name, func(t *testing.T) {
			out, err := job(t, python(t), "-c", execScript, site.S3).Output()
			keys := regexp.MustCompile(`^(ASIA\w+)\n(ASIA\w+)\nAccessDenied\n$`).FindStringSubmatch(string(out))
			if err != nil || keys == nil || keys[1] == keys[2] {
				t.Errorf("%v: %s", err, out)
			}
		})
	}
	t.Run("Go", func(t *testing.T) {
		adoptEnvironment(t, job(t, "sh", "-c", "env; echo; cat"))
		check := failOnError(t)
		loaded, err := config.LoadDefaultConfig(t.Context())
		check(loaded, err)
		sdk := s3.NewFromConfig(loaded, func(o *s3.Options) { o.UsePathStyle = true })
		put := func(key string) (any, error) {
			return sdk.PutObject(t.Context(), &s3.PutObjectInput{Bucket: new("photos"), Key: &key, Body: strings.NewReader("checkpoint")})
		}
		check(put("42/a"))
		<-time.After(5 * time.Second)
		check(put("42/a"))
		if _, err := put("43/a"); err == nil || !strings.Contains(err.Error(), "AccessDenied") {
			t.Errorf("outside the folder: %v", err)
		}
	})
}

func TestRevokingOneSessionOfAJobEndsTheOtherAtTheGateway(t *testing.T) {
	tier.Long(t, tier.Clients)
	site, check := startJobSite(t), failOnError(t)
	adoptEnvironment(t, site.job(t, "40s", "sh", "-c", "env; echo; cat"))
	endpoint := endpointcreds.New(os.Getenv("AWS_CONTAINER_CREDENTIALS_FULL_URI"), func(o *endpointcreds.Options) {
		o.AuthorizationToken = os.Getenv("AWS_CONTAINER_AUTHORIZATION_TOKEN")
	})
	older, err := endpoint.Retrieve(t.Context())
	check(older, err)
	newer := older
	wait.Until(t, "the second session", func() bool {
		newer, err = endpoint.Retrieve(t.Context())
		check(newer, err)
		return newer.AccessKeyID != older.AccessKeyID
	})
	sdk := sdkOf(theatre{Site: site.Site}, clients.Credential{AccessKey: newer.AccessKeyID, Secret: newer.SecretAccessKey, Token: newer.SessionToken})
	list := func() (any, error) {
		return sdk.ListObjectsV2(t.Context(), &s3.ListObjectsV2Input{Bucket: new("photos"), Prefix: new("42/")})
	}
	check(list())

	must(t, clients.Doorward(t.Context(), site.Site, site.root, "session", "revoke", older.AccessKeyID))
	wait.Until(t, "a denial of the newer session", func() bool {
		_, err = list()
		return err != nil
	})
	if !strings.Contains(err.Error(), "InvalidToken") { // and not ExpiredToken
		t.Errorf("the session was not revoked: %v", err)
	}
}

// adoptEnvironment starts a command that prints its environment and an empty line, and then waits for the end of its input. It sets
// the same variables for the test.
func adoptEnvironment(t *testing.T, cmd *exec.Cmd) {
	check := failOnError(t)
	in, err := cmd.StdinPipe()
	check(in, err)
	out, err := cmd.StdoutPipe()
	check(out, err)
	cmd.Cancel = in.Close
	check(nil, cmd.Start())
	t.Cleanup(func() { cmd.Wait() })
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "AWS_") {
			t.Setenv(name, "")
		}
	}
	t.Setenv("AWS_EC2_METADATA_DISABLED", "true")
	for lines := bufio.NewScanner(out); lines.Scan() && lines.Text() != ""; {
		name, value, _ := strings.Cut(lines.Text(), "=")
		t.Setenv(name, value)
	}
	if os.Getenv("AWS_ENDPOINT_URL") == "" {
		t.Fatal("the command has printed no environment")
	}
}
