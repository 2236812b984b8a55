package builtin

import (
	"context"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/doorward/doorward/e2e/stage"
)

const password = "Correct-Horse-7"

// terminal runs the doorward command and an S3 client with one credential.
type terminal struct {
	ID     string `json:"access_key_id"`
	Secret string `json:"secret_access_key"`
	Token  string `json:"session_token"`

	dev    *stage.BuiltIn
	config stage.Config
}

// startTrial starts what `make run` starts, and returns the administrator's terminal.
func startTrial(t *testing.T) terminal {
	program, err := filepath.Abs("../../bin/doorward")
	if err != nil {
		t.Fatal(err)
	}
	dir, err := os.MkdirTemp("", "dev") // short, for the sockets in it
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	config := stage.Config{Doorward: program, Dir: dir}
	dev, err := stage.StartBuiltIn(context.Background(), config)
	if err != nil {
		t.Fatalf("%v (make test builds the programs)", err)
	}
	t.Cleanup(func() { dev.Close() })
	return terminal{ID: dev.AccessKey, Secret: dev.SecretKey, dev: dev, config: config}
}

func (u terminal) command(line string) *exec.Cmd {
	cmd := exec.Command(u.config.Doorward, strings.Fields(line)...)
	cmd.Env = []string{"HOME=" + u.config.Dir, "DOORWARD_ENDPOINT=" + u.dev.Endpoint,
		"AWS_ACCESS_KEY_ID=" + u.ID, "AWS_SECRET_ACCESS_KEY=" + u.Secret, "AWS_SESSION_TOKEN=" + u.Token}
	return cmd
}

// try returns the output and the messages of a command, and whether it succeeded.
func (u terminal) try(line string) (string, bool) {
	out, err := u.command(line).CombinedOutput()
	return string(out), err == nil
}

// run is try for a command that must succeed, and print each of the texts.
func (u terminal) run(t *testing.T, line string, texts ...string) string {
	t.Helper()
	return u.expect(t, true, line, texts)
}

// fail is try for a command that must fail, and print each of the texts.
func (u terminal) fail(t *testing.T, line string, texts ...string) string {
	t.Helper()
	return u.expect(t, false, line, texts)
}

func (u terminal) expect(t *testing.T, succeeds bool, line string, texts []string) string {
	t.Helper()
	out, ok := u.try(line)
	if ok != succeeds {
		t.Fatalf("%s: success is %v:\n%s", line, ok, out)
	}
	for _, text := range texts {
		if !strings.Contains(out, text) {
			t.Errorf("%s: the output lacks %q:\n%s", line, text, out)
		}
	}
	return out
}

func (u terminal) decode(t *testing.T, line string, into any) {
	t.Helper()
	var messages strings.Builder
	cmd := u.command(line + " --output json")
	cmd.Stderr = &messages
	out, err := cmd.Output()
	if err == nil {
		err = json.Unmarshal(out, into)
	}
	if err != nil {
		t.Fatalf("%s: %v\n%s", line, err, &messages)
	}
}

// issue returns a terminal with the credential that a command prints.
func (u terminal) issue(t *testing.T, line string) terminal {
	t.Helper()
	issued := terminal{dev: u.dev, config: u.config}
	u.decode(t, line, &issued)
	return issued
}

// addUser returns a terminal with the name and password of a new user.
func (u terminal) addUser(t *testing.T, name, flags string) terminal {
	t.Helper()
	u.run(t, "user create "+name+" --secret-key "+password+" "+flags)
	return terminal{ID: name, Secret: password, dev: u.dev, config: u.config}
}

func (u terminal) newS3Client() *s3.Client {
	return s3.New(s3.Options{BaseEndpoint: &u.dev.S3, UsePathStyle: true, Region: "us-east-1", RetryMaxAttempts: 1,
		Credentials: credentials.NewStaticCredentialsProvider(u.ID, u.Secret, u.Token)})
}

// upload sends a request to the gateway, and returns its error.
func (u terminal) upload(t *testing.T, bucket, key string) error {
	_, err := u.newS3Client().PutObject(t.Context(), &s3.PutObjectInput{Bucket: &bucket, Key: &key, Body: strings.NewReader("")})
	return err
}

// writePolicy returns the path of a policy with the statements.
func (u terminal) writePolicy(t *testing.T, name, statements string) string {
	path := filepath.Join(u.config.Dir, name+".json")
	if err := os.WriteFile(path, []byte(`{"Version":"2012-10-17","Statement":[`+statements+`]}`), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}
