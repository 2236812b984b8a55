package client

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const containerResponse = `{"AccessKeyId":"ASIA1","SecretAccessKey":"hunter2","Token":"t","Expiration":"2030-01-02T15:04:05Z"}`

func TestTheContainerEndpointIsTheLastSource(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path == "/moved":
			http.Redirect(w, r, "/", http.StatusFound)
		case r.Header.Get("Authorization") != "token":
			http.Error(w, `{"message":"wrong token"}`, http.StatusForbidden)
		default:
			io.WriteString(w, containerResponse)
		}
	}))
	defer server.Close()
	file := func(text string) string {
		name := filepath.Join(t.TempDir(), "file")
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return name
	}
	for _, row := range []struct{ name, variable, value, want string }{
		{"it is used without another source", "", "", "ASIA1"},
		{"a key takes precedence", "AWS_CONFIG_FILE", file("[default]\naws_access_key_id = own\naws_secret_access_key = s"), "own"},
		{"a profile with only settings does not", "AWS_CONFIG_FILE", file("[default]\nregion = lab"), "ASIA1"},
		{"it does not hide a failed process", "AWS_CONFIG_FILE", file("[default]\ncredential_process = false"), "credential_process"},
		{"nor half a key", "AWS_ACCESS_KEY_ID", "own", "AWS_SECRET_ACCESS_KEY is not"},
		{"nor a mistyped profile", "AWS_PROFILE", "typo", `profile "typo"`},
		{"the token file takes precedence", "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", file("other"), `403 "wrong token"`},
		{"a missing token file is an error", "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", file("") + "x", "read the token"},
		{"a redirect is not followed", containerVariable, server.URL + "/moved", "302"},
	} {
		env := map[string]string{"HOME": t.TempDir(), containerVariable: server.URL, "AWS_CONTAINER_AUTHORIZATION_TOKEN": "token"}
		env[row.variable] = row.value
		creds, err := LookupOrRun(t.Context(), func(name string) string { return env[name] }, "")
		if err == nil && creds.AccessKeyID != row.want || err != nil && !strings.Contains(err.Error(), row.want) {
			t.Errorf("%s: %v, %v", row.name, creds, err)
		}
	}
}

func TestOnlyAContainerEndpointOnLoopbackCounts(t *testing.T) {
	t.Parallel()
	for uri, want := range map[string]bool{
		"http://127.0.0.1:1/c": true, "http://[::1]:1/c": true, "http://localhost:1": true,
		"": false, "http://192.0.2.1/c": false, "http://127.0.0.1.example.org": false, "http://127.0.0.1@example.org": false,
	} {
		if got := hasLocalContainer(func(string) string { return uri }); got != want {
			t.Errorf("%q: %v", uri, got)
		}
	}
}

func FuzzContainerResponse(f *testing.F) {
	for cut := range len(containerResponse) + 1 {
		f.Add([]byte(containerResponse[:cut]))
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		creds, err := parseContainerResponse(http.StatusOK, bytes.NewReader(body))
		if err == nil && (creds.AccessKeyID == "" || creds.SecretAccessKey == "") || errors.Is(err, ErrNoCredentials) {
			t.Errorf("%v, %v", creds, err)
		}
		if err != nil && strings.Contains(err.Error(), "hunter2") && !bytes.Contains(bytes.ToLower(body), []byte("message")) {
			t.Errorf("the error has the secret: %v", err)
		}
	})
}
