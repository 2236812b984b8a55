//go:build linux

package healthtest

import (
	"context"
	"fmt"
	"reflect"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/doorward/doorward/api/audit"
	"github.com/doorward/doorward/cluster/clustertest"
	"github.com/doorward/doorward/internal/health"
	"github.com/doorward/doorward/internal/tier"
)

// A damaged node has also recorded the lost changes in its audit log, and sent them to its gateways.
func TestASiteWorksAgainAfterADamagedNodeHasRestarted(t *testing.T) {
	tier.CI(t)
	for _, nodes := range []int{1, 3} {
		t.Run(fmt.Sprint(nodes, " nodes"), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				s := newSite(t, nodes, nil)
				received := &recordingReceiver{hashes: map[string]bool{}}
				s.receiver = received
				for node := range nodes {
					_ = s.apis[node].Stop() // only the context has ended it
					s.serve(node)
				}
				s.await("before the damage", time.Minute, s.checkHealthy)
				s.loseChange()
				s.restart(0)
				s.await("the status reports the loss", 2*time.Minute, func() error {
					status, err := s.status()
					if err != nil {
						return err
					}
					return checkStatus(status, conditions{health.ChangesLost}, nil)
				})
				s.await("clients work", time.Minute, s.work)
				s.must(s.callIAM(s.api(0), "DeleteUserPolicy", "UserName", "ann", "PolicyName", "data"))
				time.Sleep(2 * time.Minute)
				if s.read() == nil {
					t.Error("the gateway ignores a revocation")
				}
				s.backUp()
				for _, n := range s.Others(nil) {
					s.checkRepaired(n)
				}
				s.await("the receiver has every record", time.Minute, func() error { return received.checkHasAll(s.Node(0)) })
			})
		})
	}
}

// loseChange damages the settings at the first node, edits them there, and waits until that node has stopped.
func (s *site) loseChange() {
	const allowAll = `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"*","Resource":"*"}]}`
	s.administer("PATCH /v1/settings", map[string]any{"guard_rails": [][]string{{allowAll}}}, nil)
	time.Sleep(2 * time.Second) // for the first verification
	synctest.Wait()
	s.Node(0).View().Settings().GuardRails[0][0] += " "
	for keys := 3; keys <= 7; keys++ {
		s.administer("PATCH /v1/settings", map[string]any{"keys_per_user": keys}, nil)
	}
	s.Node(0).AwaitExit(time.Minute)
}

func (s *site) checkRepaired(n *clustertest.Node) {
	if n.Trouble() != "" || n.View().Settings().KeysPerUser == 7 {
		s.t.Errorf("%s reports %q, and has the settings %+v", n.Host(), n.Trouble(), n.View().Settings())
	}
	got, err := n.Config().Audit.Since(0, 1<<20)
	s.must(err)
	want, err := s.Leader().Config().Audit.Since(0, 1<<20)
	s.must(err)
	if len(got) == 0 || !reflect.DeepEqual(got, want) {
		s.t.Errorf("the audit log of %s has %d records, and differs from that of the leader with %d", n.Host(), len(got), len(want))
	}
	for _, r := range got {
		if strings.Contains(string(r.Text), "keys_per_user") {
			s.t.Errorf("the audit log of %s has the lost change: %s", n.Host(), r.Text)
		}
	}
}

// recordingReceiver remembers the forwarded audit records.
type recordingReceiver struct {
	mu     sync.Mutex
	hashes map[string]bool
	sent   int
}

func (r *recordingReceiver) Send(_ context.Context, entries []audit.Entry) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, e := range entries {
		r.hashes[e.Hash] = true
	}
	r.sent += len(entries)
	return nil
}

func (r *recordingReceiver) Close() {}

func (r *recordingReceiver) checkHasAll(n *clustertest.Node) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	entries, err := n.Config().Audit.(*audit.Store).Read(0, 1000)
	for _, e := range entries {
		if !r.hashes[e.Hash] {
			return fmt.Errorf("it lacks %s", e.Record)
		}
	}
	if r.sent > 2*len(r.hashes) {
		return fmt.Errorf("%d records were sent %d times in all", len(r.hashes), r.sent)
	}
	return err
}
