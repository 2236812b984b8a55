package replica

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"sync"
	"sync/atomic"
	"time"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/iam/state/packed"
	"github.com/doorward/doorward/iam/wire"
	"github.com/doorward/doorward/internal/token"
)

// View is what one decision sees: the records at one index, and what was prepared from
// them. A request pins it once and never looks at a newer one unless it has to wait.
type View struct {
	*state.View
	Prepared Prepared
	Tokens   *token.Keyring // nil before the first hello
	Began    iam.Time       // of the store's epoch; zero: unknown, or its first
	Forked   iam.Time       // see [wire.History]

	// What follows is in the records, and at hand here: every decision asks for it.
	Account iam.AccountID // the store's first
	Buckets int           // how many records of buckets there are
	Limited bool          // some account, user or bucket has limits
	// HasBackends reports that the S3 servers of the store have names.
	HasBackends bool
	limit       time.Duration // of staleness
}

// Replica follows a source and publishes each view. Only [Replica.Run] changes it;
// everybody reads.
type Replica struct {
	config    Config
	source    Source
	keys      *keys
	confirmer *confirmer
	keeper    *keeper // nil: nothing is saved

	current atomic.Pointer[View]
	// proven is the newest instant at which the view was known to hold everything that
	// was acknowledged; nil: never.
	proven atomic.Pointer[proof]

	mu      sync.Mutex
	since   time.Time     // when the source sent a whole view last
	proofs  []proof       // by index, ascending: hold once the view gets there
	moved   chan struct{} // closed at the next step or proof; nil if nobody waits
	waiting atomic.Int64
	// placed says that the view is a part of the history of the store that is followed. Until the source
	// has said so, or sent another view, what is current there says nothing about this one.
	placed atomic.Bool

	// What follows is the follower's own.
	told     bool // the source has sent History, which [Source] does not require
	began    iam.Time
	forked   iam.Time
	epoch    uint64
	cluster  string
	tokens   *token.Keyring
	building *snapshot
}

// proof says that a view at index holds everything acknowledged before asked.
type proof struct {
	asked time.Time
	index iam.Index
}

// snapshot is a view under construction.
type snapshot struct {
	begin   wire.SnapshotBegin
	builder *state.Builder
	count   uint64
}

// errDiverged ends a feed whose view does not have the sum that the source says.
var errDiverged = errors.New("view differs from the source's")

// errFormer ends a feed of a store that was restored or recovered elsewhere since.
var errFormer = errors.New("the node still has the former store, which was restored or recovered elsewhere")

// errGoAway ends a feed that the source asked to end.
var errGoAway = errors.New("source requested a disconnect")

// New returns a replica of source. It starts nothing and has no view until
// [Replica.Run] has received one.
func New(config Config, source Source) *Replica {
	r := &Replica{config: config, source: source}
	r.keys = newKeys(source, &r.config, r.Current)
	r.confirmer = newConfirmer(source, &r.config)
	if config.Keep != nil {
		r.keeper = newKeeper(*config.Keep, r)
		r.keys.keeper = r.keeper
	}
	return r
}

// Current returns the newest view, nil if there is none yet.
func (r *Replica) Current() *View { return r.current.Load() }

// Newest asks the source for its current index: at or past every write that was
// acknowledged before the call, or before ctx was made by [Together].
func (r *Replica) Newest(ctx context.Context) (iam.Index, error) {
	if all, ok := ctx.Value(togetherKey{}).(*together); ok {
		return all.ask(ctx, r.confirmer)
	}
	return r.confirmer.ask(ctx)
}

// SigningKey returns the key of an access key for scope, asking the source if it is not
// held. The strings of id and scope are not kept.
func (r *Replica) SigningKey(ctx context.Context, id iam.AccessKeyID, scope wire.Scope) (wire.SigningKey, error) {
	return r.keys.get(ctx, id, scope)
}

// Pin returns the newest view, which is as fresh as asked for. It waits for that, but not for
// longer than [Config.Patience].
func (r *Replica) Pin(ctx context.Context, fresh iam.Freshness) (*View, error) {
	v := r.current.Load()
	if v == nil {
		return nil, ErrNotReady
	}
	least := fresh.Index
	if fresh.Newest {
		var err error
		if least, err = r.Newest(ctx); err != nil {
			return nil, err
		}
		v = r.current.Load()
	}
	if v.Index() >= least {
		return v, nil
	}
	return r.wait(ctx, least)
}

func (r *Replica) wait(ctx context.Context, least iam.Index) (*View, error) {
	if ctx == Impatient {
		return nil, ErrImpatient
	}
	if r.waiting.Add(1) > int64(r.config.MaxWaiting) {
		r.waiting.Add(-1)
		return nil, ErrOverloaded
	}
	defer r.waiting.Add(-1)
	ctx, cancel := context.WithTimeout(ctx, r.config.Patience)
	defer cancel()
	for {
		moved := r.Moved()
		if v := r.current.Load(); v != nil && v.Index() >= least {
			return v, nil
		}
		select {
		case <-moved:
		case <-ctx.Done():
			return nil, fmt.Errorf("%w: wants %d: %w", ErrBehind, least, ctx.Err())
		}
	}
}

// Moved returns a channel that is closed at the next step or proof.
func (r *Replica) Moved() <-chan struct{} {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.moved == nil {
		r.moved = make(chan struct{})
	}
	return r.moved
}

// publish makes v the view that requests pin, and tells who waits.
func (r *Replica) publish(v *View) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.publishLocked(v)
}

func (r *Replica) publishLocked(v *View) {
	v.Account, v.Buckets = v.Store().Account, v.Len(iam.TableBuckets)
	v.Limited, v.HasBackends = v.Len(iam.TableLimits) > 0, v.Store().Backends != nil
	v.limit = time.Duration(iam.Or(v.Settings().MaxStaleness, iam.DefaultMaxStaleness)) * time.Second
	r.current.Store(v)
	for len(r.proofs) > 0 && r.proofs[0].index <= v.Index() {
		r.proveLocked(r.proofs[0])
		r.proofs = r.proofs[1:]
	}
	r.wakeLocked()
}

// begin publishes a view that does not follow from the one before. A fence did not wait for
// a sidecar without a view, so what was current before proves nothing: it is asked for again.
func (r *Replica) begin(v *View) {
	r.mu.Lock() // who waited for the view may ask the node about it at once
	defer r.mu.Unlock()
	r.publishLocked(v)
	r.since, r.proofs = r.config.Now(), nil
	r.placed.Store(true)
	r.confirmer.hurry()
}

func (r *Replica) wakeLocked() {
	if r.moved != nil {
		close(r.moved)
		r.moved = nil
	}
}

// proved takes the answer of a confirmation: it holds at once or when the view
// gets to its index. The error says that it is about another history.
func (r *Replica) proved(asked time.Time, index iam.Index) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	v := r.current.Load()
	if !r.placed.Load() {
		return errUnplaced
	}
	if v == nil || asked.Before(r.since) {
		return nil
	}
	if v.Index() >= index {
		r.proveLocked(proof{asked, index})
		r.wakeLocked()
		return nil
	}
	if n := len(r.proofs); n > 0 && r.proofs[n-1].index == index {
		r.proofs[n-1].asked = asked
		return nil
	}
	r.proofs = append(r.proofs, proof{asked, index})
	return nil
}

var errUnplaced = errors.New("the node has not yet confirmed that its history continues the sidecar's state")

func (r *Replica) proveLocked(p proof) {
	if known := r.proven.Load(); known == nil || known.asked.Before(p.asked) {
		r.proven.Store(&p)
	}
}

// staleness returns how long ago the view was last known to be current. Of the two
// clocks that a time has, the one that says more counts: the monotonic one stands
// still while the machine sleeps, and the other may be set back.
func (r *Replica) staleness(now time.Time) (time.Duration, error) {
	proven := r.proven.Load()
	if proven == nil {
		return 0, ErrNotReady
	}
	wall := time.Duration(now.UnixMilli()-proven.asked.UnixMilli()) * time.Millisecond
	return max(0, now.Sub(proven.asked), wall), nil
}

// Fresh returns the staleness of v, or ErrStale if it is beyond the store's limit.
func (r *Replica) Fresh(v *View, now time.Time) (time.Duration, error) {
	age, err := r.staleness(now)
	if err != nil {
		return age, err
	}
	if age > v.limit {
		return age, ErrStale
	}
	return age, nil
}

// followOnce takes the feed from where the view is until it ends.
func (r *Replica) followOnce(ctx context.Context) error {
	var from wire.Position
	if v := r.current.Load(); v != nil {
		from = wire.PositionOf(v.View)
	}
	r.building, r.told = nil, false
	r.placed.Store(false)
	err := r.source.Follow(ctx, from, r.take)
	if errors.Is(err, errDiverged) {
		// The next attempt starts from nothing; requests go on with what there is.
		if v := r.current.Load(); v != nil && r.config.Events.Diverged != nil {
			r.config.Events.Diverged(v.Index())
		}
		return r.source.Follow(ctx, wire.Position{}, r.take)
	}
	return err
}

// take brings one frame of the feed into effect, and keeps it.
func (r *Replica) take(frame wire.Frame) error {
	err := r.apply(frame)
	if err == nil {
		r.keeper.took(frame)
	}
	return err
}

func (r *Replica) apply(frame wire.Frame) error {
	switch f := frame.(type) {
	case wire.History:
		return r.history(f)
	case wire.Hello:
		return r.hello(f)
	case wire.SnapshotBegin:
		r.building = &snapshot{begin: f, builder: state.NewNarrowBuilder()}
	case wire.SnapshotChunk:
		return r.chunk(f)
	case wire.SnapshotEnd:
		return r.restore(f)
	case wire.Delta:
		return r.delta(f)
	case wire.Bookmark:
		if v := r.current.Load(); v != nil && f.Index > v.Index() {
			return r.delta(wire.Delta{Prev: v.Index(), Index: f.Index, Sum: f.Sum, Levels: f.Levels})
		}
	case wire.SigningKeys:
		r.keys.push(f.Keys)
	case wire.GoAway:
		return fmt.Errorf("%w: %s", errGoAway, f.Reason)
	case wire.Pong:
		// Freshness is asked for through Source.Confirm.
	}
	return nil
}

// history refuses a store that was left behind, and notes whether the view counts in this one.
func (r *Replica) history(f wire.History) error {
	v := r.current.Load()
	if v != nil && f.Epoch != v.Store().Epoch && f.Began < v.Began {
		return fmt.Errorf("%w, on %s. If the node's store is the right one, stop this sidecar, delete the file snapshot in its state directory, and start it", errFormer, v.Began.Go().UTC().Format(time.DateTime+" UTC"))
	}
	r.told, r.began, r.forked = true, f.Began, f.Forked
	if v != nil && f.Epoch == v.Store().Epoch {
		r.forked = cmp.Or(f.Forked, v.Forked) // a node that has just joined sends none
		if r.forked != v.Forked {
			next := *v
			next.Forked = r.forked
			r.publish(&next)
			r.keeper.rewrite()
		}
	}
	r.placed.Store(f.Continues)
	if !f.Continues {
		r.mu.Lock()
		r.proofs = nil // of what is about to be replaced
		r.mu.Unlock()
	}
	return nil
}

func (r *Replica) hello(f wire.Hello) error {
	if r.cluster != "" && r.cluster != f.Cluster {
		return fmt.Errorf("source belongs to store %s, this sidecar follows %s", f.Cluster, r.cluster)
	}
	tokens, err := token.Import(f.TokenKeys)
	if err != nil {
		return fmt.Errorf("hello of %s: %w", f.Node, err)
	}
	r.cluster, r.epoch, r.tokens = f.Cluster, f.Epoch, tokens
	if !r.told {
		r.placed.Store(true) // as far as anybody can tell
	}
	r.confirmer.hurry() // there is somebody to ask again
	if v := r.current.Load(); v != nil {
		next := *v
		next.Tokens = tokens
		r.publish(&next)
	}
	return nil
}

func (r *Replica) chunk(f wire.SnapshotChunk) error {
	if r.building == nil {
		return errors.New("feed sends records of a snapshot that has not begun")
	}
	r.building.builder.Add(f.Changes)
	r.building.count += uint64(len(f.Changes))
	return nil
}

// packed takes records of a snapshot as [state.View.Packed] gives them.
func (r *Replica) packed(b []byte) error {
	if r.building == nil {
		return errors.New("file has records of a snapshot that has not begun")
	}
	for len(b) > 0 {
		record, split, rest, err := packed.CutEntry(b)
		if err != nil {
			return err
		}
		if err := r.building.builder.AddPacked(record, split); err != nil {
			return err
		}
		r.building.count++
		b = rest
	}
	return nil
}

func (r *Replica) restore(f wire.SnapshotEnd) error {
	b := r.building
	r.building = nil
	switch {
	case b == nil:
		return errors.New("the stream ends a snapshot that has not begun")
	case b.count != b.begin.Records:
		return fmt.Errorf("snapshot has %d records, %d were announced", b.count, b.begin.Records)
	}
	v := b.builder.View(f.Position.Index)
	if !hasSums(v, f.Position.Sum, f.Position.Levels) {
		return errDiverged
	}
	r.keys.clear()
	r.begin(&View{View: v, Prepared: r.config.Prepare(v.Index()), Tokens: r.tokens, Began: r.began, Forked: r.forked})
	if r.config.Events.Restored != nil {
		r.config.Events.Restored(v.Index(), b.count)
	}
	return nil
}

// delta steps from one view to the next. What was prepared from records that change is
// retired first, so that no decision under the new view uses it.
func (r *Replica) delta(f wire.Delta) error {
	old, index, changes := r.current.Load(), f.Index, f.Changes
	if old == nil || old.Index() != f.Prev {
		return fmt.Errorf("%w: change after %d does not follow", errDiverged, f.Prev)
	}
	next := *old
	next.View = old.View.Apply(index, changes)
	if !hasSums(next.View, f.Sum, f.Levels) {
		return errDiverged
	}
	for i := range changes {
		if onlyMovesLastUsed(old.View, &changes[i]) {
			continue
		}
		r.forgetKeys(&changes[i])
		next.Prepared.Retire(index, &changes[i])
	}
	if r.config.BeforeDelta != nil {
		r.config.BeforeDelta(old.View, index, changes)
	}
	r.publish(&next)
	if r.config.Events.Applied != nil {
		r.config.Events.Applied(index, len(changes))
	}
	return nil
}

// hasSums reports whether a view matches the source's checksums, except for the levels that this build does not support.
func hasSums(v *state.View, sum state.Sum, levels state.LevelSums) bool {
	return v.Sum() == sum && v.LevelSums() == levels.UpTo(wire.FeatureLevel)
}

// forgetKeys drops the signing keys of an access key whose secret may be another
// after the change. The secret itself is not in the feed, so every change counts
// but one that only moves LastUsed.
func (r *Replica) forgetKeys(c *iam.Change) {
	switch {
	case c.AccessKey != nil:
		r.keys.forget(c.AccessKey.ID)
	case c.Session != nil:
		r.keys.forget(c.Session.Key)
	case c.Delete != nil && (c.Delete.Table == iam.TableAccessKeys || c.Delete.Table == iam.TableSessions):
		r.keys.forget(iam.AccessKeyID(c.Delete.Name))
	}
}

// onlyMovesLastUsed reports whether c leaves everything that decides as it is. A
// record that is equal to the one before has a new secret.
func onlyMovesLastUsed(old *state.View, c *iam.Change) bool {
	if c.AccessKey == nil {
		return false
	}
	before, ok := old.AccessKey(c.AccessKey.ID)
	if !ok || before.LastUsed == c.AccessKey.LastUsed {
		return false
	}
	moved := *before
	moved.LastUsed = c.AccessKey.LastUsed
	return reflect.DeepEqual(&moved, c.AccessKey) // so that a new field counts too
}
