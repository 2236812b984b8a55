//go:build linux

package api

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"runtime/debug"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/cluster/changes"
	"github.com/doorward/doorward/iam"
)

// moveHistory moves the changes so far to a node's files.
func (w *world) moveHistory(to *changes.Log) {
	_, behind := to.Reach()
	if err := to.Append(behind, w.store.index, w.store.past); err != nil {
		w.t.Fatal(err)
	}
	w.store.past = nil
}

// BenchmarkPastAccess lists a period with 100,000 changes, in which 50,000 users can read a bucket whose policy changes ten times.
// It reports the CPU time of the process, and the growth of its resident memory.
func BenchmarkPastAccess(b *testing.B) {
	for _, source := range []string{"group", "own policy", "bucket policy", "tagged users"} {
		b.Run(source, func(b *testing.B) {
			w := newWorld(b)
			log := changes.New(b.TempDir(), changes.Retention{})
			if err := log.Open(); err != nil {
				b.Fatal(err)
			}
			defer log.Close()
			w.fillPast(log, source)
			w.server.node.History = log
			debug.FreeOSMemory()
			if err := os.WriteFile("/proc/self/clear_refs", []byte("5"), 0); err != nil { // resets the peak
				b.Fatal(err)
			}
			memory, cpu := readMiB(b, "VmRSS"), readCPU(b)
			for b.Loop() {
				response := &discardedResponse{ResponseRecorder: httptest.NewRecorder()}
				w.server.ServeHTTP(response, w.signedRequest(w.root, sigv4.IAM, "GET", pastPhotos+"2026-11-24T12:30:00Z", ""))
				if response.Code != http.StatusOK || response.size < 50_000*100 {
					b.Fatalf("status %d, %d bytes", response.Code, response.size)
				}
			}
			b.ReportMetric((readCPU(b)-cpu).Seconds()/float64(b.N), "CPU-s/op")
			b.ReportMetric(readMiB(b, "VmHWM")-memory, "MiB")
		})
	}
}

func (w *world) fillPast(log *changes.Log, source string) {
	const users, changed = 50_000, 100_000
	reads := allow("s3:GetObject", "arn:aws:s3:::photos/*")
	policyNumber := func(n int) string {
		if source == "bucket policy" {
			return withElement(reads, fmt.Sprintf(`"Sid":"v%d","Principal":"*"`, n))
		}
		return withElement(reads, principalOf(fmt.Sprint("user-", n)))
	}
	w.putGroup("staff", reads)
	for n := range users {
		switch name := fmt.Sprint("user-", n); source {
		case "group", "tagged users":
			w.putUser(name, []string{"staff"})
		case "own policy":
			w.putUser(name, nil, reads)
		default:
			w.putUser(name, nil)
		}
		w.moveHistory(log)
	}
	w.putBucket("photos", policyNumber(0))
	w.pass(time.Hour)
	for n := range changed {
		w.pass(time.Minute)
		user := iam.Ref{Account: account, Kind: iam.KindUser, Name: fmt.Sprint("user-", n%users)}
		document := allow("s3:GetObject", fmt.Sprintf("arn:aws:s3:::project-%d/*", n%997))
		var change iam.Command = iam.PutInlinePolicy{On: user, Policy: iam.InlinePolicy{Name: "project", Document: document}}
		if source == "tagged users" { // the walk cannot skip this change
			change = iam.SetTags{On: user, Set: []iam.Tag{{Key: "project", Value: fmt.Sprint(n % 997)}}}
		}
		w.propose(iam.Recorded{Command: change, Record: []byte(`{"request":"` + strings.Repeat("x", 300) + `"}`)})
		if n%(changed/10) == 0 {
			w.putBucket("photos", policyNumber(n/(changed/10)+1))
		}
		w.moveHistory(log)
	}
}

// discardedResponse counts the bytes of a body.
type discardedResponse struct {
	*httptest.ResponseRecorder
	size int
}

func (r *discardedResponse) Write(p []byte) (int, error) {
	r.size += len(p)
	return len(p), nil
}

func readCPU(b *testing.B) time.Duration {
	var used syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &used); err != nil {
		b.Fatal(err)
	}
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}

func readMiB(b *testing.B, field string) float64 {
	status, err := os.ReadFile("/proc/self/status")
	if err != nil {
		b.Fatal(err)
	}
	kiB, _ := strconv.ParseFloat(string(regexp.MustCompile(field + `:\s*(\d+)`).FindSubmatch(status)[1]), 64)
	return kiB / 1024
}
