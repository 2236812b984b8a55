package tools

import (
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/doorward/doorward/bench/process"
)

// startService runs a server until the test ends, and returns once isReady succeeds.
func startService(t *testing.T, isReady func() error, program string, args ...string) {
	t.Helper()
	server, err := process.Start(t.Context(), t.TempDir()+"/log", nil, program, args...)
	check(t, err)
	t.Cleanup(func() { _ = server.Kill() })
	check(t, server.Until(t.Context(), isReady))
}

// newS3Client returns a client that does not retry, with the last credentials of an environment.
func newS3Client(endpoint string, env []string) *s3.Client {
	values := map[string]string{}
	for _, variable := range env {
		name, value, _ := strings.Cut(variable, "=")
		values[name] = value
	}
	key := credentials.NewStaticCredentialsProvider(values["AWS_ACCESS_KEY_ID"], values["AWS_SECRET_ACCESS_KEY"], values["AWS_SESSION_TOKEN"])
	return s3.New(s3.Options{BaseEndpoint: &endpoint, Region: "us-east-1", UsePathStyle: true, Credentials: key, RetryMaxAttempts: 1})
}

// shareLink creates a link with the credentials in env, and checks that the link serves the content.
func (s site) shareLink(t *testing.T, env []string, object, content string) (url string) {
	t.Helper()
	output := run(t, "", append(s.adminEnv(), env...), "doorward", "link", "create", "--output", "table", object)
	url = regexp.MustCompile(`http://\S+`).FindString(output)
	if status, body := fetchURL(t, url); body != content {
		t.Fatalf("the link returns %d %s, want %q", status, body, content)
	}
	return url
}

func fetchURL(t *testing.T, url string) (status int, body string) {
	t.Helper()
	response, err := http.Get(url)
	check(t, err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	check(t, err)
	return response.StatusCode, string(text)
}
