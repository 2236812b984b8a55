package clustertest

import (
	"slices"
	"testing"
	"time"

	"github.com/doorward/doorward/internal/health"
	"github.com/doorward/doorward/internal/tier"
)

func TestAnAuditLogThatStaysIncompleteIsReported(t *testing.T) {
	tier.CI(t)
	within(t, 3, withRecords, func(t *testing.T, w *World) {
		leader, slow := w.Leader(), w.Follower()
		isReported := func() bool {
			found := health.Decode(leader.faultsOf(slow).Drift, health.Unrecognized)
			return slices.ContainsFunc(found, func(f health.Finding) bool { return f.Condition == health.AuditLogIncomplete })
		}
		slow.Stop()
		isCopied := fillAuditLog(leader)
		w.net.LimitPackets(slow.host, 16_000)
		slow.Restart()
		time.Sleep(50 * time.Second)
		if isCopied(slow) || isReported() || !slow.IsAuditIncomplete() {
			t.Fatalf("in the first minute, the log is copied: %t, reported: %t, incomplete for readers: %t", isCopied(slow), isReported(), slow.IsAuditIncomplete())
		}
		w.Await("the node reports it", time.Minute, isReported)
		if slow.Trouble() != "" || voters(leader.Status().Log) != 3 {
			t.Errorf("the node's trouble is %q; %d nodes vote", slow.Trouble(), voters(leader.Status().Log))
		}
		w.Heal() // the blocked connections stay blocked
		w.Await("the copy is complete", 30*time.Second, func() bool { return isCopied(slow) })
		w.Await("the report ends", 5*time.Second, func() bool { return !isReported() && !slow.IsAuditIncomplete() })
	})
}
