package backends

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/e2e/stage"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/freeport"
	"github.com/doorward/doorward/internal/wait"
)

const nginxConfig = `daemon off; master_process off; pid %[1]s/pid; error_log stderr;
events {}
http {
	access_log %[1]s/access.log; client_body_temp_path %[1]s; proxy_temp_path %[1]s; fastcgi_temp_path %[1]s; uwsgi_temp_path %[1]s; scgi_temp_path %[1]s;
	server {
		listen %[2]s; client_max_body_size 0;
		location / { proxy_pass %[3]s; proxy_http_version 1.1; proxy_request_buffering off; proxy_set_header Host $http_host; }
	}
}`

// startNginx puts nginx in front of a server, where it replaces the Server header. It returns its URL and its access log.
func startNginx(t *testing.T, backend string) (url, log string) {
	stage.Require(t, "nginx")
	dir := t.TempDir()
	address, err := freeport.Address()
	must(t, err)
	config := filepath.Join(dir, "nginx.conf")
	must(t, os.WriteFile(config, fmt.Appendf(nil, nginxConfig, dir, address, backend), 0o600))
	startListener(t, address, "nginx", "-e", "stderr", "-c", config)
	return "http://" + address, filepath.Join(dir, "access.log")
}

func TestAnInterruptedUploadLeavesTheObjectAtVersitygwBehindNginx(t *testing.T) {
	t.Parallel()
	dir, key := t.TempDir(), newBackendKey()
	server := startVersitygw(t, dir, key)
	url, log := startNginx(t, server.URL)
	s := startGateway(t, url, key)
	s.gateway.do(t, request{method: "PUT", bucket: "backups"})
	s.gateway.do(t, request{method: "PUT", bucket: "backups", key: "db", body: "whole"})

	const size = 2 << 20
	upload := s.gateway.sign(t, request{method: "PUT", bucket: "backups", key: "db"})
	upload.Header, upload.ContentLength, upload.Body = map[string][]string{}, size, io.NopCloser(strings.NewReader(strings.Repeat("x", size)))
	must(t, sigv4.Sign(upload, s.gateway.key, "us-east-1", sigv4.S3, sigv4.UnsignedPayload, iam.At(time.Now())))
	var raw bytes.Buffer
	must(t, upload.Write(&raw))
	conn, err := net.Dial("tcp", upload.URL.Host)
	must(t, err)
	_, err = conn.Write(raw.Bytes()[:size/2])
	must(t, errors.Join(err, conn.Close()))

	wait.Until(t, "nginx has logged both uploads", func() bool {
		text, _ := os.ReadFile(log)
		return strings.Count(string(text), "PUT /backups/db ") == 2
	})
	must(t, server.Stop()) // which finishes the requests in progress
	if stored, err := os.ReadFile(filepath.Join(dir, "objects", "backups", "db")); err != nil || string(stored) != "whole" {
		t.Errorf("the object has %d bytes, %v", len(stored), err)
	}
}

// testSeaweedFSBehindNginx requires that the gateway recognizes SeaweedFS without its Server header.
func testSeaweedFSBehindNginx(t *testing.T, server endpoint) {
	url, _ := startNginx(t, server.url)
	s := startGateway(t, url, server.key)
	s.backend.do(t, request{method: "PUT", bucket: workloadBucket + "papers", header: pairs("X-Amz-Bucket-Object-Lock-Enabled", "true")})
	old := s.backend.do(t, request{method: "PUT", bucket: workloadBucket + "papers", key: "doc", body: marker}).header.Get("X-Amz-Version-Id")
	if got := s.gateway.try(t, request{method: "GET", bucket: workloadBucket + "papers", key: "doc.versions/v_" + old}); got.status != 400 || !strings.Contains(got.body, "its own data") {
		t.Errorf("a version as a key: %d %s", got.status, got.body)
	}
}
