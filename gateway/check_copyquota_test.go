package gateway

import (
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/doorward/doorward/api/client"
	"github.com/doorward/doorward/api/portable"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
)

// TestCopiesCountWithTheirSize has a bucket that may store 1000 bytes, and a source of 400.
func TestCopiesCountWithTheirSize(t *testing.T) {
	t.Parallel()
	worldOf(t) // the subtests share it
	for way, change := range map[string]func(*Config){
		"inside": func(*Config) {}, "socket": func(c *Config) { c.Sidecar = overSocket(t) },
	} {
		t.Run(way, func(t *testing.T) {
			_, member, _ := tenant(t, "copying-"+way)
			bucket := "copies-" + way
			s := &shelf{buckets: map[string]bool{}}
			var copies, heads, lists atomic.Int64
			behind := &server{answer: func(w http.ResponseWriter, r *http.Request) {
				source := r.Header.Get("X-Amz-Copy-Source")
				switch object := strings.Count(r.URL.Path, "/") > 1; {
				case object && r.Method == http.MethodHead:
					heads.Add(1)
					switch {
					case strings.HasSuffix(r.URL.Path, "/missing"):
						w.WriteHeader(http.StatusNotFound)
					case strings.HasSuffix(r.URL.Path, "/secret") && r.Header.Get("X-Amz-Server-Side-Encryption-Customer-Key") != "key":
						w.WriteHeader(http.StatusBadRequest)
					case r.URL.Query().Get("versionId") == "old":
						w.Header().Set("Content-Length", "5000")
					default:
						w.Header().Set("Content-Length", "400")
					}
				case object && source != "":
					copies.Add(1)
					fmt.Fprint(w, "<CopyObjectResult/>")
				case r.Method == http.MethodGet && r.URL.Query().Get("list-type") == "2":
					lists.Add(1)
					fmt.Fprint(w, "<ListBucketResult/>")
				case r.Method == http.MethodGet && r.URL.Query().Has("uploads"):
					fmt.Fprint(w, "<ListMultipartUploadsResult/>")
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
			measureAfter := measuring(t, gateway)
			measure := func(want int64) {
				t.Helper()
				settle(t)
				measureAfter(0)
				if lists.Load() != want {
					t.Fatalf("the bucket was listed %d times, want %d", lists.Load(), want)
				}
			}
			try := func(step, target, source string, status int, want string, fields ...string) {
				t.Helper()
				before := copies.Load()
				fields = append([]string{"X-Amz-Copy-Source", "/" + bucket + "/" + source}, fields...)
				got, text := send(t, request(t, member, "PUT", front, "/"+bucket+"/"+target, sigv4.HexBody(nil), nil, fields...))
				if got != status || !strings.Contains(text, want) || copies.Load()-before != int64(min(1, max(0, 300-status))) {
					t.Errorf("%s: %d %.300s, and %d copies; want %d %s", step, got, text, copies.Load()-before, status, want)
				}
			}
			if got, text := send(t, request(t, member, "PUT", front, "/"+bucket, sigv4.HexBody(nil), nil)); got != 200 {
				t.Fatal(got, text)
			}
			measure(0)
			try("without a quota", "a", "source", 200, "")
			if heads.Load() != 0 {
				t.Error("without a quota, the size of a source is asked for")
			}
			quota := portable.Limits{Storage: 1000}
			if _, err := client.Change(t.Context(), operator(t), v1.UpdateAccount, v1.AccountChange{Limits: &quota}, v1.AccountName.Is("copying-"+way)); err != nil {
				t.Fatal(err)
			}
			measure(1) // though others are not due
			measure(1)
			try("what fits", "a", "source", 200, "")
			try("a version that does not", "a", "source?versionId=old", 403, "<Code>QuotaExceeded</Code>")
			try("a version onto its own key", "source", "source?versionId=old", 403, "bucket undelete")
			try("a version onto another key", "a", "source?versionId=old", 403, "Delete objects and their old versions")
			try("a part", "a?partNumber=1&uploadId=u", "source", 200, "")
			try("a part of a part", "a?partNumber=1&uploadId=u", "source", 200, "", "X-Amz-Copy-Source-Range", "bytes=10-109")
			try("one byte too many", "a?partNumber=1&uploadId=u", "source", 403, "QuotaExceeded", "X-Amz-Copy-Source-Range", "bytes=0-99")
			try("an object onto itself, for another type", "source", "source", 200, "", "X-Amz-Metadata-Directive", "REPLACE")
			try("a source that is encrypted with another key", "a", "secret", 400, "did not report the size", "X-Amz-Copy-Source-Server-Side-Encryption-Customer-Key", "guessed")
			try("with the right one", "a", "secret", 403, "QuotaExceeded", "X-Amz-Copy-Source-Server-Side-Encryption-Customer-Key", "key")
			measureAfter(0)
			if percent := gateway.QuotaPercents(); percent[bucket] < 90 {
				t.Errorf("with 900 of 1000 bytes: %v", percent)
			}
			quota.Storage = 1
			if _, err := client.Change(t.Context(), operator(t), v1.UpdateAccount, v1.AccountChange{Limits: &quota}, v1.AccountName.Is("copying-"+way)); err != nil {
				t.Fatal(err)
			}
			settle(t)
			try("a version onto its own key, which the sidecar rejects", "source", "source?versionId=old", 403, "bucket undelete")
		})
	}
}
