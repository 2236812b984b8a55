package bench

import (
	"fmt"
	"testing"
	"time"

	"github.com/doorward/doorward/api/client"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/bench/load"
	"github.com/doorward/doorward/bench/stores"
	"github.com/doorward/doorward/internal/releases"
)

// BenchmarkCallsAgainstTheRelease compares the CPU time that one node spends on a call of 128 clients with that of the latest release.
// Each iteration measures both programs in turn. Build bin/doorward with the same flags as the release.
func BenchmarkCallsAgainstTheRelease(b *testing.B) {
	programs := []string{releases.Doorward(b), "../bin/doorward"}
	for _, row := range []struct {
		action string
		groups int
	}{{"AssumeRole", 2}, {"CreateUser", 2}, {"CreateUser", 100}} {
		b.Run(fmt.Sprintf("%s/groups=%d", row.action, row.groups), func(b *testing.B) {
			release, build := startCalledNode(b, programs[0], row.groups), startCalledNode(b, programs[1], row.groups)
			var before, after time.Duration
			for b.Loop() {
				before += release.measure(b, row.action)
				after += build.measure(b, row.action)
				after += build.measure(b, row.action)
				before += release.measure(b, row.action)
			}
			calls := float64(2 * b.N * measuredCalls)
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(float64(before.Microseconds())/calls, "release-µs/call")
			b.ReportMetric(float64(after.Microseconds())/calls, "build-µs/call")
			b.ReportMetric(float64(before)/float64(after), "rate/release")
		})
	}
}

const measuredClients, measuredCalls = 128, 1000

// calledNode is a store of one node, and the API as a user of it.
type calledNode struct {
	store   *stores.Store
	user    *API
	newName func() string
}

// startCalledNode starts a node whose user has groups, each with a managed policy of its own.
func startCalledNode(b *testing.B, program string, groups int) *calledNode {
	ctx := b.Context()
	must := func(err error) {
		b.Helper()
		if err != nil {
			b.Fatal(err)
		}
	}
	store, err := stores.Start(ctx, stores.Config{Program: program, Dir: b.TempDir(), Nodes: 1})
	must(err)
	b.Cleanup(func() { must(store.Close()) })
	key, err := newAssumer(ctx, store.Nodes[0].API, rootOf(store))
	must(err)
	root, err := store.Client(0)
	must(err)
	done := func(_ client.Meta, err error) { must(err) }
	done(root.UpdateSettings(ctx, client.Settings{"groups_per_user": fmt.Append(nil, groups)}))
	for i := range groups {
		name := fmt.Sprint("team", i)
		policy, _, err := root.CreatePolicy(ctx, name, "/", "", `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"iam:*","Resource":"*"}]}`)
		must(err)
		_, _, err = root.CreateGroup(ctx, name, "/")
		must(err)
		done(root.AttachPolicy(ctx, client.GroupNamed(name), policy.ARN))
		done(root.AddToGroupUntil(ctx, name, "assumer", ""))
	}
	user, err := NewAPI(store.Nodes[0].API, key, measuredClients)
	must(err)
	b.Cleanup(user.Close)
	return &calledNode{store, user, names()}
}

// measure returns the node's CPU time for measuredCalls calls.
func (n *calledNode) measure(b *testing.B, action string) time.Duration {
	readCPUTime := func() time.Duration {
		spent, err := n.store.ReadCPUTime(0)
		if err != nil {
			b.Fatal(err)
		}
		return spent
	}
	before := readCPUTime()
	r := load.Plan{Workers: measuredClients, Calls: measuredCalls, For: time.Minute}.Run(b.Context(), func(int, uint64) error {
		if action == "AssumeRole" {
			return n.user.Call(b.Context(), sigv4.STS, action, nil, newRoleParameters()...)
		}
		return n.user.Call(b.Context(), sigv4.IAM, action, nil, "UserName", n.newName())
	})
	if r.Err != nil || r.Done != measuredCalls {
		b.Fatalf("%d of %d calls succeeded: %v", r.Done, measuredCalls, r.Err)
	}
	return readCPUTime() - before
}
