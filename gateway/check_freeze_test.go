package gateway

import (
	"context"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar"
)

// placing is a sidecar that reports the placement that a test sets.
type placing struct {
	Sidecar
	placement *atomic.Pointer[sidecar.Placement] // nil: the sidecar fails
}

func (p placing) AuthorizeObjects(ctx context.Context, q *sidecar.Request, d *sidecar.Decision, each func(*sidecar.Decision)) {
	placement := p.placement.Load()
	if placement == nil {
		*d = sidecar.Decision{Refusal: errOldSidecar}
		return
	}
	p.Sidecar.AuthorizeObjects(ctx, q, d, each)
	d.Placement = *placement
}

func TestAWriteIsNotAcknowledgedAfterItsBucketWasFrozen(t *testing.T) {
	t.Parallel()
	as := user(t, "overtaken", everything)
	writable := &sidecar.Placement{IsNamed: true, Backend: iam.MainBackend}
	var placement, afterwards atomic.Pointer[sidecar.Placement]
	behind := &server{answer: func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet && r.URL.Query().Has("tagging") {
			io.WriteString(w, "<Tagging/>")
		} else if r.Method != http.MethodHead {
			placement.Store(afterwards.Load())
		}
	}}
	front := front(t, behind, func(c *Config) { c.Sidecar = placing{c.Sidecar, &placement} })
	copied := []string{"X-Amz-Copy-Source", "bucket/a"}
	for _, row := range []struct {
		call, body string
		fields     []string
	}{
		{call: "GET /bucket/k"},
		{call: "PUT /bucket/k", body: "small"},
		{call: "PUT /bucket/k", body: strings.Repeat("large", maxSmallUpload)},
		{call: "PUT /bucket/k", fields: copied},
		{call: "POST /bucket/k?uploads"},
		{call: "PUT /bucket/k?uploadId=u&partNumber=1", body: "part"},
		{call: "PUT /bucket/k?uploadId=u&partNumber=1", fields: copied},
		{call: "POST /bucket/k?uploadId=u", body: "<CompleteMultipartUpload/>"},
		{call: "DELETE /bucket/k"},
		{call: "POST /bucket?delete", body: "<Delete><Object><Key>k</Key></Object></Delete>"},
		{call: "DELETE /bucket/k?tagging"},
		{call: "PUT /bucket?versioning", body: "<VersioningConfiguration/>"},
	} {
		method, target, _ := strings.Cut(row.call, " ")
		for state, next := range map[string]*sidecar.Placement{
			"writable": writable, "frozen": {IsNamed: true, Backend: iam.MainBackend, Frozen: true}, "moved": {IsNamed: true, Backend: "other"}, "unknown": nil,
		} {
			placement.Store(writable)
			afterwards.Store(next)
			want := http.StatusServiceUnavailable
			if next == writable || method == http.MethodGet {
				want = http.StatusOK
			}
			if status, text := send(t, request(t, as, method, front, target, sigv4.UnsignedPayload, strings.NewReader(row.body), row.fields...)); status != want {
				t.Errorf("%s %v, while the bucket becomes %s: %d %s, want %d", row.call, row.fields, state, status, text, want)
			}
		}
	}
}

func TestABucketAtAnUnknownServerIsServedByNoOther(t *testing.T) {
	t.Parallel()
	var placement atomic.Pointer[sidecar.Placement]
	placement.Store(&sidecar.Placement{IsNamed: true, Backend: "other"})
	behind := &server{}
	front := front(t, behind, func(c *Config) { c.Sidecar = placing{c.Sidecar, &placement} })
	status, text := send(t, request(t, worldOf(t).root, "GET", front, "/bucket/k", sigv4.UnsignedPayload, nil))
	if status != http.StatusServiceUnavailable || !strings.Contains(text, "more_backends") || behind.forwarded() > 0 {
		t.Errorf("%d %s, and the first server got %d requests", status, text, behind.forwarded())
	}
}

func TestTheResultOfAWriteIsWithheldUntilItIsConfirmed(t *testing.T) {
	const padding, result = `<?xml version="1.0"?>` + "\n  ", "<CopyObjectResult></CopyObjectResult>"
	for _, verdict := range []error{nil, errMoved} {
		parts := []io.Reader{}
		for _, text := range []string{padding[:len(padding)-2], " ", " ", result[:5], result[5:]} {
			parts = append(parts, strings.NewReader(text))
		}
		from := io.MultiReader(parts...)
		got, err := io.ReadAll(&confirmedBody{ReadCloser: io.NopCloser(from), confirm: func() error {
			if rest, _ := io.ReadAll(from); len(rest) > 0 {
				t.Errorf("the write is confirmed before the server has sent %q", rest)
			}
			return verdict
		}})
		if want := map[bool]string{true: padding + result, false: padding}[verdict == nil]; string(got) != want || err != verdict {
			t.Errorf("%q, %v; want %q, %v", got, err, want, verdict)
		}
	}
}
