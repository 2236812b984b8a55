//go:build unix

package revocationtest

import (
	"fmt"
	"runtime"
	"syscall"
	"testing"
	"time"

	"github.com/doorward/doorward/iam"
)

// BenchmarkDisableAUser measures until the gateway denies the last of 100,000 role sessions. The CPU time is that of the node and
// the sidecar together.
func BenchmarkDisableAUser(b *testing.B) {
	n := newSite(b).newTenant("")
	ann := n.createUser("ann", reader)
	var cpu time.Duration
	for b.Loop() {
		b.StopTimer()
		n.setStatus(ann.id, "Active")
		first := n.assume(ann)
		session, _ := n.node.View().Session(iam.AccessKeyID(first.id))
		for i := range 100 {
			var batch iam.Batch
			for j := range 1000 {
				copied := *session
				copied.Key, copied.Expires = iam.AccessKeyID(fmt.Sprintf("ASIA%08d%08d", i, j)), session.Expires.Add(time.Second)
				batch.Commands = append(batch.Commands, iam.CreateSession{Session: copied})
			}
			result, err := n.node.Propose(b.Context(), iam.Envelope{Command: batch, Time: iam.At(n.now())})
			if err != nil || result.Err != nil {
				b.Fatal(err, result.Err)
			}
		}
		n.wantReads(true, first)
		runtime.GC()
		cpu -= n.readCPUTime()
		b.StartTimer()
		n.setStatus(ann.id, "Inactive")
		n.wantReads(false, first)
		cpu += n.readCPUTime()
	}
	b.ReportMetric(cpu.Seconds()/float64(b.N), "cpu-s/op")
}

func (s *site) readCPUTime() time.Duration {
	var usage syscall.Rusage
	s.check(syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
