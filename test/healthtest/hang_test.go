//go:build linux

package healthtest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/doorward/doorward/api/audit"
	"github.com/doorward/doorward/api/ldap"
	"github.com/doorward/doorward/api/nodeapi"
	"github.com/doorward/doorward/cluster/peer"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/health"
	"github.com/doorward/doorward/internal/logwriter"
	"github.com/doorward/doorward/raft"
	"github.com/doorward/doorward/store"
)

// e2e/fleet causes most of these accidents with real processes and file systems.
var hangRows = []row{{
	name: "each append of a follower takes 1.5 seconds", nodes: 3,
	cause: func(s *site) func() {
		s.Node(2).FailDisk(func(op raft.DiskOp) error {
			if op == raft.OpAppend {
				time.Sleep(1500 * time.Millisecond)
			}
			return nil
		})
		for range 12 {
			time.Sleep(6 * time.Second)
			s.must(s.change())
		}
		return func() {
			s.wantLeader(true)
			s.Node(2).FailDisk(nil)
		}
	},
	want: conditions{health.DiskSlow},
}, {
	name: "no program reads the log of a gateway",
	cause: func(s *site) func() {
		unread, pipe := io.Pipe()
		s.t.Cleanup(func() { pipe.Close() })
		log := logwriter.New("the request log", pipe, logwriter.JSON)
		s.gateways[0].reconfigure(func(g *gatewayHost) {
			g.config.AccessLog.RequestLog = log
			g.config.FindDrift = log.Findings
		})
		return func() { go io.Copy(io.Discard, unread) } // ends when the pipe is closed
	},
	want:      conditions{health.LogBlocked},
	atGateway: conditions{health.LogBlocked},
}, {
	name: "the disk of a gateway's request log is full",
	cause: func(s *site) func() {
		full, err := os.OpenFile("/dev/full", os.O_WRONLY, 0)
		s.must(err)
		s.t.Cleanup(func() { full.Close() })
		log := logwriter.New("the request log", full, logwriter.JSON)
		s.gateways[0].reconfigure(func(g *gatewayHost) {
			g.config.AccessLog.RequestLog = log
			g.config.FindDrift = log.Findings
		})
		return func() {
			s.gateways[0].reconfigure(func(g *gatewayHost) { g.config.AccessLog.RequestLog = nil })
			time.Sleep(time.Minute)
		}
	},
	want:      conditions{health.LogBlocked},
	atGateway: conditions{health.LogBlocked},
}, {
	name: "no program reads the log of the file server",
	cause: func(s *site) func() {
		s.useSharedFiles()
		return s.reportFinding("log_blocked", "standard error of the file server has dropped lines in the last minute")
	},
	want: conditions{health.LogBlocked},
}, {
	name: "a write to the disk of a gateway hangs, and then fails",
	cause: func(s *site) func() {
		hung, resume := context.WithCancel(s.t.Context())
		g := s.gateways[0]
		g.reconfigure(func(g *gatewayHost) { g.member.Authorizer.Events.KeepFailed = func(error) { <-hung.Done() } })
		time.Sleep(5 * time.Second)
		path := filepath.Join(g.member.State, "snapshot.settled")
		s.must(os.Remove(path))
		s.must(os.Mkdir(path, 0o700))
		return func() {
			s.must(os.Remove(path))
			resume()
		}
	},
	want:      conditions{health.HostDiskStalled},
	atGateway: conditions{health.HostDiskStalled},
}, {
	name: "the leader runs out of file descriptors", nodes: 3,
	cause: func(s *site) func() {
		var isExhausted atomic.Bool
		s.stop(0)
		s.Node(0).Config().ProbeDescriptors = func() error {
			if isExhausted.Load() {
				return syscall.EMFILE
			}
			return nil
		}
		s.start(0)
		s.electFirst()
		flap := func() {
			for range 10 {
				isExhausted.Store(false)
				time.Sleep(25 * time.Second)
				isExhausted.Store(true)
				time.Sleep(2 * time.Second)
			}
		}
		flap()
		s.wantLeader(true)
		time.Sleep(5 * time.Second)
		s.wantLeader(false)
		flap()
		if s.Node(0).Ailment().Condition == nil {
			s.t.Error("the condition has ended between two failures")
		}
		s.observed = 1
		return func() { isExhausted.Store(false) }
	},
	want:    conditions{health.FileDescriptorsExhausted, health.VoterUnhealthy},
	may:     conditions{health.StoreAPIUnavailable},
	unready: []string{"node0"},
}, {
	name: "the receiver of the audit log hangs, and the operator asks a follower", nodes: 3,
	cause: func(s *site) func() {
		_, resume := s.hangReceiver()
		s.observed = 1
		return func() {
			s.wantLeader(true)
			resume()
		}
	},
	want: conditions{health.AuditForwardingFailing},
}}

// wantLeader checks whether the first node leads.
func (s *site) wantLeader(want bool) {
	s.t.Helper()
	if s.Node(0).Leads() != want {
		s.t.Errorf("the first node leads: %t", !want)
	}
}

func (s *site) electFirst() {
	s.await("the transfer of leadership", time.Minute, func() error {
		if s.Node(0).Leads() {
			return nil
		}
		return errors.Join(errors.New("another node leads"), s.Leader().Change(s.t.Context(), peer.Change{Op: peer.Transfer, ID: s.Node(0).ID()}))
	})
}

// hungReceiver ignores its context, like a file. The records that it gets while it hangs are lost.
type hungReceiver struct {
	hung     context.Context
	received atomic.Uint64
}

func (r *hungReceiver) Send(_ context.Context, entries []audit.Entry) error {
	if r.hung.Err() == nil {
		<-r.hung.Done()
		return syscall.EIO
	}
	r.received.Add(uint64(len(entries)))
	return nil
}

func (*hungReceiver) Close() {}

func (s *site) hangReceiver() (_ *hungReceiver, resume func()) {
	hung, resume := context.WithCancel(s.t.Context())
	r := &hungReceiver{hung: hung}
	s.receiver = r
	s.must(s.apis[0].Stop())
	s.serve(0)
	return r, resume
}

func TestANodeStopsWhileItsAuditReceiverHangs(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, 1, nil)
		receiver, resume := s.hangReceiver()
		time.Sleep(35 * time.Second)
		metrics, err := s.send(request{method: "GET", url: s.metrics(0) + "/metrics"})
		if !strings.Contains(metrics, "\ndoorward_audit_forwarding_failing 1") {
			t.Errorf("the metric does not count a hung send as failing: %v", err)
		}
		time.AfterFunc(10*time.Second, resume)
		s.stop(0)
		if receiver.hung.Err() != nil {
			t.Error("the node has waited for the receiver")
		}
		s.start(0)
		s.await("after the restart", time.Minute, func() error {
			if got, want := receiver.received.Load(), s.Node(0).Audit().Place().Sequence; got != want || want == 0 {
				return fmt.Errorf("the receiver has %d of %d records", got, want)
			}
			return nil
		})
	})
}

// hungDirectory never responds to a password.
type hungDirectory struct{ *directory }

func (hungDirectory) Authenticate(ctx context.Context, _, _ string) (ldap.Person, error) {
	<-ctx.Done()
	return ldap.Person{}, ldap.ErrUnreachable
}

func TestASignInAtAHungDirectoryDoesNotBlameTheStore(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, 3, nil)
		clients := store.Clients{Directories: func() map[iam.AccountID]nodeapi.Directory {
			return map[iam.AccountID]nodeapi.Directory{iam.FirstAccount: hungDirectory{new(directory)}}
		}}
		api, err := store.Serve(s.Node(0).Node, s.listen("node0:8480"), store.Records{Dir: t.TempDir()}, clients, s.logger("node0"))
		s.must(err)
		defer api.Stop()
		_, err = s.send(newQuery("http://node0:8480", "AssumeRoleWithLDAPIdentity", "LDAPUsername", "ann", "LDAPPassword", "secret", "Version", "2011-06-15"))
		if !strings.Contains(fmt.Sprint(err), "The LDAP directory could not be queried") {
			t.Errorf("the error is %v", err)
		}
	})
}
