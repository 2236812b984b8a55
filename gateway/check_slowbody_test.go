package gateway

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/doorward/doorward/api/client"
	"github.com/doorward/doorward/api/portable"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/wait"
	"github.com/doorward/doorward/sidecar"
	"github.com/doorward/doorward/sidecar/protocol"
)

// countingSidecar counts the queries of a gateway.
type countingSidecar struct {
	Sidecar
	queries, counted, turns atomic.Int32
	beforeTurn              func() // may be nil
}

func (s *countingSidecar) AuthorizeObjects(ctx context.Context, q *sidecar.Request, d *sidecar.Decision, each func(*sidecar.Decision)) {
	s.Sidecar.AuthorizeObjects(ctx, q, d, each)
	if q.Counts && d.Effect != authz.Need {
		s.counted.Add(1)
	}
	s.queries.Add(1)
}

func (s *countingSidecar) Turn(ctx context.Context, t *protocol.Turn) (protocol.TurnAnswer, error) {
	s.turns.Add(int32(t.Requests))
	if s.beforeTurn != nil && t.Requests > 0 {
		s.beforeTurn()
	}
	return s.Sidecar.Turn(ctx, t)
}

// scriptedSidecar returns scripted decisions. It needs no store, so it can run on a virtual clock.
type scriptedSidecar struct {
	Sidecar
	decide func(*sidecar.Request) sidecar.Decision
}

func (s scriptedSidecar) AuthorizeObjects(_ context.Context, q *sidecar.Request, d *sidecar.Decision, _ func(*sidecar.Decision)) {
	*d = s.decide(q)
}

func (scriptedSidecar) Stored(context.Context, []protocol.Stored) ([]protocol.StoredAnswer, error) {
	return nil, nil
}

// drainingServer reads a whole body, and then responds.
type drainingServer struct{}

func (drainingServer) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Body != nil {
		if _, err := io.Copy(io.Discard, r.Body); err != nil {
			return nil, err
		}
	}
	return still{}.RoundTrip(r)
}

// pause is a reader that calls a function, and is then at its end.
type pause func()

func (p pause) Read([]byte) (int, error) {
	p()
	return 0, io.EOF
}

// withhold returns a body whose last byte follows a call of meanwhile.
func withhold(body string, meanwhile func()) io.Reader {
	return io.MultiReader(strings.NewReader(body[:len(body)-1]), pause(meanwhile), strings.NewReader(body[len(body)-1:]))
}

func TestOnlyASlowRequestMakesAFurtherQuery(t *testing.T) {
	t.Parallel()
	allowed := sidecar.Decision{Effect: authz.Allow, Action: "s3:PutObject", Bucket: "bucket", Key: "k", AccessKey: "AKIA", BucketAccount: iam.FirstAccount}
	unavailable := sidecar.Decision{Refusal: errOldSidecar}
	const fast, size = slowRequest - 1, 2 * maxSmallUpload
	for _, row := range []struct {
		name, method    string
		size            int
		delay           time.Duration
		first, later    sidecar.Decision
		queries, status int
	}{
		{"a download", "GET", 0, 0, allowed, unavailable, 1, 200},
		{"a download whose decision is slow", "GET", 0, slowRequest, allowed, unavailable, 1, 200},
		{"a download with a fast body", "GET", 1, fast, allowed, unavailable, 1, 200},
		{"a download with a slow body", "GET", 1, slowRequest, allowed, allowed, 2, 200},
		{"a download with a slow body, without a sidecar", "GET", 1, slowRequest, allowed, unavailable, 2, 503},
		{"a download with a body that exceeds the buffer", "GET", maxDocument + 1, 0, allowed, allowed, 1, 400},
		{"an empty upload", "PUT", 0, 0, allowed, unavailable, 1, 200},
		{"a fast upload", "PUT", size, fast, allowed, unavailable, 1, 200},
		{"a slow upload", "PUT", size, slowRequest, allowed, allowed, 2, 200},
		{"a slow upload without a sidecar", "PUT", size, slowRequest, allowed, unavailable, 1 + int(confirmTimeout/confirmRetry), 503},
	} {
		synctest.Test(t, func(t *testing.T) {
			counter := &countingSidecar{}
			counter.Sidecar = scriptedSidecar{decide: func(*sidecar.Request) sidecar.Decision {
				if row.size == 0 {
					time.Sleep(row.delay)
				}
				if counter.queries.Load() == 0 {
					return row.first
				}
				return row.later
			}}
			g, err := New(Config{Sidecar: counter, Backend: backend("own"), Key: sigv4.Credentials{AccessKeyID: backendKey}, Transport: drainingServer{}})
			if err != nil {
				t.Fatal(err)
			}
			var body io.Reader = http.NoBody
			if row.size > 0 {
				body = withhold(strings.Repeat("x", row.size), func() { time.Sleep(row.delay) })
			}
			r := request(t, sigv4.Credentials{}, row.method, "http://gateway", "/bucket/k", "", body)
			r.RequestURI, r.ContentLength = "/bucket/k", int64(row.size)
			w := deaf{header: http.Header{}}
			g.ServeHTTP(&w, r)
			if got := int(counter.queries.Load()); got != row.queries || w.status != row.status {
				t.Errorf("%s: status %d after %d queries, want %d after %d", row.name, w.status, got, row.status, row.queries)
			}
		})
	}
}

// sendSlowly sends a request whose last byte follows the first decision, a call of meanwhile, and a delay.
func sendSlowly(t *testing.T, counter *countingSidecar, as sigv4.Credentials, front, line, body string, meanwhile func()) (status int, text string) {
	t.Helper()
	method, target, _ := strings.Cut(line, " ")
	before := counter.queries.Load()
	r := request(t, as, method, front, target, sigv4.UnsignedPayload, withhold(body, func() {
		wait.Until(t, "the request is decided", func() bool { return counter.queries.Load() > before })
		meanwhile()
		time.Sleep(slowRequest)
	}))
	r.ContentLength = int64(len(body))
	return send(t, r)
}

func TestASlowRequestIsDecidedWithTheTagsAtItsEnd(t *testing.T) {
	t.Parallel()
	as := user(t, "tag-reader", `"Effect":"Allow","Action":"s3:GetObject","Resource":"*","Condition":{"StringEquals":{"s3:ExistingObjectTag/class":"open"}}`)
	counter := &countingSidecar{Sidecar: Inside{worldOf(t).authorizer}}
	var class atomic.Value
	var tagReads atomic.Int32
	front := front(t, &server{answer: func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Has("tagging") {
			fmt.Fprintf(w, "<Tagging><TagSet><Tag><Key>class</Key><Value>%s</Value></Tag></TagSet></Tagging>", class.Load())
			tagReads.Add(1)
		}
	}}, func(c *Config) { c.Sidecar = counter })
	for later, want := range map[string]int{"open": http.StatusOK, "secret": http.StatusForbidden} {
		class.Store("open")
		tagReads.Store(0)
		status, text := sendSlowly(t, counter, as, front, "GET /bucket/k", "  ", func() {
			wait.Until(t, "the tags are read", func() bool { return tagReads.Load() > 0 })
			class.Store(later)
		})
		if status != want {
			t.Errorf("with the class %s: %d %s", later, status, text)
		}
	}
}

// The request has not counted against the limits of its bucket.
func TestADeniedListOfDeletionsIsNotDecidedAgain(t *testing.T) {
	t.Parallel()
	as := user(t, "reader", `"Effect":"Allow","Action":"s3:GetObject","Resource":"*"`)
	counter := &countingSidecar{Sidecar: Inside{worldOf(t).authorizer}}
	front := front(t, &server{}, func(c *Config) { c.Sidecar = counter })
	_, text := sendSlowly(t, counter, as, front, "POST /bucket?delete", "<Delete><Object><Key>k</Key></Object></Delete>", func() {})
	if queries := counter.queries.Load(); queries != 2 || !strings.Contains(text, "AccessDenied") { // without and with the body
		t.Errorf("after %d queries: %s", queries, text)
	}
}

func limitUser(t *testing.T, name string) {
	t.Helper()
	if _, err := client.Change(t.Context(), operator(t), v1.LimitUser, portable.Limits{Requests: 1e6}, v1.UserName.Is(name)); err != nil {
		t.Fatal(err)
	}
	settle(t)
}

func deleteKey(t *testing.T, name string, key sigv4.Credentials) {
	if _, err := operator(t).DeleteAccessKey(t.Context(), name, key.AccessKeyID); err != nil {
		t.Error(err)
	}
	settle(t)
}

func TestASlowRequestCountsOnceAndItsRejectionIsLogged(t *testing.T) {
	t.Parallel()
	worldOf(t)
	var users int
	for _, row := range []struct{ line, body, operation string }{
		{"DELETE /bucket/k", "  ", "DeleteObject"},
		{"PUT /bucket/k", "small", "PutObject"},
		{"PUT /bucket/k", strings.Repeat("x", 2*maxSmallUpload), "PutObject"},
	} {
		for _, isRevoked := range []bool{false, true} {
			users++
			name := fmt.Sprint("slow-", users)
			as := user(t, name, everything)
			limitUser(t, name)
			counter, behind, records := &countingSidecar{Sidecar: overSocket(t)}, &server{}, make(chan Record, 2)
			var log linkLog
			front := front(t, behind, func(c *Config) {
				c.Sidecar, c.AccessLog.RequestLog, c.Observe = counter, &log, func(r *Record) { records <- *r }
			})
			status, text := sendSlowly(t, counter, as, front, row.line, row.body, func() {
				if isRevoked {
					deleteKey(t, name, as)
				}
			})
			record := <-records
			if counter.counted.Load() != 1 || counter.turns.Load() != 1 || len(records) > 0 || record.AccessKey != as.AccessKeyID {
				t.Errorf("%s: %d counted decisions and %d turns, with the record %+v", row.line, counter.counted.Load(), counter.turns.Load(), record)
			}
			if (status == http.StatusForbidden) != isRevoked || record.Refused != isRevoked || (behind.forwarded() == 0) != isRevoked {
				t.Errorf("%s, revoked: %t: %d %s, with the record %+v", row.line, isRevoked, status, text, record)
			}
			line := log.String()
			if strings.Contains(line, `"denied"`) != isRevoked || !strings.Contains(line, string(as.AccessKeyID)) || !strings.Contains(line, `"`+row.operation+`"`) {
				t.Errorf("%s, revoked: %t: the log has %s", row.line, isRevoked, line)
			}
		}
	}
}

func TestAQueuedRequestDoesNotOutwaitARevocation(t *testing.T) {
	t.Parallel()
	for _, method := range []string{"DELETE", "PUT"} {
		as := user(t, "queued-"+method, everything)
		limitUser(t, "queued-"+method)
		behind := &server{}
		counter := &countingSidecar{Sidecar: Inside{worldOf(t).authorizer}, beforeTurn: sync.OnceFunc(func() {
			deleteKey(t, "queued-"+method, as)
			time.Sleep(slowRequest)
		})}
		front := front(t, behind, func(c *Config) { c.Sidecar = counter })
		if status, text := send(t, request(t, as, method, front, "/bucket/k", sigv4.UnsignedPayload, nil)); status != http.StatusForbidden || behind.forwarded() > 0 {
			t.Errorf("%s: %d %s; %d requests were forwarded", method, status, text, behind.forwarded())
		}
	}
}

func TestNoPartOfTheEndOfARejectedUploadCanBeRead(t *testing.T) {
	t.Parallel()
	revoked := scriptedSidecar{decide: func(*sidecar.Request) sidecar.Decision {
		return sidecar.Decision{Refusal: newS3Error(sigv4.InvalidAccessKeyID, http.StatusForbidden, "revoked")}
	}}
	x := &exchange{gateway: &Gateway{config: Config{Sidecar: revoked}}, in: new(http.Request)}
	out := &http.Request{Header: http.Header{}, ContentLength: 1000}
	x.server = &dialect{}
	x.frame(out, addTrailer(strings.NewReader(strings.Repeat("x", 1000))), ownTrailer)
	body := &stoppableBody{ReadCloser: out.Body, ctx: t.Context(), left: out.ContentLength, upload: x}
	var sent []byte
	for range 2 * out.ContentLength { // a reader that ignores errors
		var b [1]byte
		n, err := body.Read(b[:])
		sent = append(sent, b[:n]...)
		if err == io.EOF {
			t.Fatal("the body ends without an error")
		}
	}
	if len(sent) == 0 || strings.Contains(string(sent), "\r\n0\r\n") {
		t.Errorf("the server got %q", sent)
	}
}

func TestOnlyARevocationEndsADownload(t *testing.T) {
	t.Parallel()
	const size = 64 << 20
	front := front(t, &server{answer: func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/large") {
			w.Header().Set("Content-Length", fmt.Sprint(size))
			_, _ = w.Write(make([]byte, size))
		}
	}})
	for _, name := range []string{"revoked-reader", "honest-reader"} {
		t.Run(name, func(t *testing.T) {
			as := user(t, name, everything)
			response, err := http.DefaultClient.Do(request(t, as, "GET", front, "/bucket/large", sigv4.UnsignedPayload, nil))
			if err != nil {
				t.Fatal(err)
			}
			defer response.Body.Close()
			isRevoked := name == "revoked-reader"
			if isRevoked {
				deleteKey(t, name, as)
			}
			// The reader is slow until its download breaks, or has outlasted two confirmations.
			var received, n int64
			for began := time.Now(); err == nil && time.Since(began) < 5*downloadInterval/2; time.Sleep(50 * time.Millisecond) {
				n, err = io.CopyN(io.Discard, response.Body, 100<<10)
				received += n
			}
			rest, _ := io.Copy(io.Discard, response.Body)
			if isRevoked == (received+rest == size) {
				t.Errorf("%d bytes were received: %v", received+rest, err)
			}
		})
	}
}
