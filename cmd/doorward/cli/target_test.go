package cli

import (
	"bytes"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// TestAnS3ServerIsNotTakenForTheStore: AWS_ENDPOINT_URL names an S3 server on many machines.
func TestAnS3ServerIsNotTakenForTheStore(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("X-Amz-Request-Id", "1")
		w.WriteHeader(http.StatusForbidden)
		io.WriteString(w, `<Error><Code>InvalidAccessKeyId</Code><Message>The Access Key Id you provided does not exist.</Message></Error>`)
	}))
	defer server.Close()
	env := map[string]string{"AWS_ENDPOINT_URL": server.URL, "AWS_ACCESS_KEY_ID": "a", "AWS_SECRET_ACCESS_KEY": "b", "HOME": t.TempDir()}
	for _, command := range []string{"user list", "whoami", "policy unused"} {
		var told bytes.Buffer
		code := Main(t.Context(), Process{Args: strings.Fields(command), Out: io.Discard, Err: &told, Getenv: func(name string) string { return env[name] }})
		if code != exitRefused || !strings.Contains(told.String(), server.URL+" is an S3 server, not a Doorward store") || !strings.Contains(told.String(), "from AWS_ENDPOINT_URL. If it is the address of an S3 server, set DOORWARD_ENDPOINT") {
			t.Errorf("%s: exit %d: %s", command, code, &told)
		}
	}
}

// TestHTTPAndHTTPSAreToldApart: a store has TLS once others can reach it.
func TestHTTPAndHTTPSAreToldApart(t *testing.T) {
	t.Parallel()
	plain, secure := httptest.NewServer(http.NotFoundHandler()), httptest.NewUnstartedServer(http.NotFoundHandler())
	secure.Config.ErrorLog = log.New(io.Discard, "", 0)
	secure.StartTLS()
	defer plain.Close()
	defer secure.Close()
	for endpoint, want := range map[string]string{
		strings.Replace(secure.URL, "https", "http", 1): "accepts only HTTPS\n  Use an address that starts with https://.",
		strings.Replace(plain.URL, "http", "https", 1):  "This address serves HTTP without TLS. If it is the store's address, use http://",
	} {
		var told bytes.Buffer
		env := map[string]string{"DOORWARD_ENDPOINT": endpoint, "AWS_ACCESS_KEY_ID": "a", "AWS_SECRET_ACCESS_KEY": "b", "HOME": t.TempDir()}
		Main(t.Context(), Process{Args: []string{"user", "list"}, Out: io.Discard, Err: &told, Getenv: func(name string) string { return env[name] }})
		if !strings.Contains(told.String(), want) {
			t.Errorf("%s: %s", endpoint, &told)
		}
	}
}
