package clustertest

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/doorward/doorward/cluster"
	"github.com/doorward/doorward/iam"
)

// Op is what can be done to a user.
type Op int

// The operations.
const (
	Create Op = iota
	Delete
	Read
)

func (o Op) String() string { return [...]string{"create", "delete", "read"}[o] }

// Input is what a client asks.
type Input struct {
	Op   Op
	Name string // of the user
}

// Output is what it is told.
type Output struct {
	Unknown bool // nothing that can be relied on
	Exists  bool // a read found the user
	Refused bool // a write was, because the user exists or does not
}

// History records what clients ask and are told. The zero History is ready, and its
// methods are safe for concurrent use.
type History struct {
	mu         sync.Mutex
	operations []porcupine.Operation
	answered   int
}

// load is the clients of a world.
type load struct {
	history  History
	requests atomic.Uint64
	stop     context.CancelFunc
	clients  sync.WaitGroup
	last     atomic.Int64 // time of the last acknowledged write, nanoseconds since 1970
	offset   atomic.Int64 // number of the first user that the clients work on
}

func (h *load) request() (id [16]byte) {
	binary.BigEndian.PutUint64(id[:], h.requests.Add(1))
	return id
}

// Load starts clients that write and read a few users at random nodes, until
// StopLoad. The seed makes them choose alike in another run.
func (w *World) Load(clients int, seed uint64) {
	ctx, cancel := context.WithCancel(context.Background())
	w.load.stop = cancel
	for c := range clients {
		random := rand.New(rand.NewPCG(seed, uint64(c)))
		w.load.clients.Go(func() {
			for ctx.Err() == nil {
				w.operate(ctx, c, random)
				time.Sleep(time.Duration(random.IntN(20)) * time.Millisecond)
			}
		})
	}
}

// StopLoad ends the clients.
func (w *World) StopLoad() {
	if w.load.stop != nil {
		w.load.stop()
		w.load.clients.Wait()
	}
}

// users is how many users the load works on. Few make conflicts likely.
const users = 8

func (w *World) operate(ctx context.Context, client int, random *rand.Rand) {
	in := Input{Op(random.IntN(3)), fmt.Sprint("load", w.load.offset.Load()+int64(random.IntN(users)))}
	w.mu.Lock()
	n := w.nodes[random.IntN(len(w.nodes))]
	w.mu.Unlock()
	if !n.running() {
		return
	}
	called := time.Now()
	var out Output
	switch {
	case in.Op == Read && random.IntN(2) == 0:
		out = n.proved(ctx, in.Name, time.Duration(random.IntN(3000))*time.Millisecond)
	case in.Op == Read:
		out = n.read(ctx, in.Name)
	default:
		out = n.write(ctx, in)
	}
	w.load.history.Record(client, in, called, out)
}

func (n *Node) read(ctx context.Context, name string) Output {
	v, err := n.current().Consistent(ctx)
	if err != nil {
		return Output{Unknown: true}
	}
	_, exists := v.User(iam.FirstAccount, name)
	return Output{Exists: exists}
}

// proved reads what this node has as the leader. That counts if a command is committed then in
// the same term, whatever comes of it. The pause leaves time for elections.
func (n *Node) proved(ctx context.Context, name string, pause time.Duration) Output {
	v, term := n.current().Leading(ctx)
	if term == 0 {
		return Output{Unknown: true}
	}
	_, exists := v.User(iam.FirstAccount, name)
	time.Sleep(pause)
	_, err := n.current().ProposeIn(ctx, term, iam.Envelope{
		Command: iam.ExpireSessions{}, Request: n.world.load.request(), Actor: iam.FirstAccount.Root(), Time: iam.At(time.Now()),
	})
	return Output{Unknown: err != nil, Exists: exists}
}

func (n *Node) write(ctx context.Context, in Input) Output {
	c := createUser(in.Name)
	if in.Op == Delete {
		c = deleteUser(in.Name)
	}
	e := iam.Envelope{Command: c, Request: n.world.load.request(), Actor: iam.FirstAccount.Root(), Time: iam.At(time.Now())}
	var r iam.Result
	err := iam.ErrOutdated
	if _, term := n.current().Leading(ctx); term != 0 {
		r, err = n.current().ProposeIn(ctx, term, e)
	}
	if errors.Is(err, iam.ErrOutdated) { // nothing happened, and nothing will: the next is another request
		e.Request = n.world.load.request()
		r, err = n.current().Propose(ctx, e)
	}
	if err != nil {
		return Output{Unknown: true}
	}
	n.world.load.last.Store(time.Now().UnixNano())
	return Output{Refused: r.Err != nil}
}

// never is the end of operations whose outcome is not known.
const never = 1<<62 - 1

// Record adds an operation that a client, who does one at a time, began when called and
// that has just ended.
func (h *History) Record(client int, in Input, called time.Time, out Output) {
	h.mu.Lock()
	defer h.mu.Unlock()
	returned := time.Now().UnixNano()
	if out.Unknown {
		if in.Op == Read {
			return
		}
		returned = never // it may still take effect, however late
	} else {
		h.answered++
	}
	h.operations = append(h.operations, porcupine.Operation{ClientId: client, Input: in, Call: called.UnixNano(), Output: out, Return: returned})
}

// begin forgets all operations: the store is another one, which has those users.
func (h *History) begin(has func(name string) bool) {
	h.mu.Lock()
	h.operations, h.answered = nil, 0
	h.mu.Unlock()
	for i := range users {
		if name := fmt.Sprint("load", i); has(name) {
			h.Record(1<<20, Input{Create, name}, time.Now(), Output{})
		}
	}
}

// Answered returns how many operations had a known outcome.
func (h *History) Answered() int {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.answered
}

// Answered returns how many operations of the load had a known outcome.
func (w *World) Answered() int { return w.load.history.Answered() }

// model is one user, who exists or does not.
var model = porcupine.NondeterministicModel{
	Partition: func(all []porcupine.Operation) [][]porcupine.Operation {
		byName := make(map[string][]porcupine.Operation)
		for _, o := range all {
			name := o.Input.(Input).Name
			byName[name] = append(byName[name], o)
		}
		var parts [][]porcupine.Operation
		for _, part := range byName {
			parts = append(parts, part)
		}
		return parts
	},
	Init: func() []any { return []any{false} },
	Step: func(state, in, out any) []any {
		exists, i, o := state.(bool), in.(Input), out.(Output)
		if i.Op == Read {
			if o.Exists == exists {
				return []any{exists}
			}
			return nil
		}
		wanted := i.Op == Create
		switch {
		case o.Unknown:
			return []any{exists, wanted}
		case o.Refused == (exists == wanted):
			return []any{wanted}
		}
		return nil
	},
	Equal: func(a, b any) bool { return a == b },
}

// Verify heals everything, restarts what has ended, and checks what has to hold
// after any harm: the history is linearizable, which includes that acknowledged
// writes are there, and all nodes hold the same state.
func (w *World) Verify() {
	w.t.Helper()
	w.repair()
	w.StopLoad()
	w.readAll()
	if w.load.stop != nil && w.Answered() < 10 {
		w.t.Errorf("only %d operations had a known outcome: the load did not run", w.Answered())
	}
	// The check runs in real time: it waits for nothing.
	if c := w.load.history.Contradiction(); c != "" {
		w.t.Errorf("the history is not linearizable:\n%s", c)
	}
	time.Sleep(3 * w.nodes[0].cfg.ReconcileEvery) // until nodes have seen that their clocks are right again
	w.agree()
	if w.tellsLoss() {
		w.t.Error("the store warns of lost changes, and there are none")
	}
}

// tellsLoss reports whether the status of the store says that changes are lost.
func (w *World) tellsLoss() bool {
	w.t.Helper()
	warnings := w.Leader().Survey(w.t.Context()).Warnings
	return slices.ContainsFunc(warnings, func(text string) bool { return strings.Contains(text, "changes are lost") })
}

// repair mends links and disks, sets clocks right, and restarts what has ended.
func (w *World) repair() {
	w.t.Helper()
	w.Heal()
	for _, n := range w.nodes {
		n.SlowDisk(0)
		n.FailDisk(nil)
		n.FillDisk(plentyOfRoom)
		n.SetClock(0)
		if !n.running() {
			if errors.Is(n.err, cluster.ErrDamaged) { // the restart would hide it
				w.t.Errorf("%s: %v", n.host, n.err)
			}
			n.Restart()
		}
	}
}

// readAll reads every user that the load works on, once more.
func (w *World) readAll() {
	w.t.Helper()
	reader := w.Leader()
	for i := range users {
		name := fmt.Sprint("load", i)
		called := time.Now()
		out := reader.read(w.t.Context(), name)
		if out.Unknown {
			w.t.Fatal("no consistent read after everything was healed")
		}
		w.load.history.Record(1<<20, Input{Read, name}, called, out)
	}
}

// agree waits until all members hold the same state.
func (w *World) agree() {
	w.t.Helper()
	for range 20 { // in case the store does something of its own meanwhile
		if w.compare() {
			return
		}
	}
	w.t.Error("the nodes were never at the same index")
}

// compare reports whether all nodes were found at one index; then their states have to
// be equal.
func (w *World) compare() bool {
	w.t.Helper()
	v, err := w.Leader().Consistent(w.t.Context())
	if err != nil {
		w.t.Fatal(err)
	}
	for _, n := range w.nodes {
		at, err := n.WaitFor(w.t.Context(), v.Index())
		// A leader that has failed to reach a node pauses for ten seconds in the end, and a
		// snapshot may take a while.
		for tries := 0; tries < 5 && errors.Is(err, cluster.ErrUnavailable); tries++ {
			at, err = n.WaitFor(w.t.Context(), v.Index())
		}
		switch {
		case err != nil:
			w.t.Fatalf("%s does not get to %d: %v", n.host, v.Index(), err)
		case at.Index() != v.Index():
			return false
		case at.Sum() != v.Sum():
			w.t.Errorf("%s holds another state at %d", n.host, at.Index())
		}
		if trouble := n.Trouble(); trouble != "" {
			w.t.Errorf("%s: %s", n.host, trouble)
		}
	}
	return true
}
