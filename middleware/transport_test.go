package middleware

import (
	"io"
	"net/http"
	"net/http/httptrace"
	"runtime"
	"runtime/pprof"
	"strconv"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/internal/race"
	"github.com/doorward/doorward/internal/subprocess"
	"github.com/doorward/doorward/internal/wait"
)

// zeros is an endless body.
type zeros struct{}

func (zeros) Read(p []byte) (int, error) {
	clear(p)
	return len(p), nil
}

func TestAPanicFailsOnlyItsRequest(t *testing.T) {
	forEachDecider(t, func(t *testing.T, s *site) {
		s.serveObjectsWith(func(w http.ResponseWriter, r *http.Request) {
			size, _ := strconv.ParseInt(strings.TrimPrefix(r.URL.Path, "/docs/"), 10, 64)
			io.CopyN(w, zeros{}, size)
			panic("in a test")
		})
		s.expect(s.newRequest(s.Root, "GET /docs/0", ""), http.StatusInternalServerError, "InternalError")
		s.expect(s.newRequest(s.Root, "GET /docs/100", ""), http.StatusInternalServerError, "InternalError")
		if status, _, err := send(http.DefaultClient, s.newRequest(s.Root, "GET /docs/100000", "")); err == nil {
			t.Errorf("a download that ends with a panic is complete, with status %d", status)
		}
		s.expect(s.newRequest(s.Root, "GET /", ""), http.StatusOK)
	})
}

func TestAHandlerCanDrainTheBodyAfterItsResponse(t *testing.T) {
	t.Parallel()
	s := startSite(t, true)
	s.serveObjectsWith(func(w http.ResponseWriter, r *http.Request) {
		http.Error(w, "full", http.StatusInsufficientStorage)
		w.(http.Flusher).Flush()
		io.Copy(io.Discard, r.Body)
	})
	s.expect(s.newRequest(s.Root, "PUT /docs/a", strings.Repeat(content, 10_000)), http.StatusInsufficientStorage, "full")
}

func isAnyHandlerRunning() bool {
	var stacks strings.Builder
	pprof.Lookup("goroutine").WriteTo(&stacks, 1)
	return strings.Contains(stacks.String(), "(*writer).serve")
}

// It is not parallel, so no other test has a handler.
func TestRejectedAndAbandonedRequestsLeaveNoGoroutine(t *testing.T) {
	s := startSite(t, false)
	for range 10 {
		for name, r := range s.newUploads(alter) {
			if status, _, _ := send(http.DefaultClient, r); status/100 != 4 {
				t.Fatalf("%s: %d", name, status)
			}
		}
	}
	s.serveObjectsWith(func(w http.ResponseWriter, _ *http.Request) { io.Copy(w, zeros{}) })
	response, err := http.DefaultClient.Do(s.newRequest(s.Root, "GET /docs/endless", ""))
	must(t, err)
	if !isAnyHandlerRunning() {
		t.Error("the test does not find a running handler")
	}
	must(t, response.Body.Close())
	wait.Until(t, "all handlers have returned", func() bool { return !isAnyHandlerRunning() })
}

func TestMemoryDoesNotGrowWithAnObject(t *testing.T) {
	if race.Enabled {
		t.Skip("the race detector empties the pools of buffers")
	}
	if subprocess.Delegate(t) {
		return
	}
	const size = 256 << 20
	s := startSite(t, false)
	s.serveObjectsWith(func(w http.ResponseWriter, r *http.Request) {
		if n, _ := io.Copy(io.Discard, r.Body); n != size {
			w.Header().Set("Content-Length", strconv.Itoa(size))
			io.CopyN(w, zeros{}, size)
		}
	})
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	upload := s.newRequest(s.Root, "PUT /docs/large", "", "X-Amz-Content-Sha256", sigv4.UnsignedPayload)
	upload.Body, upload.GetBody, upload.ContentLength = io.NopCloser(io.LimitReader(zeros{}, size)), nil, size
	if text := s.expect(upload, http.StatusOK); text != "" {
		t.Fatal("the handler did not get the whole upload")
	}
	response, err := http.DefaultClient.Do(s.newRequest(s.Root, "GET /docs/large", ""))
	must(t, err)
	defer response.Body.Close()
	n, err := io.Copy(io.Discard, response.Body)
	runtime.ReadMemStats(&after)
	if allocated := after.TotalAlloc - before.TotalAlloc; err != nil || n != size || allocated > size/16 {
		t.Errorf("%d bytes downloaded, %v; %d bytes allocated", n, err, allocated)
	}
}

func TestTheHandlerGetsTheClientsAddressAndTrace(t *testing.T) {
	t.Parallel()
	const trace = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"
	s := startSite(t, true)
	for name, r := range map[string]*http.Request{"an upload": s.newRequest(s.Root, "PUT /docs/a", content), "a form": s.newForm(content)} {
		r.Header.Set("Traceparent", trace)
		r.Header.Set("Tracestate", "a=b")
		r.Header.Set("X-Forwarded-For", "192.0.2.1")
		r.Header.Set("X-Http-Method-Override", "DELETE")
		var address string
		ctx := httptrace.WithClientTrace(t.Context(), &httptrace.ClientTrace{GotConn: func(c httptrace.GotConnInfo) { address = c.Conn.LocalAddr().String() }})
		_, _, err := send(http.DefaultClient, r.WithContext(ctx))
		must(t, err)
		got := s.objects.lastWrite()
		if got.RemoteAddr != address || got.Header.Get("Traceparent") != trace || got.Header.Get("Tracestate") != "a=b" || got.Header.Get("X-Http-Method-Override") != "" {
			t.Errorf("%s from %s arrives from %q with %v", name, address, got.RemoteAddr, got.Header)
		}
	}
}
