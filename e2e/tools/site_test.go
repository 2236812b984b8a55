package tools

import (
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/bench/process"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/freeport"
)

// gatewayHost resolves to loopback, and its subdomains do not resolve. With an IP address, most clients would send
// path-style requests whatever their settings.
const gatewayHost = "s3.test"

// site is a running `doorward dev --s3`.
type site struct{ *process.Dev }

func startSite(t *testing.T, flags ...string) site {
	address, err := freeport.Address()
	check(t, err)
	flags = append([]string{"--s3", "--gateway", address}, flags...)
	return site{process.StartDevFor(t, repositoryPath(t, "bin/doorward"), t.TempDir(), flags...)}
}

// s3URL returns the gateway's URL with a host name.
func (s site) s3URL() string {
	return strings.Replace(s.Gateway, "127.0.0.1", gatewayHost, 1)
}

// adminEnv returns the variables with which doorward and the AWS SDKs act as the administrator.
func (s site) adminEnv() []string {
	return []string{
		"DOORWARD_ENDPOINT=" + s.Endpoint,
		"AWS_ENDPOINT_URL=" + s.Gateway,
		"AWS_REGION=us-east-1",
		"AWS_ACCESS_KEY_ID=" + s.AccessKeyID,
		"AWS_SECRET_ACCESS_KEY=" + s.SecretAccessKey,
	}
}

// doorward runs a command as the administrator.
func (s site) doorward(t *testing.T, args ...string) string {
	t.Helper()
	return run(t, "", s.adminEnv(), "doorward", args...)
}

// put sends an S3 request as the administrator.
func (s site) put(t *testing.T, path, body string) {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodPut, s.Gateway+"/"+path, strings.NewReader(body))
	check(t, err)
	key := sigv4.Credentials{AccessKeyID: iam.AccessKeyID(s.AccessKeyID), Secret: s.SecretAccessKey}
	check(t, sigv4.Sign(request, key, "us-east-1", sigv4.S3, sigv4.HexBody([]byte(body)), iam.At(time.Now())))
	response, err := http.DefaultClient.Do(request)
	check(t, err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	check(t, err)
	if response.StatusCode != http.StatusOK {
		t.Fatalf("PUT %s: %s: %s", path, response.Status, text)
	}
}

// settings are the client configurations that `user create --application` prints, by their headings.
type settings map[string]string

// createApplication runs a command line with `doorward user create --application`.
func (s site) createApplication(t *testing.T, line string) settings {
	t.Helper()
	output := run(t, "", append(s.adminEnv(), "DOORWARD_OUTPUT=table"), "sh", "-ec", line)
	if !strings.Contains(output, s.Gateway) {
		t.Fatalf("%s did not print the gateway's address", line)
	}
	printed := settings{}
	for _, section := range strings.Split(output, "\n\n# ")[1:] {
		heading, text, _ := strings.Cut(section, "\n")
		printed[heading] = strings.ReplaceAll(text, s.Gateway, s.s3URL()) + "\n"
	}
	return printed
}

func (s settings) section(t *testing.T, heading string) string {
	t.Helper()
	if s[heading] == "" {
		t.Fatalf("user create --application printed no section %q", heading)
	}
	return s[heading]
}
