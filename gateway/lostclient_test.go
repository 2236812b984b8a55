package gateway

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"testing/iotest"

	"github.com/doorward/doorward/authz/sigv4"
)

// Status counts each response of 500 or above against the S3 server.
func TestAFailedClientConnectionIsNoServerError(t *testing.T) {
	t.Parallel()
	as := user(t, "disconnected", everything)
	var last Record
	behind := &server{}
	g := newFront(t, behind, func(c *Config) { c.Observe = func(r *Record) { last = *r } }).Config.Handler
	const large = 1 << 20
	chunked := []string{"X-Amz-Trailer", "x-amz-checksum-crc32", "X-Amz-Decoded-Content-Length", strconv.Itoa(large)}
	for name, row := range map[string]struct {
		method, target, payload string
		length                  int64
		fields                  []string
	}{
		"a small upload":            {"PUT", "/bucket/k", sigv4.UnsignedPayload, 100, nil},
		"a large upload":            {"PUT", "/bucket/k", sigv4.UnsignedPayload, large, nil},
		"an upload with a checksum": {"PUT", "/bucket/k", sigv4.UnsignedPayload, large, []string{"X-Amz-Checksum-Crc32", "AAAAAA=="}},
		"an upload with a trailer":  {"PUT", "/bucket/k", "STREAMING-UNSIGNED-PAYLOAD-TRAILER", large + 100, chunked},
		"tags":                      {"PUT", "/bucket/k?tagging", sigv4.UnsignedPayload, 100, nil},
		"a batch deletion":          {"POST", "/bucket?delete", sigv4.UnsignedPayload, 100, nil},
	} {
		for _, failure := range []error{syscall.ECONNRESET, os.ErrDeadlineExceeded, io.ErrUnexpectedEOF} {
			r := httptest.NewRequestWithContext(t.Context(), row.method, row.target, io.MultiReader(strings.NewReader("10000\r\nx"), iotest.ErrReader(failure)))
			r.Header = request(t, as, row.method, "http://"+r.Host, row.target, row.payload, nil, row.fields...).Header
			r.ContentLength = row.length
			g.ServeHTTP(httptest.NewRecorder(), r)
			if last.Status != http.StatusBadRequest || last.Code != sigv4.IncompleteBody {
				t.Errorf("%s, %v: %d %s", name, failure, last.Status, last.Code)
			}
		}
	}
}
