package accesslog

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar"
	"github.com/doorward/doorward/sidecar/protocol"
)

// TestSizeOfAnEvent measures the stored bytes per request, and holds the table of docs/activity.md to the results within 10%.
// go test -v prints them.
func TestSizeOfAnEvent(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../../docs/activity.md")
	if err != nil {
		t.Fatal(err)
	}
	datedKey := func(r *rand.Rand) string {
		return fmt.Sprintf("2026/%02d/%02d/IMG_%04d.jpg", 1+r.IntN(12), 1+r.IntN(28), r.IntN(10000))
	}
	hashedKey := func(r *rand.Rand) string {
		return fmt.Sprintf("data/%016x%016x%016x%016x", r.Uint64(), r.Uint64(), r.Uint64(), r.Uint64())
	}
	for _, row := range []struct {
		name              string
		flushes, requests int // requests per flush
		newKey            func(*rand.Rand) string
	}{
		{"busy, with keys such as `2026/03/14/IMG_0042.jpg`", 1, 10_000, datedKey},
		{"busy, with keys of 64 random hexadecimal digits", 1, 10_000, hashedKey},
		{"one request every 5 minutes", 100, 1, datedKey},
	} {
		stored, uncompressed := measureUploads(t, row.flushes, row.requests, row.newKey)
		t.Logf("%s: %d bytes stored, %d bytes in request_log", row.name, stored, uncompressed)
		cell := regexp.MustCompile(regexp.QuoteMeta("| "+row.name+" | ") + `(\d+) `).FindSubmatch(page)
		if cell == nil {
			t.Errorf("docs/activity.md has no row for %q", row.name)
			continue
		}
		documented, _ := strconv.Atoi(string(cell[1]))
		if difference := max(stored-documented, documented-stored); difference > documented/10 {
			t.Errorf("%s: %d bytes per request, but docs/activity.md has %d", row.name, stored, documented)
		}
	}
}

// measureUploads logs uploads, and returns the bytes per request in the bucket and in the request log.
func measureUploads(t *testing.T, flushes, requests int, newKey func(*rand.Rand) string) (stored, uncompressed int) {
	t.Helper()
	var requestLog bytes.Buffer
	w := newWorld()
	log := w.startWith(Config{Gateway: "s3-1", RequestLog: &requestLog}, defaultLimits)
	random := rand.New(rand.NewPCG(1, 1))
	interval := DefaultFlush / time.Duration(requests)
	for range flushes {
		for range requests {
			at := w.pass(time.Duration(random.Int64N(int64(2 * interval))))
			log.Record(newUpload(random, newKey(random), at))
		}
		if err := log.Flush(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	for key, content := range w.objects {
		if strings.HasSuffix(key, ".json.gz") {
			stored += len(content)
		}
	}
	total := flushes * requests
	return stored / total, requestLog.Len() / total
}

// newUpload returns an upload over TLS by one of 500 users, each with an address, an access key and an ID of its own.
func newUpload(random *rand.Rand, key string, at time.Time) *Request {
	const userAgent = "aws-sdk-go-v2/1.47.7 ua/2.1 os/linux lang/go#1.26.8 md/GOOS#linux md/GOARCH#amd64 api/s3#1.114.8 m/E,e"
	user := random.IntN(500)
	ids := rand.New(rand.NewPCG(uint64(user), 0))
	credential := protocol.Credential{PrincipalID: fmt.Sprintf("AIDA%016X", ids.Uint64())}
	return &Request{
		In: &http.Request{
			Method: http.MethodPut, URL: &url.URL{}, Header: http.Header{"User-Agent": {userAgent}},
			RemoteAddr: fmt.Sprintf("10.1.%d.%d:%d", user/250, user%250, 32768+random.IntN(28000)),
		},
		Question: &sidecar.Request{Secure: true, TLSVersion: "1.3"},
		Decision: &sidecar.Decision{
			Effect: authz.Allow, Action: "s3:PutObject", Bucket: "photos", Key: key, Account: physics, BucketAccount: physics,
			Principal: iam.ARN(fmt.Sprintf("arn:aws:iam::%s:user/user-%d", physics, user)),
			AccessKey: iam.AccessKeyID(fmt.Sprintf("AKIA%016X", ids.Uint64())), Provenance: credential.Pack(),
		},
		Began: at, Took: time.Duration(random.Int64N(int64(time.Second))), ID: fmt.Sprintf("%016X", random.Uint64()),
		Status: http.StatusOK, Received: random.Int64N(10 << 20),
	}
}
