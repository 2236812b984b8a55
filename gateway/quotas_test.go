package gateway

import (
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/doorward/doorward/api/client"
	"github.com/doorward/doorward/api/portable"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar/protocol"
)

// measuring returns a function that advances the clock of a scheduler, and measures the buckets that are then due.
func measuring(t *testing.T, g *Gateway) func(time.Duration) {
	now := time.Now()
	scheduler := g.newScheduler(g.first, func() time.Time { return now })
	return func(pause time.Duration) {
		t.Helper()
		now = now.Add(pause)
		if err := scheduler.Poll(t.Context()); err != nil {
			t.Fatal(err)
		}
		scheduler.Wait()
	}
}

// TestQuotasHold has an S3 server that says how much there is, and an account that may store 1000 bytes in two
// buckets.
func TestQuotasHold(t *testing.T) {
	t.Parallel()
	worldOf(t) // the subtests share it
	for way, change := range map[string]func(*Config){
		"inside": func(*Config) {}, "socket": func(c *Config) { c.Sidecar = overSocket(t) },
	} {
		t.Run(way, func(t *testing.T) {
			_, member, _ := tenant(t, "storing-"+way)
			_, neighbour, _ := tenant(t, "aside-"+way)
			bucket := "full-" + way
			var stored, parts, uploads atomic.Int64
			stored.Store(600)
			s := &shelf{buckets: map[string]bool{}}
			behind := &server{answer: func(w http.ResponseWriter, r *http.Request) {
				q := r.URL.Query()
				switch {
				case r.Method == http.MethodGet && q.Get("list-type") == "2" && q.Get("continuation-token") == "":
					fmt.Fprint(w, `<ListBucketResult><IsTruncated>true</IsTruncated><NextContinuationToken>a +/=</NextContinuationToken><Contents><Key>a</Key><Size>100</Size></Contents></ListBucketResult>`)
				case r.Method == http.MethodGet && q.Get("continuation-token") == "a +/=":
					fmt.Fprintf(w, `<ListBucketResult><Contents><Key>b</Key><Size>%d</Size></Contents></ListBucketResult>`, stored.Load()-100)
				case r.Method == http.MethodGet && q.Has("uploads"):
					fmt.Fprint(w, `<ListMultipartUploadsResult><Upload><Key>a b/c</Key><UploadId>u+1</UploadId></Upload></ListMultipartUploadsResult>`)
				case r.Method == http.MethodGet && q.Get("uploadId") == "u+1":
					fmt.Fprintf(w, `<ListPartsResult><Part><Size>%d</Size></Part></ListPartsResult>`, parts.Load())
				case r.Method == http.MethodPut && strings.Count(r.URL.Path, "/") > 1:
					uploads.Add(1)
				default:
					s.answer(w, r)
				}
			}}
			var gateway *Gateway
			front := front(t, behind, withStore(t), change, func(c *Config) {
				c.MeasureQuotasOnly = true
				g, err := New(*c)
				if err != nil {
					t.Fatal(err)
				}
				g.first.detected.Store(&dialect{})
				gateway = g
			})
			measureAfter, pause := measuring(t, gateway), 48*time.Hour
			measure := func() {
				t.Helper()
				settle(t)
				measureAfter(pause)
			}
			ask := func(step string, who sigv4.Credentials, method, path string, size, status int, want string) {
				t.Helper()
				body := strings.Repeat("x", size)
				before := uploads.Load()
				got, text := send(t, request(t, who, method, front, path, sigv4.HexBody([]byte(body)), strings.NewReader(body)))
				if got != status || !strings.Contains(text, want) {
					t.Errorf("%s: %d %.300s, want %d %s", step, got, text, status, want)
				}
				if status >= 300 && uploads.Load() != before {
					t.Errorf("%s: the server got it", step)
				}
			}
			ask("a new bucket", member, "PUT", "/"+bucket, 0, 200, "")
			quota := portable.Limits{Storage: 1000, Buckets: 2}
			if _, err := client.Change(t.Context(), operator(t), v1.UpdateAccount, v1.AccountChange{Limits: &quota}, v1.AccountName.Is("storing-"+way)); err != nil {
				t.Fatal(err)
			}
			settle(t)
			measure()
			ask("what fits", member, "PUT", "/"+bucket+"/a", 300, 200, "")
			ask("a byte too many", member, "PUT", "/"+bucket+"/a", 101, 403, "<Code>QuotaExceeded</Code>")
			body := strings.Repeat("x", 101)
			small := request(t, member, "PUT", front, "/"+bucket+"/a", sigv4.HexBody([]byte(body)), strings.NewReader(body), "X-Amz-Decoded-Content-Length", "1")
			if got, text := send(t, small); got != 403 || !strings.Contains(text, "QuotaExceeded") {
				t.Errorf("a body that is said to be smaller: %d %.300s", got, text)
			}
			ask("a part too many", member, "PUT", "/"+bucket+"/a?partNumber=1&uploadId=u", 101, 403, "QuotaExceeded")
			ask("an upload of another account", neighbour, "PUT", "/"+bucket+"/a", 101, 403, "AccessDenied")
			ask("a download", member, "GET", "/"+bucket+"?location", 0, 200, "")
			ask("a second bucket", member, "PUT", "/second-"+way, 0, 200, "")
			ask("a third one before it is measured", member, "PUT", "/third-"+way, 0, 403, "QuotaExceeded")
			ask("the end of the second one", member, "DELETE", "/second-"+way, 0, 204, "")
			ask("one in its place", member, "PUT", "/second-"+way, 0, 200, "")
			parts.Store(150)
			measure()
			ask("a third bucket", member, "PUT", "/third-"+way, 0, 403, "QuotaExceeded")
			stored.Store(100) // of each of the two
			parts.Store(0)
			measure()
			ask("after most was deleted", member, "PUT", "/"+bucket+"/a", 700, 200, "")
			parts.Store(350) // in each
			measure()
			ask("beside the parts of an upload", member, "PUT", "/"+bucket+"/a", 101, 403, "QuotaExceeded")
			parts.Store(0)
			measure()
			ask("after it was aborted", member, "PUT", "/"+bucket+"/a", 101, 200, "")

			restart := func() { // of the sidecar, which forgets what was measured
				for _, name := range []string{bucket, "second-" + way} {
					worldOf(t).authorizer.Stored(&protocol.Stored{Bucket: name, Gone: true})
				}
			}
			restart()
			ask("most of a quota after a restart", member, "PUT", "/"+bucket+"/a", 900, 200, "")
			ask("the rest before the bucket is measured", member, "PUT", "/"+bucket+"/a", 101, 403, "QuotaExceeded")
			pause = 0
			measure()
			ask("what fits once it is", member, "PUT", "/"+bucket+"/a", 800, 200, "")
			ask("a byte too many again", member, "PUT", "/"+bucket+"/a", 1, 403, "QuotaExceeded")
		})
	}
}

// TestBucketsWithoutAQuotaAreMeasured too, for people to see, and what is gone is not shown.
func TestBucketsWithoutAQuotaAreMeasured(t *testing.T) {
	t.Parallel()
	worldOf(t) // the subtests share it
	for way, change := range map[string]func(*Config){"inside": func(*Config) {}, "socket": func(c *Config) { c.Sidecar = overSocket(t) }} {
		t.Run(way, func(t *testing.T) {
			var gone atomic.Bool
			bucket, gateway := "seen-"+way, (*Gateway)(nil)
			s := &shelf{buckets: map[string]bool{bucket: true}}
			front(t, &server{answer: func(w http.ResponseWriter, r *http.Request) {
				switch q := r.URL.Query(); {
				case q.Get("list-type") == "2":
					fmt.Fprint(w, `<ListBucketResult><Contents><Key>a</Key><Size>100</Size></Contents></ListBucketResult>`)
				case q.Has("uploads"):
					fmt.Fprint(w, `<ListMultipartUploadsResult></ListMultipartUploadsResult>`)
				case gone.Load():
					fmt.Fprint(w, `<ListAllMyBucketsResult></ListAllMyBucketsResult>`)
				default:
					s.answer(w, r)
				}
			}}, change, func(c *Config) {
				g, err := New(*c)
				if err != nil {
					t.Fatal(err)
				}
				g.first.detected.Store(&dialect{})
				gateway = g
			})
			measureAfter := measuring(t, gateway)
			told := func(step string, want iam.Stored) {
				t.Helper()
				measureAfter(48 * time.Hour)
				for _, got := range worldOf(t).authorizer.Measured(1000) {
					want.At = got.At
					if got == want && got.At != 0 {
						return
					}
				}
				t.Errorf("%s: the store is not told %+v", step, want)
			}
			told("a bucket", iam.Stored{Bucket: bucket, Account: iam.FirstAccount, Bytes: 100, Objects: 1})
			gone.Store(true)
			told("once it is gone", iam.Stored{Bucket: bucket})
		})
	}
}

// It is not parallel, because its polls would make the shared sidecar forget the new buckets of other tests.
func TestAWriteEndsThePauseOfAnIdleBucket(t *testing.T) {
	_, member, _ := tenant(t, "idling")
	_, stranger, _ := tenant(t, "waking")
	var seconds, listings atomic.Int64
	s := &shelf{buckets: map[string]bool{}}
	behind := &server{answer: func(w http.ResponseWriter, r *http.Request) {
		switch q := r.URL.Query(); {
		case q.Has("list-type"):
			fmt.Fprint(w, "<ListBucketResult/>")
		case q.Has("uploads"):
			if r.URL.Path == "/idling-0" {
				listings.Add(1)
			}
			fmt.Fprint(w, "<ListMultipartUploadsResult/>")
		case strings.Count(r.URL.Path, "/") == 1:
			s.answer(w, r)
		}
	}}
	finished := make(chan struct{}, 1)
	f := newFront(t, behind, withStore(t), func(c *Config) { c.Observe = func(*Record) { finished <- struct{}{} } })
	f.Start()
	ask := func(who sigv4.Credentials, method, path string, size int) {
		send(t, request(t, who, method, f.URL, path, sigv4.UnsignedPayload, strings.NewReader(strings.Repeat("x", size))))
		<-finished
	}
	if _, err := client.Change(t.Context(), operator(t), v1.UpdateAccount, v1.AccountChange{Limits: &portable.Limits{Storage: 1000}}, v1.AccountName.Is("idling")); err != nil {
		t.Fatal(err)
	}
	g := f.Config.Handler.(*Gateway)
	scheduler := g.newScheduler(g.first, func() time.Time { return time.Unix(seconds.Add(1), 0) }) // each page takes a second
	isMeasuredAfter := func(pause int64) bool {
		listings.Store(0)
		seconds.Add(pause)
		if err := scheduler.Poll(t.Context()); err != nil {
			t.Fatal(err)
		}
		scheduler.Wait()
		return listings.Load() > 0
	}
	for n := range 20 { // one at a time, because workers would advance each other's clock
		ask(member, "PUT", fmt.Sprint("/idling-", n), 0)
		settle(t)
		isMeasuredAfter(0)
	}
	for _, row := range []struct {
		name         string
		who          sigv4.Credentials
		method, path string
		size         int
		want         bool
	}{
		{"an upload", member, "PUT", "/k", 1, true},
		{"a download", member, "GET", "/k", 0, false},
		{"a denied upload", stranger, "PUT", "/k", 1, false},
		{"a deletion", member, "DELETE", "/k", 0, true},
		{"an aborted upload", member, "DELETE", "/k?uploadId=1", 0, true},
		{"an upload above the quota", member, "PUT", "/k", 2000, true},
	} {
		ask(row.who, row.method, "/idling-0"+row.path, row.size)
		if got := isMeasuredAfter(70); got != row.want {
			t.Errorf("measured after %s: %v", row.name, got)
		}
	}
}
