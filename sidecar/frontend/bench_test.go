package frontend

import (
	"net/http"
	"testing"
)

// kept is an answer whose memory serves the next one.
type kept struct {
	header http.Header
	status int
}

func (k *kept) Header() http.Header         { return k.header }
func (k *kept) Write(b []byte) (int, error) { return len(b), nil }
func (k *kept) WriteHeader(status int)      { k.status = status }

// BenchmarkAuth is what /auth costs beside net/http.
func BenchmarkAuth(b *testing.B) {
	h, _ := handler(b, Config{Proxy: &Nginx})
	r := asked(b, "secret-alice", "GET", "/bucket/a")
	answer := &kept{header: http.Header{}}
	b.ReportAllocs()
	for b.Loop() {
		clear(answer.header)
		h.ServeHTTP(answer, r)
		if answer.status != http.StatusOK {
			b.Fatal(answer.status)
		}
	}
}
