package gateway

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/gateway/compat"
	"github.com/doorward/doorward/gateway/probe"
	"github.com/doorward/doorward/internal/fileprotocol"
)

func TestALoadBalancersErrorPageIdentifiesNoServer(t *testing.T) {
	t.Parallel()
	as := user(t, "early", everything)
	var isUp atomic.Bool
	front, _ := at(t, "balancer", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !isUp.Load() {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		w.Header().Set("Server", "VERSITYGW")
		if r.URL.Path == "/bucket/k/" {
			w.WriteHeader(http.StatusNotFound)
		}
	}))
	for _, want := range []int{http.StatusServiceUnavailable, http.StatusOK} {
		if status, text := send(t, request(t, as, "GET", front, "/bucket/k?tagging", sigv4.UnsignedPayload, nil)); status != want {
			t.Errorf("%d %s, want %d", status, text, want)
		}
		isUp.Store(true)
	}
}

func TestTheCheckNamesWhatClientsWouldFailAt(t *testing.T) {
	t.Parallel()
	probed := func(product compat.Product, cors probe.Finding) func(*Config) {
		return func(c *Config) {
			c.Probe = &probe.Report{Product: product, Findings: map[string]probe.Finding{"CORS": cors}}
		}
	}
	for name, row := range map[string]struct {
		server           string
		status           int
		code             string
		change           func(*Config)
		warning, failure string
	}{
		"a known server":                  {server: "MinIO", status: 200},
		"an unknown server":               {server: "Other", status: 200, warning: "backend_supports"},
		"one with declared features":      {server: "Other", status: 200, change: func(c *Config) { c.Supports = []string{"tags"} }},
		"one with a declared type":        {server: "Other", status: 200, change: func(c *Config) { c.Type = compat.Garage }},
		"one that was probed":             {server: "Other", status: 200, change: probed(compat.Unknown, probe.No)},
		"Amazon's name at another host":   {server: "AmazonS3", status: 200, warning: "backend_type"},
		"Amazon behind a proxy":           {server: "AmazonS3", status: 200, change: func(c *Config) { c.Type = compat.AmazonS3 }},
		"another product than was probed": {server: "MinIO", status: 200, change: probed(compat.Unknown, probe.Yes), warning: "has changed"},
		"a feature that failed the probe": {server: "VERSITYGW", status: 200, change: probed(compat.Versitygw, probe.No), warning: "CORS"},
		"a server that is down":           {server: "nginx", status: 503, warning: "not responding"},
		"a wrong secret":                  {server: "MinIO", status: 403, code: "SignatureDoesNotMatch", failure: "backend_key_file"},
		"an unknown key at versitygw":     {server: "VERSITYGW", status: 404, code: "XAdminUserNotFound", failure: "backend_key_file"},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Server", row.server)
			w.WriteHeader(row.status)
			fmt.Fprintf(w, "<Error><Code>%s</Code></Error>", row.code)
		}))
		defer server.Close()
		c := Config{Backend: backend(server.Listener.Addr().String()), Key: sigv4.Credentials{AccessKeyID: backendKey}}
		if row.change != nil {
			row.change(&c)
		}
		warnings, err := c.CheckBackend(t.Context())
		if text := strings.Join(warnings, "; "); (text == "") != (row.warning == "") || !strings.Contains(text, row.warning) {
			t.Errorf("%s: the warnings are %q, want %q", name, text, row.warning)
		}
		if (err == nil) != (row.failure == "") || !strings.Contains(fmt.Sprint(err), row.failure) {
			t.Errorf("%s: %v, want %q", name, err, row.failure)
		}
	}
}

// These servers cannot run in a test, so they are imitated from their source code or documentation.
func TestServersThatIgnoreAPartOfAWrite(t *testing.T) {
	t.Parallel()
	as := user(t, "careful", everything)
	const sum, wrongSum = "DUoRhQ==", "AAAAAA=="
	lock := []string{"X-Amz-Object-Lock-Mode", "GOVERNANCE", "X-Amz-Object-Lock-Retain-Until-Date", "2040-01-01T00:00:00Z"}
	for _, row := range []struct {
		server, key string
		fields      []string
		status      int
	}{
		{"MinIO", "old", []string{"If-None-Match", "*"}, 412},
		{"MinIO", "new", []string{"If-None-Match", "*"}, 200},
		{"Ceph Object Gateway (squid)", "new", []string{"X-Amz-Checksum-Crc32", wrongSum}, 400},
		{"Ceph Object Gateway (squid)", "new", []string{"X-Amz-Checksum-Crc32", sum}, 200},
		{"WasabiS3", "new", append([]string{"X-Amz-Checksum-Crc32", sum}, lock...), 200},
		{"WasabiS3", "new", append([]string{"X-Amz-Checksum-Crc32", wrongSum}, lock...), 400},
	} {
		var isStored atomic.Bool
		front, _ := at(t, "own", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Server", row.server)
			_, err := io.ReadAll(r.Body)
			switch {
			case r.Method == http.MethodHead && strings.HasSuffix(r.URL.Path, "new"):
				w.WriteHeader(http.StatusNotFound)
			case r.Header.Get(lock[0]) != "" && r.Header.Get("X-Amz-Checksum-Crc32") == "":
				w.WriteHeader(http.StatusBadRequest)
			case r.Method == http.MethodPut && err == nil:
				isStored.Store(true)
			}
		}))
		status, text := send(t, request(t, as, "PUT", front, "/bucket/"+row.key, sigv4.UnsignedPayload, strings.NewReader("hello world"), row.fields...))
		if status != row.status || isStored.Load() != (status == 200) {
			t.Errorf("%+v: %d %s, stored: %v", row, status, text, isStored.Load())
		}
	}
}

func TestSettingsThatNameVersitygwApplyToTheBuiltInServer(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Server", "VERSITYGW")
		w.Header().Set(fileprotocol.LengthHeader, "true")
	}))
	defer server.Close()
	c := Config{Backend: backend(server.Listener.Addr().String()), Key: sigv4.Credentials{AccessKeyID: backendKey}, Type: compat.Versitygw}
	c.Probe = &probe.Report{Product: compat.Versitygw, Findings: map[string]probe.Finding{"CORS": probe.Yes}}
	if warnings, err := c.CheckBackend(t.Context()); len(warnings) > 0 || err != nil {
		t.Errorf("%q, %v", warnings, err)
	}
}
