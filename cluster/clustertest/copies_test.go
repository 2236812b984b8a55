package clustertest

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/cluster"
	"github.com/doorward/doorward/cluster/peer"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/health"
	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/raft"
	"github.com/doorward/doorward/test/tenanttest"
)

// copies is what an operator has to go back to.
type copies struct {
	*storm
	random *rand.Rand
	disks  map[*Node]string // an older copy of a node's disk
	backup []byte
	tenant *tenanttest.Tenant
	keys   []sigv4.Credentials
	told   bool  // a status has said that changes are lost
	offset int64 // of the users that the clients worked on in the last rollback
}

// TestRandomFaultsWithOldCopies draws schedules in which disks are put back to older copies, and the
// store is recovered from one node or restored from a backup, among other faults. Changes may be
// lost then, but not without a warning, and a sidecar allows what the store allows.
func TestRandomFaultsWithOldCopies(t *testing.T) {
	tier.CI(t)
	count := fromEnvironment(t, "DOORWARD_SCHEDULES", tier.Rounds[uint64](t, 2, 5))
	first := fromEnvironment(t, "DOORWARD_SEED", 1)
	for seed := first; seed < first+count; seed++ {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			within(t, 3, nil, func(t *testing.T, w *World) {
				c := &copies{storm: newStorm(w, 1), random: rand.New(rand.NewPCG(seed, 1)), disks: make(map[*Node]string)}
				h := c.hosts(1)[0]
				c.tenant = w.Leader().startTenant()
				w.Load(clients, seed)
				for range 6 {
					c.key()
					c.step()
					c.sleep(5 * time.Second)
				}
				c.verify(h)
			})
		})
	}
}

// key makes an access key, and revokes about every second one.
func (c *copies) key() {
	c.t.Helper()
	n := c.Leader()
	made := c.credential(n, 2*len(c.keys))
	c.keys = append(c.keys, made)
	if revoked := c.keys[c.random.IntN(len(c.keys))]; c.active(n, revoked) {
		owner := c.user(0)
		c.must(n, iam.UpdateAccessKey{Owner: owner.Ref(), Key: revoked.AccessKeyID, Status: iam.Inactive})
	}
}

func (c *copies) active(n *Node, key sigv4.Credentials) bool {
	k, there := n.View().AccessKey(key.AccessKeyID)
	return there && k.Status == iam.Active
}

// step does one thing that an operator may do, or lets a fault happen.
func (c *copies) step() {
	n := c.nodes[c.random.IntN(len(c.nodes))]
	switch kind := c.random.IntN(8); {
	case kind == 0 || c.backup == nil:
		c.copy()
	case kind == 1:
		c.recover(n)
	case kind == 2:
		c.restore(n)
	case kind == 3:
		undo := harm(c.World, c.random)
		c.sleep(3 * time.Second)
		undo()
		c.repair()
	default:
		c.putBack()
	}
}

func (c *copies) sleep(most time.Duration) { time.Sleep(time.Duration(c.random.Int64N(int64(most)))) }

// putBack stops the nodes one after the other, puts some disks back, and starts the nodes again, in
// any order.
func (c *copies) putBack() {
	c.t.Helper()
	for _, i := range c.random.Perm(len(c.nodes)) {
		c.nodes[i].Stop()
		c.sleep(2 * time.Second)
	}
	// The clients move to new users. If one repeated a lost change, the state would be the same again, with no loss to report.
	c.offset += users
	c.load.offset.Store(c.offset)
	for _, i := range c.random.Perm(len(c.nodes)) {
		n := c.nodes[i]
		if copied := c.disks[n]; copied != "" && c.random.IntN(2) == 0 {
			n.PutBack(copied)
		}
		n.start()
		c.sleep(5 * time.Second)
	}
	c.StopLoad()
	time.Sleep(noticed)
	for _, n := range c.nodes {
		if !n.running() && errors.Is(n.err, raft.ErrRestart) { // as its service manager would
			n.Restart()
			time.Sleep(noticed)
		}
	}
	c.told = c.told || c.tellsLoss()
	c.load.offset.Store(0)
	c.Load(clients, c.random.Uint64())
}

// clients is how many write and read.
const clients = 2

// noticed is how long nodes may take to find that changes are lost.
const noticed = 20 * time.Second

// copy keeps a copy of each node's disk, and a backup.
func (c *copies) copy() {
	c.t.Helper()
	for _, n := range c.nodes {
		n.Stop()
		c.disks[n] = n.Copy()
		n.Restart()
		c.AwaitVoters(3)
	}
	var backup bytes.Buffer
	if err := c.Leader().WriteSnapshot(c.t.Context(), &backup, false); err != nil {
		c.t.Fatal(err)
	}
	c.backup = backup.Bytes()
}

// recover makes a store of one node, while the others may be running.
func (c *copies) recover(n *Node) {
	c.t.Helper()
	c.StopLoad()
	c.consistent()
	n.Stop()
	c.Isolate(n) // or the recovery would find the quorum
	n.Recover()
	c.Heal()
	n.start()
	time.Sleep(noticed)
	for _, n := range c.nodes {
		if warnings := strings.Join(n.Survey(c.t.Context()).Warnings, "\n"); !strings.Contains(warnings, "restored or recovered") {
			c.t.Errorf("two stores run, and %s warns of %q", n.host, warnings)
		}
	}
	c.begin(n)
}

// restore makes a store of a backup.
func (c *copies) restore(n *Node) {
	c.t.Helper()
	c.StopLoad()
	c.consistent()
	for _, other := range c.nodes {
		other.Stop()
	}
	if err := os.RemoveAll(n.cfg.Dir); err != nil {
		c.t.Fatal(err)
	}
	if _, err := cluster.Restore(n.cfg, bytes.NewReader(c.backup)); err != nil {
		c.t.Fatal(err)
	}
	n.start()
	c.begin(n)
}

// begin lets the other nodes join a store that begins with one node, and clients begin anew.
func (c *copies) begin(first *Node) {
	c.t.Helper()
	for _, n := range c.Others(first) {
		if n.running() {
			n.Stop()
		}
		n.Wipe()
		if err := n.Join(c.t.Context(), []string{first.host}); err != nil {
			c.t.Fatal(err)
		}
	}
	c.AwaitVoters(3)
	c.tenant.Check(first.forTenant())
	clear(c.disks)
	c.told = false
	c.load.history.begin(func(name string) bool {
		_, exists := c.Leader().View().User(iam.FirstAccount, name)
		return exists
	})
	c.Load(clients, c.random.Uint64())
}

// consistent checks that what clients were told is true, or that the loss was told.
func (c *copies) consistent() {
	c.t.Helper()
	c.readAll()
	if wrong := c.load.history.Contradiction(); wrong != "" && !c.told {
		c.t.Errorf("changes are lost and nobody is told:\n%s", wrong)
	}
}

// replaceDiverged follows the remedy of the status. If most disks were rolled back, their nodes can reuse a term, and the
// remaining node then takes its own entries of that term for theirs.
func (c *copies) replaceDiverged() {
	c.t.Helper()
	time.Sleep(2 * c.nodes[0].cfg.CompareEvery)
	for _, n := range c.nodes {
		if n.Ailment().Condition != health.NodeDiverged {
			continue
		}
		n.Stop()
		n.must(c.Change(peer.Remove, n))
		n.Wipe()
		n.must(n.Join(c.t.Context(), []string{c.Leader().host}))
		c.AwaitVoters(3)
	}
}

func (c *copies) verify(h *host) {
	c.t.Helper()
	c.repair()
	c.StopLoad()
	c.consistent()
	if c.told {
		c.replaceDiverged()
	}
	c.agree()
	h.caughtUp(c.Leader())
	for _, key := range c.keys {
		if d := c.ask(h, key); d.Allowed() != c.active(c.Leader(), key) {
			c.t.Errorf("%s: the sidecar says %s %s, and the key is active: %v", key.AccessKeyID, d.Code(), d.Message(), !d.Allowed())
		}
	}
}
