package used

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"time"
)

// Cost is what a page or command costs.
type Cost struct {
	Name      string
	Processor time.Duration // of the node
	Elapsed   time.Duration
	Bytes     int64 // of the API's responses, uncompressed
	Calls     int64
}

// meter is a proxy in front of the node that counts API calls and their bytes.
type meter struct {
	*httptest.Server
	bytes, calls atomic.Int64
}

func startMeter(node string) (*meter, error) {
	to, err := url.Parse(node)
	if err != nil {
		return nil, err
	}
	m, proxy := &meter{}, httputil.NewSingleHostReverseProxy(to)
	proxy.Transport = &http.Transport{DisableCompression: true}
	proxy.ModifyResponse = func(r *http.Response) error {
		if !strings.HasPrefix(r.Request.URL.Path, "/console") {
			m.calls.Add(1)
			r.Body = countedBody{r.Body, &m.bytes}
		}
		return nil
	}
	m.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		// The server closes the request body once the response begins. A transport that is still reading it would drop the connection.
		body, err := io.ReadAll(r.Body)
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		r.Body = io.NopCloser(bytes.NewReader(body))
		proxy.ServeHTTP(w, r)
	}))
	return m, nil
}

type countedBody struct {
	io.ReadCloser
	bytes *atomic.Int64
}

func (b countedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	b.bytes.Add(int64(n))
	return n, err
}

// measure returns the cost of do, whose calls must go through the meter.
func (r *run) measure(name string, do func() error) (Cost, error) {
	before, err := r.store.ReadCPUTime(0)
	if err != nil {
		return Cost{}, err
	}
	r.meter.bytes.Store(0)
	r.meter.calls.Store(0)
	began, failed := time.Now(), do()
	after, err := r.store.ReadCPUTime(0)
	return Cost{name, after - before, time.Since(began), r.meter.bytes.Load(), r.meter.calls.Load()}, errors.Join(failed, err)
}
