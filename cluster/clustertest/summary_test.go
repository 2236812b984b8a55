package clustertest

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/doorward/doorward/authz/summary"
	"github.com/doorward/doorward/cluster/mesh"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/sidecar"
	"github.com/doorward/doorward/sidecar/remote"
)

func TestEveryNodeHasTheAccessSummaryOfAll(t *testing.T) {
	within(t, 3, nil, func(t *testing.T, w *World) {
		record := func(n *Node, name string) {
			request := iam.AccessRow{Action: "s3:GetObject", Target: iam.TargetObject, Bucket: "b", Path: "k", Last: iam.At(time.Now()).Day()}
			row, _ := summary.NewRow(&request, iam.AccessSource{})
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

// recordingHost is a sidecar whose access summary the test fills.
type recordingHost struct {
	*host
	recorder summary.Recorder
	isDead   atomic.Bool
}

// mortalConn sends nothing once its process has crashed.
type mortalConn struct {
	net.Conn
	isDead *atomic.Bool
}

func (c mortalConn) Write(b []byte) (int, error) {
	if c.isDead.Load() {
		return 0, net.ErrClosed
	}
	return c.Conn.Write(b)
}

func (w *World) startRecordingHost(name string, knows *Node, change func(*remote.Config)) *recordingHost {
	h := &recordingHost{host: &host{world: w, name: name, done: make(chan struct{})}}
	member := mesh.Config{ID: name, Cluster: func() string { return "" }, Carrier: carrier{w.net, name}}
	config := remote.Config{
		Nodes: []string{knows.host}, Name: name,
		AccessSummary: func(after uint64) (iam.AccessSummary, uint64) { return h.recorder.Report(after, iam.At(time.Now())) },
		Dial: func(ctx context.Context, address string) (net.Conn, error) {
			conn, err := mesh.Dial(ctx, member, mesh.Feed, "", address)
			return mortalConn{conn, &h.isDead}, err
		},
	}
	if change != nil {
		change(&config)
	}
	source, err := remote.New(config)
	if err == nil {
		settings := sidecar.DefaultConfig()
		settings.Callers, settings.Keys = 1<<10, 1<<10
		h.Authorizer, err = sidecar.New(settings, source)
	}
	if err != nil {
		w.t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	h.cancel = cancel
	go func() { defer close(h.done); h.Run(ctx) }()
	w.t.Cleanup(h.end)
	h.caughtUp(knows)
	return h
}

// crashWithoutSaving is Crash for the access summary, which is not written through the simulated disk.
func (n *Node) crashWithoutSaving() {
	path := filepath.Join(n.cfg.Dir, "access-summary")
	saved, err := os.ReadFile(path)
	n.Crash()
	if err != nil || os.WriteFile(path, saved, 0o600) != nil {
		n.world.t.Fatal("cannot put the file back: ", err)
	}
}

// Every request that was allowed before a query is in its result, or in the period of an unreported process. Without crashes and
// partitions, no process is unreported.
func TestEveryRequestIsInTheSummaryOrInANamedGap(t *testing.T) {
	tier.CI(t)
	type request struct {
		user, sidecar string
		at            iam.Time
	}
	missing := 0
	for seed := range uint64(6) {
		within(t, 3, nil, func(t *testing.T, w *World) {
			r, hasFaults := rand.New(rand.NewPCG(seed, 77)), seed%3 != 0
			hosts := []*recordingHost{w.startRecordingHost("s3-0", w.Node(0), nil), w.startRecordingHost("s3-1", w.Node(1), nil)}
			var requests []request
			serve := func(h *recordingHost) {
				q := request{fmt.Sprint("user-", len(requests)), h.name, iam.At(time.Now())}
				row := iam.AccessRow{Action: "s3:GetObject", Target: iam.TargetObject, Bucket: "b", Path: "k", Last: q.at.Day()}
				h.recorder.Record(iam.AccessPrincipal{Ref: iam.Ref{Account: iam.FirstAccount, Kind: iam.KindUser, Name: q.user}}, &row, iam.AccessSource{})
				requests = append(requests, q)
			}
			restart := func(n *Node) { n.start(); time.Sleep(10 * time.Second); w.Leader() }
			for step := range 8 {
				i, kinds := r.IntN(len(hosts)), 3
				if hasFaults {
					kinds = 6
				}
				serve(hosts[i])
				time.Sleep(time.Duration(r.IntN(2)) * 6 * time.Second)
				serve(hosts[i])
				switch h, kind := hosts[i], r.IntN(kinds); kind {
				case 1, 3:
					h.isDead.Store(kind == 3)
					h.end()
					time.Sleep(time.Second)
					hosts[i] = w.startRecordingHost(h.name, w.Node(r.IntN(3)), nil)
				case 2:
					n := w.Leader()
					n.Stop()
					restart(n)
				case 4:
					w.far(h.host, true)
				case 5:
					h.end()
					time.Sleep(time.Second)
					for n := range 3 {
						w.Node(n).crashWithoutSaving()
						restart(w.Node(n))
					}
					hosts[i] = w.startRecordingHost(h.name, w.Node(0), nil)
				}
				serve(hosts[r.IntN(len(hosts))])
				table, unreported, silent := w.Node(r.IntN(3)).CurrentSummary(t.Context())
				if len(silent) > 0 || !hasFaults && len(unreported) > 0 {
					t.Fatalf("seed %d, step %d: unreported %+v, silent %q", seed, step, unreported, silent)
				}
				for _, q := range requests {
					if len(table.Select(0, func(p *iam.AccessPrincipal) bool { return p.Ref.Name == q.user }).Principals) > 0 {
						continue
					}
					const transit = 100 // Reported is when the report arrived
					missing++
					if !slices.ContainsFunc(unreported, func(u iam.AccessReporter) bool {
						return (u.Name == q.sidecar || u.Kind == iam.ReporterNode) && u.Reported-transit <= q.at && q.at <= u.Limit
					}) {
						t.Fatalf("seed %d, step %d: %+v is missing, and not in %+v", seed, step, q, unreported)
					}
				}
				w.Heal()
				time.Sleep(10 * time.Second)
			}
		})
	}
	if missing == 0 {
		t.Error("no fault has lost a request")
	}
}

func TestOldAndUnseenSidecarsAreNamedAfterTheyAreGone(t *testing.T) {
	within(t, 1, nil, func(t *testing.T, w *World) {
		old, began := w.startRecordingHost("old", w.Node(0), func(c *remote.Config) { c.AccessSummary = nil }), iam.At(time.Now())
		time.Sleep(time.Second)
		old.end()
		w.startRecordingHost("successor", w.Node(0), func(c *remote.Config) { c.Unreported = began }).end()
		time.Sleep(time.Second)
		_, got, _ := w.Node(0).CurrentSummary(t.Context())
		if len(got) != 2 || got[0].Name != "old" || got[0].Kind != iam.ReporterOldSidecar || got[1].Name != "successor" || got[1].Reported != began {
			t.Errorf("unreported: %+v", got)
		}
	})
}
