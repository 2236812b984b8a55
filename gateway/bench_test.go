package gateway

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
)

// BenchmarkGateway is what the gateway adds to a request, without the connections.
func BenchmarkGateway(b *testing.B) {
	as := user(b, "bench-"+strings.ToLower(b.Name()), everything)
	g, err := New(Config{Sidecar: Inside{worldOf(b).authorizer}, Backend: request(b, as, "GET", "http://server:9000", "/", "", nil).URL,
		Key: sigv4.Credentials{AccessKeyID: backendKey, Secret: backendSecret}, Region: "us-east-1", Transport: still{}})
	if err != nil {
		b.Fatal(err)
	}
	in := request(b, as, "GET", "http://server:9000", "/bucket/folder/key", sigv4.UnsignedPayload, nil)
	in.RequestURI, in.RemoteAddr, in.Body = "/bucket/folder/key", "127.0.0.1:1", http.NoBody
	b.ReportAllocs()
	for b.Loop() {
		w := deaf{header: http.Header{}}
		g.ServeHTTP(&w, in)
		if w.status != http.StatusOK {
			b.Fatal(w.status)
		}
	}
}

// BenchmarkUpload is a PutObject over connections, at a size that is buffered and at one that is streamed. Its allocations include
// those of the client and the server.
func BenchmarkUpload(b *testing.B) {
	as := user(b, "uploader", everything)
	url := front(b, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { io.Copy(io.Discard, r.Body) }))
	for _, size := range []int{maxSmallUpload / 8, 2 * maxSmallUpload} {
		b.Run(strconv.Itoa(size), func(b *testing.B) {
			content := strings.Repeat("x", size)
			b.ReportAllocs()
			for b.Loop() {
				if status, text := send(b, request(b, as, "PUT", url, "/bucket/key", sigv4.UnsignedPayload, strings.NewReader(content))); status != http.StatusOK {
					b.Fatal(status, text)
				}
			}
		})
	}
}

// still is a server that has answered.
type still struct{}

func (still) RoundTrip(*http.Request) (*http.Response, error) {
	return &http.Response{StatusCode: http.StatusOK, Header: http.Header{"Etag": {`"a"`}}, Body: io.NopCloser(strings.NewReader("x")), ContentLength: 1}, nil
}

type deaf struct {
	header http.Header
	status int
}

func (s *deaf) Header() http.Header         { return s.header }
func (s *deaf) WriteHeader(status int)      { s.status = status }
func (s *deaf) Write(b []byte) (int, error) { return len(b), nil }

// BenchmarkConnections is a small object, read directly and through the gateway.
func BenchmarkConnections(b *testing.B) {
	as := user(b, "busy-"+strconv.Itoa(b.N), everything)
	object := make([]byte, 4<<10)
	behind := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.Write(object) }))
	defer behind.Close()
	for name, url := range map[string]string{"direct": behind.URL, "gateway": front(b, behind.Config.Handler)} {
		signed := request(b, as, "GET", url, "/bucket/folder/key", sigv4.UnsignedPayload, nil)
		client := http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 64}}
		b.Run(name, func(b *testing.B) {
			b.SetParallelism(16)
			b.RunParallel(func(next *testing.PB) {
				for next.Next() {
					response, err := client.Do(signed.Clone(context.Background()))
					if err != nil {
						b.Error(err)
						return
					}
					n, err := io.Copy(io.Discard, response.Body)
					response.Body.Close()
					if n != 4<<10 || err != nil {
						b.Errorf("%d bytes, %v", n, err)
					}
				}
			})
		})
	}
}
