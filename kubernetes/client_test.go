package kubernetes

import (
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	"github.com/doorward/doorward/kubernetes/apitest"
)

// inProcess is a transport that calls a handler.
type inProcess struct{ http.Handler }

func (p inProcess) RoundTrip(r *http.Request) (*http.Response, error) {
	response := httptest.NewRecorder()
	p.ServeHTTP(response, r)
	return response.Result(), nil
}

// A rate limiter rejects a request at once if its turn would come after the deadline.
func TestTheClientHasNoRateLimit(t *testing.T) {
	api, err := NewClient(rest.Config{Host: "http://127.0.0.1", Transport: inProcess{new(apitest.Server)}})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	var requests sync.WaitGroup
	for range 2000 {
		requests.Go(func() {
			if _, err := Secrets(api, "photos").List(ctx, meta.ListOptions{}); err != nil && ctx.Err() == nil {
				t.Error(err)
				cancel()
			}
		})
	}
	requests.Wait()
	if err := ctx.Err(); err != nil {
		t.Error(err)
	}
}

func TestAShutdownLogsNoError(t *testing.T) {
	ctx, stop := context.WithCancel(t.Context())
	var log strings.Builder
	interrupted := func() error {
		stop()
		return ctx.Err()
	}
	if err := Repeat(ctx, time.Hour, interrupted, slog.New(slog.NewTextHandler(&log, nil))); err == nil || log.Len() > 0 {
		t.Errorf("Repeat returned %v, and logged %q", err, &log)
	}
}
