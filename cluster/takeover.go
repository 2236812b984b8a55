package cluster

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"strings"

	"github.com/doorward/doorward/cluster/pki"
	"github.com/doorward/doorward/cluster/takeover"
	"github.com/doorward/doorward/fsm"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/seal"
)

// takeoverNode adapts a Node to the takeover.Node interface.
type takeoverNode struct{ *Node }

func (n takeoverNode) agent(begun *takeover.Order) *takeover.Agent {
	return takeover.New(takeover.Config{
		Node: n, Log: n.raft, Pool: n.pool, Past: n.past, Dir: n.cfg.Dir, Address: n.Address(), Peers: n.cfg.Peers,
		Timeout: n.cfg.Timeout, Now: n.cfg.Now, Logger: n.log,
	}, begun)
}

// Members queries the health of all members.
func (n takeoverNode) Members(ctx context.Context) (all []takeover.Member) {
	for _, m := range n.Survey(ctx).Members {
		if m.Member.ID == n.ID() {
			m.Member.Address = n.Address() // without a leader, the log has not recorded a new one
		}
		all = append(all, takeover.Member{
			Member: m.Member, Site: cmp.Or(m.Site, m.Record.Site), NeverVotes: m.NeverVotes || m.Record.NeverVotes,
			Answers: m.Gone == "", Leader: m.Leader, Former: m.Successor.Began != 0, Rival: m.Rival.Address, Position: m.Nodes[m.Member.ID],
		})
	}
	return all
}

// Records returns a part of the audit log.
func (n takeoverNode) Records(after uint64) ([]iam.AuditRecord, error) {
	return handler{n.Node}.Records(after)
}

// Newest returns the time of the newest entry in the log of this node.
func (n takeoverNode) Newest() (iam.Time, error) {
	logged, err := n.replayLog()
	if err != nil {
		return 0, err
	}
	return logged.Time(), nil
}

// replayLog returns the state that results from replaying this node's entire log, including uncommitted entries.
func (n *store) replayLog() (*fsm.Machine, error) {
	aside := &recovering{machine: fsm.New()}
	if err := n.raft.Replay(aside); err != nil {
		return nil, fmt.Errorf("cluster: read the log: %w", err)
	}
	return aside.machine, nil
}

// SendOff closes the connections of sidecars.
func (n takeoverNode) SendOff() { n.guests.sendOff() }

// SendCutoff repeats the frame that has the cutoff.
func (n takeoverNode) SendCutoff() { n.feed.RepeatHistory() }

// CheckKey runs the command that prints the encryption key, if there is one. The other sources depend on no service.
func (n takeoverNode) CheckKey() (err error) {
	if n.cfg.Root.Command != "" {
		_, err = seal.LoadRoot(n.cfg.Root, "")
	}
	return err
}

// PrepareJoin marks the node as joined, so that it never bootstraps a new cluster from its empty log.
func (n takeoverNode) PrepareJoin() error {
	joined := *n.keys.Load()
	joined.joined = true
	return n.adopt(&joined)
}

// Certify issues a certificate with a new enrolment. It leaves manually issued certificates alone, since they are never revoked.
func (n takeoverNode) Certify() error {
	if !n.cfg.OwnTLS {
		return nil
	}
	id, _, _, err := n.cfg.TLS.Identity()
	if err != nil {
		return err
	}
	logged, err := n.replayLog()
	if err != nil {
		return err
	}
	own := pki.Identity{Role: pki.Node, Name: id.Name, Enrolment: strings.ToLower(rand.Text()), Hosts: id.Hosts}
	return n.certifyAlone(logged.View(), own)
}
