package activity

import (
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"log/slog"
	random "math/rand/v2"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/bench/process"
	"github.com/doorward/doorward/gateway/accesslog"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/freeport"
	"github.com/doorward/doorward/sidecar"
)

const userAgent = "aws-sdk-go-v2/1.47.7 ua/2.1 os/linux lang/go#1.26.8 md/GOOS#linux md/GOARCH#amd64 api/s3#1.114.8 m/E,e"

// folder writes the events of a log directly to versitygw's files.
type folder struct {
	accesslog.Objects
	dir string
}

func (folder) Owner(context.Context) (iam.AccountID, error)         { return v1.AccessLogAccounts + "0", nil }
func (folder) Get(context.Context, string) ([]byte, error)          { return nil, nil }
func (folder) List(context.Context, string, bool) ([]string, error) { return nil, nil }

func (f folder) Put(_ context.Context, key string, content []byte) error {
	name := filepath.Join(f.dir, key)
	if !strings.HasSuffix(key, ".gz") {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
		return err
	}
	return os.WriteFile(name, content, 0o600)
}

// BenchmarkSearchSevenDays runs doorward activity for the deletion of one object, which reads every deletion of seven days. Of 100 million
// events a month, 2% are deletions, at three gateways that are never idle. The other types and days are not generated: they are in
// folders that this search does not list.
func BenchmarkSearchSevenDays(b *testing.B) {
	const gateways, flushes, perObject = 3, 7 * 288, 100_000_000 / 50 / (3 * 30 * 288)
	s, address := newSite(b), must(freeport.Address())
	s.doorward("activity", "enable")
	searcher := s.startGateway("searcher", address)
	s.search(address)
	began, n := time.Now().Add(-7*24*time.Hour+time.Minute), 0
	for g := range gateways {
		log := accesslog.New(accesslog.Config{Bucket: v1.AccessLogBucket, Gateway: fmt.Sprint("gateway-", g)}, folder{dir: s.path("objects/" + v1.AccessLogBucket)}, slog.Default())
		for i := range flushes * perObject {
			user := random.IntN(500)
			log.Record(&accesslog.Request{
				In:       &http.Request{Method: "DELETE", URL: &url.URL{}, RemoteAddr: fmt.Sprintf("10.1.%d.7:%d", user/2, random.IntN(60000)), Header: http.Header{"User-Agent": {userAgent}}},
				Question: &sidecar.Request{Secure: true, TLSVersion: "1.3"},
				Decision: &sidecar.Decision{
					Effect: authz.Allow, Principal: iam.ARN(fmt.Sprint("arn:aws:iam::000000000000:user/user-", user)), AccessKey: iam.AccessKeyID(fmt.Sprintf("AKIA%016d", user)),
					Action: "s3:DeleteObject", Bucket: "photos", Key: fmt.Sprintf("2026/%03d/%d.jpg", n%997, n), BucketAccount: iam.FirstAccount,
				},
				Began: began.Add(time.Duration(i) * (accesslog.DefaultFlush / perObject)), Took: random.N(time.Second), ID: rand.Text()[:16], Status: 204,
			})
			if n++; n%perObject == 0 {
				if err := log.Flush(b.Context()); err != nil {
					b.Fatal(err)
				}
			}
		}
	}
	spent := func() time.Duration { return must(searcher.Usage()).Processor + must(s.server.Usage()).Processor }
	before := spent()
	for b.Loop() {
		if found := s.search(address, "s3://photos/2026/900/900.jpg", "--type", "delete"); len(found.Events) != 1 {
			b.Fatalf("found %+v", found)
		}
	}
	b.ReportMetric((spent()-before).Seconds()/float64(b.N), "cpu-s/op") // of the gateway and the S3 server
	b.ReportMetric(float64(n), "events")
	b.ReportMetric(gateways*flushes, "objects")
}

// BenchmarkSmallUploads compares the request rates of gateways with and without the log, for uploads of 4 KiB to an S3 server that
// responds at once. It runs rounds for about 30 seconds, and reports their median. A round has the turns off, on, on, off, so that a
// drift of the machine cancels out. It is long enough to fill a batch of the log, whose compression the median would otherwise hide.
func BenchmarkSmallUploads(b *testing.B) {
	const uploads, connections, duration = 5000, 20, 30 * time.Second // uploads per turn
	s := newSite(b)
	s.doorward("activity", "enable")
	var logged atomic.Int64
	backend := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		n := must(io.Copy(io.Discard, r.Body))
		w.Header().Set("Server", "VERSITYGW")
		if strings.HasSuffix(r.URL.Path, ".gz") {
			logged.Add(n)
		} else if r.URL.Query().Has("list-type") {
			io.WriteString(w, "<ListBucketResult/>")
		}
	}))
	defer backend.Close()
	s.backend = backend.URL
	at := must(freeport.Addresses(2))
	gateways := []*process.Process{s.startGateway("off", at[0], "--access-log-bucket", "none"), s.startGateway("on", at[1])}
	client, body := http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: connections}}, strings.Repeat("x", 4<<10)
	turn := func(g int) (elapsed, processor time.Duration) {
		began, before := time.Now(), must(gateways[g].Usage()).Processor
		var senders sync.WaitGroup
		for range connections {
			senders.Go(func() {
				for range uploads / connections {
					r := must(http.NewRequest("PUT", "http://"+at[g]+"/photos/2026/"+rand.Text()+".jpg", strings.NewReader(body)))
					r.Header.Set("User-Agent", userAgent)
					key := sigv4.Credentials{AccessKeyID: iam.AccessKeyID(s.root.AccessKey), Secret: s.root.Secret}
					response := must(client.Do(must(r, sigv4.Sign(r, key, "us-east-1", sigv4.S3, sigv4.UnsignedPayload, iam.At(time.Now())))))
					response.Body.Close()
					if response.StatusCode != http.StatusOK {
						b.Error(response.Status)
					}
				}
			})
		}
		senders.Wait()
		return time.Since(began), must(gateways[g].Usage()).Processor - before
	}
	turn(0) // opens the connections
	turn(1)
	var ratios, rates []float64
	var spent [2]time.Duration
	for b.Loop() {
		for began := time.Now(); time.Since(began) < duration; {
			var elapsed [2]time.Duration
			for _, g := range []int{0, 1, 1, 0} {
				took, processor := turn(g)
				elapsed[g], spent[g] = elapsed[g]+took, spent[g]+processor
			}
			ratios, rates = append(ratios, elapsed[0].Seconds()/elapsed[1].Seconds()), append(rates, 2*uploads/elapsed[0].Seconds())
		}
	}
	gateways[1].Stop()
	if logged.Load() == 0 {
		b.Fatal("nothing was logged")
	}
	sent := float64(len(ratios) * 2 * uploads) // to each gateway
	b.Logf("rate on/off in each round: %.3f", ratios)
	b.ReportMetric(median(ratios), "rate-on/off")
	b.ReportMetric(median(rates), "uploads/s-off")
	b.ReportMetric(float64(spent[0].Microseconds())/sent, "cpu-µs/upload-off")
	b.ReportMetric(float64(spent[1].Microseconds())/sent, "cpu-µs/upload-on")
	b.ReportMetric(float64(logged.Load())/(sent+uploads), "B/event")
}

func median(values []float64) float64 {
	sorted := slices.Sorted(slices.Values(values))
	return (sorted[(len(sorted)-1)/2] + sorted[len(sorted)/2]) / 2
}
