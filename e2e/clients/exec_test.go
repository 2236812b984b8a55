package clients_test

import (
	"bufio"
	_ "embed"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/doorward/doorward/e2e/clients"
	"github.com/doorward/doorward/internal/tier"
)

//go:embed exec.py
var execScript string

// TestSDKsGetNarrowSessionsFromExec runs each SDK for longer than a session lasts, in a home whose AWS files have the user's full key.
func TestSDKsGetNarrowSessionsFromExec(t *testing.T) {
	tier.Long(t, tier.Clients)
	site, root := startDevGateway(t)
	bob := clients.Credential{AccessKey: "bob", Secret: "Correct-Horse-7"}
	must(t, clients.MakeBucket(t.Context(), site, root, "photos"))
	must(t, clients.Doorward(t.Context(), site, root, "settings", "set", "min_session=1"))
	must(t, clients.Doorward(t.Context(), site, root, "user", "create", "bob", "--secret-key", bob.Secret, "--policy", "readwrite"))
	home, check := t.TempDir(), failOnError(t)
	check(nil, os.Mkdir(filepath.Join(home, ".aws"), 0o700))
	for file, header := range map[string]string{".aws/credentials": "default", ".aws/config": "default", ".boto": "Credentials"} {
		check(nil, os.WriteFile(filepath.Join(home, file), fmt.Appendf(nil, "[%s]\naws_access_key_id = bob\naws_secret_access_key = %s\n", header, bob.Secret), 0o600))
	}
	job := func(t *testing.T, command ...string) *exec.Cmd {
		flags := strings.Fields("exec --renew --duration 4s --bucket photos --prefix 42/ --access read,write --")
		cmd := exec.CommandContext(t.Context(), site.Doorward, append(flags, command...)...)
		cmd.Env = append(bare(home), "DOORWARD_ENDPOINT="+site.IAM, "AWS_ENDPOINT_URL="+site.S3)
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
