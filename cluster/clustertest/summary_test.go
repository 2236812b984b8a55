package clustertest

import (
	"testing"
	"time"

	"github.com/doorward/doorward/authz/summary"
	"github.com/doorward/doorward/iam"
)

func TestEveryNodeHasTheAccessSummaryOfAll(t *testing.T) {
	within(t, 3, nil, func(t *testing.T, w *World) {
		record := func(n *Node, name string) {
			request := iam.AccessRow{Action: "s3:GetObject", Target: iam.TargetObject, Bucket: "b", Path: "k", Last: iam.At(time.Now()).Day()}
			row, _ := summary.NewRow(&request, iam.AccessSource{}, name)
			principal := iam.AccessPrincipal{Ref: iam.Ref{Account: iam.FirstAccount, Kind: iam.KindUser, Name: name}}
			n.RecordAccess(iam.AccessSummary{Principals: []iam.PrincipalAccess{{Principal: principal, Rows: []iam.AccessRow{*row}}}})
		}
		want := func(n *Node, principals, silentNodes int) {
			t.Helper()
			table, silent := n.AccessSummary(t.Context())
			if got := table.Select(0, func(*iam.AccessPrincipal) bool { return true }).Principals; len(got) != principals || len(silent) != silentNodes {
				t.Errorf("got %+v, silent %q; want %d principals and %d silent nodes", got, silent, principals, silentNodes)
			}
		}
		record(w.Node(1), "alice")
		record(w.Node(2), "bob")
		want(w.Node(0), 2, 0)

		record(w.Node(2), "carol")
		w.Node(2).Stop()
		want(w.Node(0), 2, 1)
		w.Node(2).start()
		time.Sleep(5 * time.Second) // of the simulated clock
		want(w.Node(0), 3, 0)
	})
}
