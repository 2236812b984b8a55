package gateway

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/fileprotocol"
	"github.com/doorward/doorward/sidecar"
)

// restoredAt plays a sidecar whose store was restored, and has no record of one bucket.
type restoredAt struct {
	Sidecar
	cutoff iam.Time
}

func (r restoredAt) AuthorizeObjects(ctx context.Context, q *sidecar.Request, d *sidecar.Decision, each func(*sidecar.Decision)) {
	r.Sidecar.AuthorizeObjects(ctx, q, d, each)
	if d.Bucket != "recorded" {
		d.BucketCutoff = r.cutoff
	}
	if d.CopySource != "" {
		d.SourceCutoff = r.cutoff
	}
}

func (r restoredAt) SeesBuckets(ctx context.Context, q *sidecar.Attested, names []string, d *sidecar.Decision) []bool {
	seen := r.Sidecar.SeesBuckets(ctx, q, names, d)
	for _, name := range names {
		d.Unrecorded, d.BucketCutoff = append(d.Unrecorded, name != "recorded"), r.cutoff
	}
	return seen
}

func TestAClosedBucketIsNotListedCreatedOrMadeATarget(t *testing.T) {
	t.Parallel()
	operator := user(t, "lists-after-a-restore", everything)
	created := iam.At(time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)) // as a shelf reports
	const logging = `<BucketLoggingStatus><LoggingEnabled><TargetBucket>unrecorded</TargetBucket></LoggingEnabled></BucketLoggingStatus>`
	for cutoff, closed := range map[iam.Time]bool{created: true, created + 1000: false} {
		s := &shelf{buckets: map[string]bool{"unrecorded": true, "recorded": true}}
		front := front(t, &server{answer: s.answer}, func(config *Config) { config.Sidecar = restoredAt{config.Sidecar, cutoff} })
		call := func(method, path, body string) (int, string) {
			return send(t, request(t, operator, method, front, path, sigv4.HexBody([]byte(body)), strings.NewReader(body)))
		}
		if _, list := call("GET", "/", ""); !strings.Contains(list, ">recorded<") || strings.Contains(list, ">unrecorded<") == closed {
			t.Errorf("closed: %v; the list is %s", closed, list)
		}
		if status, text := call("PUT", "/unrecorded", ""); closed && !strings.Contains(text, ">BucketAlreadyExists<") || (status == 200) == closed {
			t.Errorf("closed: %v; CreateBucket: %d %s", closed, status, text)
		}
		if status, text := call("PUT", "/recorded?logging", logging); (status == 200) == closed {
			t.Errorf("closed: %v; as the target of logs: %d %s", closed, status, text)
		}
		if status, text := call("PUT", "/new-name", ""); status != 200 {
			t.Errorf("CreateBucket of a new name: %d %s", status, text)
		}
	}
}

func TestUnrecordedBucketsAreClosedIfNewerThanTheRestoredState(t *testing.T) {
	t.Parallel()
	operator := user(t, "after-a-restore", `"Effect":"Allow","Action":"s3:*","Resource":"*"`)
	created := iam.At(time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)) // as a shelf reports
	for _, c := range []struct {
		name, method, path, source string
		cutoff                     iam.Time
		want                       int
	}{
		{"a newer bucket is closed", "GET", "/unrecorded", "", created - 1000, 403},
		{"so is one of the same second", "GET", "/unrecorded", "", created + 999, 403},
		{"it cannot be deleted", "DELETE", "/unrecorded", "", created, 403},
		{"it cannot be copied from", "PUT", "/recorded/copy", "/unrecorded/key", created, 403},
		{"an older bucket is open", "GET", "/unrecorded", "", created + 1000, 200},
		{"an absent bucket is reported as such", "GET", "/absent", "", created, 404},
	} {
		s := &shelf{buckets: map[string]bool{"unrecorded": true, "recorded": true}}
		front := front(t, &server{answer: s.answer}, func(config *Config) { config.Sidecar = restoredAt{config.Sidecar, c.cutoff} })
		r, err := http.NewRequestWithContext(t.Context(), c.method, front+c.path, nil)
		if err != nil {
			t.Fatal(err)
		}
		if c.source != "" {
			r.Header.Set("X-Amz-Copy-Source", c.source)
		}
		if err := sigv4.Presign(r, operator, "us-east-1", sigv4.S3, 60, now()); err != nil {
			t.Fatal(err)
		}
		if status, text := send(t, r); status != c.want || (status == 403) != strings.Contains(text, "doorward bucket assign unrecorded") {
			t.Errorf("%s: %d %s", c.name, status, text)
		}
	}
}

func TestAnUnrecordedBucketStaysClosedWhileItsAgeIsUnknown(t *testing.T) {
	t.Parallel()
	behind := &server{answer: func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/" {
			w.WriteHeader(http.StatusInternalServerError)
		}
	}}
	front := front(t, behind, func(c *Config) { c.Sidecar = restoredAt{c.Sidecar, now()} })
	status, text := send(t, request(t, worldOf(t).root, "GET", front, "/unrecorded/key", sigv4.UnsignedPayload, nil))
	if status != http.StatusServiceUnavailable || behind.forwarded() > 0 {
		t.Errorf("%d %s, and %d requests were forwarded", status, text, behind.forwarded())
	}
}

func TestTheListOfAHungFileServerOpensNoBucketAndClosesNonePermanently(t *testing.T) {
	t.Parallel()
	var isHung atomic.Bool
	isHung.Store(true)
	behind := &server{answer: func(w http.ResponseWriter, r *http.Request) {
		const bucket = "<Bucket><Name>%s</Name><CreationDate>%d-01-01T00:00:00Z</CreationDate></Bucket>"
		year := 2020
		if isHung.Load() {
			w.Header().Set(fileprotocol.IncompleteHeader, "true")
			year = 1970
		}
		fmt.Fprintf(w, "<ListAllMyBucketsResult><Buckets>"+bucket+bucket+"</Buckets></ListAllMyBucketsResult>", "mapped", 2020, "hung", year)
	}}
	front := front(t, behind, func(c *Config) {
		c.Sidecar = restoredAt{c.Sidecar, now()}
		c.sharedFiles = true
	})
	want := func(bucket string, want int) {
		if status, text := send(t, request(t, worldOf(t).root, "GET", front, "/"+bucket+"/key", sigv4.UnsignedPayload, nil)); status != want {
			t.Errorf("%s: %d %s, want %d", bucket, status, text, want)
		}
	}
	want("mapped", 200)
	want("unlisted", 503)
	want("hung", 403)
	isHung.Store(false)
	want("hung", 200)
}

// behind plays a sidecar that times out at once on an index that its store lacks.
type behind struct {
	Sidecar
	world    *world
	timeouts *atomic.Int32
}

func (b behind) AuthorizeObjects(ctx context.Context, q *sidecar.Request, d *sidecar.Decision, each func(*sidecar.Decision)) {
	if q.MinIndex <= b.world.node.View().Index() {
		b.Sidecar.AuthorizeObjects(ctx, q, d, each)
		return
	}
	b.timeouts.Add(1)
	*d = sidecar.Decision{Refusal: &sigv4.Error{Code: sigv4.SlowDown, Status: http.StatusServiceUnavailable, Reason: iam.ReasonIndexNotReached}}
	each(d)
}

func TestTheIndexOfAnAbandonedStoreIsDropped(t *testing.T) {
	t.Parallel()
	reader := user(t, "after-a-keep", `"Effect":"Allow","Action":"s3:*","Resource":"*"`)
	var timeouts atomic.Int32
	abandoned := front(t, &server{}, func(c *Config) { c.Sidecar = behind{c.Sidecar, worldOf(t), &timeouts} }, withIndexOf(t, "180000000000000"))
	if status, text := send(t, request(t, reader, "POST", abandoned, "/?Action=CreateUser", sigv4.UnsignedPayload, nil)); status != 200 {
		t.Fatal(status, text)
	}
	for range 2 {
		if status, text := send(t, request(t, reader, "GET", abandoned, "/photos/key", sigv4.UnsignedPayload, nil)); status != 200 {
			t.Errorf("%d %s", status, text)
		}
	}
	if timeouts.Load() != 1 {
		t.Errorf("%d requests waited for the index, want 1", timeouts.Load())
	}
}

// withIndexOf gives a gateway a store that reports an index for every call.
func withIndexOf(t *testing.T, index string) func(*Config) {
	store := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.Header().Set("X-Doorward-Index", index) }))
	t.Cleanup(store.Close)
	return func(c *Config) { c.Store = &url.URL{Scheme: "http", Host: store.Listener.Addr().String()} }
}
