package backends

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/bench/process"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/freeport"
	"github.com/doorward/doorward/middleware"
	"github.com/doorward/doorward/middleware/middlewaretest"
)

// costSite has one gofakes3 in this process, behind the middleware and behind a gateway. Both query the same sidecar.
type costSite struct {
	b                   *testing.B
	processes           []*process.Process
	key                 sigv4.Credentials
	middleware, gateway string
	body                string
}

func (s *costSite) must(err error) {
	s.b.Helper()
	if err != nil {
		s.b.Fatal(err)
	}
}

func startCostSite(b *testing.B) *costSite {
	dir, buckets := b.TempDir(), s3mem.New()
	s := &costSite{b: b, body: strings.Repeat("x", 4<<10)}
	s.must(buckets.CreateBucket("bench"))
	objects := gofakes3.New(buckets).Server()
	const doorward = "../../bin/doorward"
	dev := process.StartDevFor(b, doorward, dir)
	socket, keyFile := filepath.Join(dev.Data, "sidecar.sock"), filepath.Join(dir, "key")
	listener, wrapped := middlewaretest.Listen(b)
	middlewaretest.Serve(b, &http.Server{Handler: objects}, listener, middleware.Config{Store: dev.Endpoint, Socket: socket})
	direct := httptest.NewServer(objects)
	b.Cleanup(direct.Close)
	address, err := freeport.Address()
	s.must(err)
	s.must(os.WriteFile(keyFile, []byte("any:any\n"), 0o600))
	gateway, err := process.Start(b.Context(), filepath.Join(dir, "gateway.log"), nil, doorward, "gateway", "--backend", direct.URL, "--backend-type", "other",
		"--backend-key-file", keyFile, "--listen", address, "--sidecar-socket", socket, "--http", "", "--store", dev.Endpoint, "--state", dir)
	s.must(err)
	b.Cleanup(func() { _ = gateway.Kill() })
	s.processes, s.middleware, s.gateway = []*process.Process{dev.Process, gateway}, wrapped, "http://"+address
	s.key = sigv4.Credentials{AccessKeyID: iam.AccessKeyID(dev.AccessKeyID), Secret: dev.SecretAccessKey}
	s.must(gateway.Until(b.Context(), func() error { return s.send(s.gateway, http.MethodPut, 1) }))
	return s
}

// send has curl repeat a request on one connection.
func (s *costSite) send(url, method string, count int) error {
	r, err := http.NewRequest(method, url+"/bench/a", nil)
	s.must(err)
	args, body := []string{"--silent", "--show-error", "--fail", "--fail-early", "-X", method, fmt.Sprintf("%s#[1-%d]", r.URL, count)}, ""
	if method == http.MethodPut {
		body = s.body
		args = append(args, "--data-binary", body, "-H", "Content-Type: text/plain")
	}
	s.must(sigv4.Sign(r, s.key, "us-east-1", sigv4.S3, sigv4.HexBody([]byte(body)), iam.At(time.Now())))
	for name, values := range r.Header {
		args = append(args, "-H", name+": "+values[0])
	}
	return exec.Command("curl", args...).Run()
}

// readCPUTime returns the time of all servers, which excludes curl.
func (s *costSite) readCPUTime() time.Duration {
	var own syscall.Rusage
	s.must(syscall.Getrusage(syscall.RUSAGE_SELF, &own))
	total := time.Duration(own.Utime.Nano() + own.Stime.Nano())
	for _, p := range s.processes {
		used, err := p.ReadCPUTime()
		s.must(err)
		total += used
	}
	return total
}

// measure returns the microseconds of CPU time per request.
func (s *costSite) measure(url, method string) float64 {
	const requests = 2000
	before := s.readCPUTime()
	s.must(s.send(url, method, requests))
	return float64((s.readCPUTime() - before).Microseconds()) / requests
}

// BenchmarkMiddleware reports the medians of alternating rounds with objects of 4 KiB.
func BenchmarkMiddleware(b *testing.B) {
	s := startCostSite(b)
	for _, method := range []string{http.MethodGet, http.MethodPut} {
		b.Run(method, func(b *testing.B) {
			rounds := map[string][]float64{}
			for b.Loop() {
				inside, outside := s.measure(s.middleware, method), s.measure(s.gateway, method)
				for unit, value := range map[string]float64{"middleware-µs": inside, "gateway-µs": outside, "ratio": inside / outside} {
					rounds[unit] = append(rounds[unit], value)
				}
			}
			for unit, values := range rounds {
				slices.Sort(values)
				b.ReportMetric(values[len(values)/2], unit)
			}
		})
	}
}
