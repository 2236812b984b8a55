package fileserver

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/doorward/doorward/fileserver/internal/call"
	"github.com/doorward/doorward/fileserver/internal/condition"
	"github.com/doorward/doorward/fileserver/internal/payload"
)

// busyBackend reads uploads, and keeps each deletion running until disk is closed.
type busyBackend struct {
	Backend
	disk chan struct{}
}

func (busyBackend) CheckRequest(*call.Request) error { return nil }

func (b busyBackend) DeleteObjects(*call.Request, []*call.Deletion) error {
	<-b.disk
	return nil
}

func (busyBackend) PutObject(_ *call.Request, _ call.Description, body payload.Body, _ condition.Write) (*call.Object, error) {
	_, err := io.ReadAll(body.Reader)
	return &call.Object{}, err
}

func TestOnlyRunningRequestsHoldSlots(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		files := busyBackend{disk: make(chan struct{})}
		h := NewHandler(files, Config{})
		send := func(method string, body io.Reader, want int) {
			r := httptest.NewRequest(method, "/bucket/key", body)
			r.ContentLength = max(r.ContentLength, 0)
			if response, err := h.RoundTrip(r); err != nil || response.StatusCode != want {
				t.Errorf("%s: %v, %v, want %d", method, response, err, want)
			}
		}
		var uploads, deletions sync.WaitGroup
		stalled, client := io.Pipe()
		for range maxRequests {
			uploads.Go(func() { send("PUT", io.NopCloser(stalled), http.StatusOK) })
			synctest.Wait()
		}
		for range maxRequests {
			deletions.Go(func() { send("DELETE", nil, http.StatusNoContent) })
		}
		synctest.Wait()
		send("PUT", strings.NewReader(""), http.StatusServiceUnavailable)
		client.Close()
		uploads.Wait()
		close(files.disk)
		deletions.Wait()
		if running := h.running.Load(); running != 0 {
			t.Errorf("%d slots remain taken", running)
		}
	})
}

func TestTheFailureOfABodyIsTheResultOfARoundTrip(t *testing.T) {
	body, client := io.Pipe()
	client.CloseWithError(io.ErrNoProgress)
	r := httptest.NewRequest("PUT", "/bucket/key", body)
	r.ContentLength = 1
	if _, err := NewHandler(busyBackend{}, Config{}).RoundTrip(r); err != io.ErrNoProgress {
		t.Errorf("the error is %v", err)
	}
}

func TestClosingASlowResponseWaitsForItsOperation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		x, disk := NewHandler(busyBackend{}, Config{}).newExchange(httptest.NewRequest("PUT", "/bucket/key", nil)), make(chan struct{})
		if err := x.serveSlowly(func(*call.Request, http.Header) (*document, error) {
			<-disk
			return newDocument("Result"), nil
		}); err != nil {
			t.Fatal(err)
		}
		closed := make(chan error, 1)
		go func() { closed <- x.out.Body.Close() }()
		synctest.Wait()
		if len(closed) > 0 {
			t.Error("Close has returned while the operation runs")
		}
		close(disk)
		<-closed
	})
}
