package clustertest

import (
	"crypto/rand"
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"github.com/doorward/doorward/api/audit"
	"github.com/doorward/doorward/cluster"
	"github.com/doorward/doorward/cluster/changes"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/tier"
)

func withRecords(c *cluster.Config) {
	ShortLogs(c)
	c.Audit = audit.NewStore(filepath.Join(c.Dir, "audit"), audit.Keep{})
	c.History = changes.New(filepath.Join(c.Dir, "history"), changes.Retention{})
}

// Copies that run at the same time stay below the window of a connection; see [WithHistory].
func TestCopiesCompleteOverASlowLinkBesideChanges(t *testing.T) {
	tier.CI(t)
	for name, row := range map[string]struct {
		fill func(leader *Node) (isCopied func(*Node) bool)
		rate int
	}{
		"the audit log": {fillAuditLog, Megabit / 4},
		"the history":   {fillHistory, Megabit / 4},
		"usage totals":  {fillUsage, Megabit},
		"used actions":  {fillActions, Megabit / 4},
	} {
		t.Run(name, func(t *testing.T) {
			within(t, 3, withRecords, func(t *testing.T, w *World) {
				leader, slow := w.Leader(), w.Follower()
				slow.Stop()
				isCopied := row.fill(leader)
				w.net.LimitRate(slow.host, row.rate)
				slow.Restart()
				goal := leader.View().Index()
				w.Await("the node has the state", time.Minute, func() bool { return slow.View().Index() >= goal })
				rounds := 0
				w.Await("the copy is complete", 3*time.Minute, func() bool {
					rounds++
					slow.MustCreate(fmt.Sprint("beside", rounds))
					time.Sleep(time.Second)
					return isCopied(slow)
				})
				if rounds < 2 {
					t.Error("the copy is too small for the test")
				}
			})
		})
	}
}

func fillAuditLog(leader *Node) func(*Node) bool {
	leader.world.FillAuditLog()
	goal := leader.Audit().Place().Sequence
	return func(n *Node) bool { return n.Audit().Place().Sequence >= goal }
}

func fillHistory(leader *Node) func(*Node) bool {
	for range 40 {
		createLargeUsers(leader, 1, 8000)
		remove := deleteUser("large0").(iam.DeleteUser)
		remove.Cascade = true
		_, err := leader.Do(leader.world.t.Context(), remove)
		leader.must(err)
	}
	leader.world.compactLogs()
	goal := leader.View().Index()
	return func(n *Node) bool {
		from, to := n.History().Reach()
		return from < goal && to >= goal
	}
}

func randomText(parts int) (text string) {
	for range parts {
		text += rand.Text()
	}
	return text
}

// fillUsage exceeds the window, from which totals would arrive even after their sender has given up. It also queries the usage,
// which must not restart the copy.
func fillUsage(leader *Node) func(*Node) bool {
	hour := iam.At(time.Now()).Hour()
	rows := make([]iam.Usage, 9000)
	for i := range rows {
		rows[i] = iam.Usage{Hour: hour, Account: iam.FirstAccount, Bucket: randomText(11), Kind: iam.UsageRead, Requests: 1}
	}
	leader.RecordUsage(rows)
	time.Sleep(10 * time.Second)
	return func(n *Node) bool {
		ctx := n.world.t.Context()
		_, _, err := n.Usage(ctx, iam.UsageOf{From: hour - 48, To: hour - 47})
		n.must(err)
		_, totals, _ := n.Tables()
		copied, err := totals.Query(ctx, iam.UsageOf{From: hour, To: hour + 24}, nil)
		n.must(err)
		return len(copied) == len(rows)
	}
}

func fillActions(leader *Node) func(*Node) bool {
	uses := make([]iam.ActionUse, 10_000)
	for i := range uses {
		by := iam.Ref{Account: iam.FirstAccount, Kind: iam.KindUser, Name: fmt.Sprint("user", i)}
		uses[i] = iam.ActionUse{By: by, Action: "s3:GetObject", Day: iam.At(time.Now()).Day()}
	}
	leader.RecordActions(uses)
	return func(n *Node) bool {
		table, silent := n.ActionsUsed(n.world.t.Context())
		return len(silent) == 0 && len(table.Of(uses[len(uses)-1].By)) == 1
	}
}
