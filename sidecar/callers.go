package sidecar

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/internal/cache"
)

// waysPerSet is how many callers share a place in the table.
const waysPerSet = 8

// callers keeps access keys ready to decide: a fixed number of them, found by the
// hash of the key id and told apart by its bytes. Reading takes no lock and writes
// nothing.
//
// A caller made from one view is good for the views after it until a record it was
// made from changes. So the follower, before it publishes a view, retires the
// callers that the step touches ([callers.Retire]); a request under the older view
// goes on using them, one under the newer makes its own. A request that was slow
// in making a caller must not add it if the follower has meanwhile changed what it
// was made from: add compares with the recent changes, under the lock.
type callers struct {
	seed    cache.Seed
	mask    uint64
	ways    []atomic.Pointer[caller] // sets of waysPerSet
	compile *compiler

	mu   sync.Mutex
	uses map[authz.Record]*use // of the callers in ways: the first of a list
	next uint8                 // way that is overwritten next in a full set
	// recent are the last changes, a ring; those up to floor are not in it any more.
	recent [recentChanges]change
	at     int
	floor  iam.Index
}

// recentChanges is how many changes may pass while a caller is made.
const recentChanges = 1024

// use says that a caller was made from a record. The uses of a record are a list through
// its callers, because most have one, and some have all there are.
type use struct {
	caller     *caller
	prev, next *use
}

// change says that a record is another as of the view at index.
type change struct {
	index  iam.Index
	record authz.Record
}

func newCallers(floor iam.Index, size int) *callers {
	return &callers{
		seed:    cache.NewSeed(),
		mask:    uint64(size/waysPerSet - 1),
		ways:    make([]atomic.Pointer[caller], size),
		floor:   floor,
		compile: newCompiler(),
		uses:    make(map[authz.Record]*use),
	}
}

// find returns the caller of an access key as v has it, nil if v has no such key.
func (t *callers) find(v *state.View, id iam.AccessKeyID) *caller {
	set, first := t.set(id)
	for i := range uint(waysPerSet) {
		if c := set[(first+i)%waysPerSet].Load(); c != nil && c.id == id && c.holdsFor(v.Index()) {
			return c
		}
	}
	c := newCaller(v, id, t.compile)
	if c != nil {
		t.add(set, first, c)
	}
	return c
}

// set returns the places in which a caller may be, and at which of them to look first, so that
// few others are looked at.
func (t *callers) set(id iam.AccessKeyID) (set *[waysPerSet]atomic.Pointer[caller], first uint) {
	hash := t.seed.Hash(string(id))
	at := (hash & t.mask) * waysPerSet
	return (*[waysPerSet]atomic.Pointer[caller])(t.ways[at:]), uint(hash>>32) % waysPerSet
}

func (t *callers) add(set *[waysPerSet]atomic.Pointer[caller], first uint, c *caller) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.outdatedLocked(c) {
		return
	}
	way := t.way(set, first, c.id)
	if old := set[way].Load(); old != nil {
		t.dropLocked(old)
	}
	set[way].Store(c)
	c.uses = make([]use, len(c.identity.Records))
	for i, r := range c.identity.Records {
		u := &c.uses[i]
		u.caller, u.next = c, t.uses[r]
		if u.next != nil {
			u.next.prev = u
		}
		t.uses[r] = u
	}
}

// way chooses the place for a new caller: its own, the first that is empty or has one that
// is retired, or any.
func (t *callers) way(set *[waysPerSet]atomic.Pointer[caller], first uint, id iam.AccessKeyID) uint {
	free := uint(waysPerSet)
	for i := range uint(waysPerSet) {
		way := (first + i) % waysPerSet
		switch c := set[way].Load(); {
		case c != nil && c.id == id:
			return way
		case free == waysPerSet && (c == nil || c.retiredAt.Load() != 0):
			free = way
		}
	}
	if free < waysPerSet {
		return free
	}
	t.next++
	return uint(t.next) % waysPerSet
}

// dropLocked takes a caller out of the lists of its records, if it is still in them.
func (t *callers) dropLocked(c *caller) {
	for i := range c.uses {
		u := &c.uses[i]
		if u.next != nil {
			u.next.prev = u.prev
		}
		switch r := c.identity.Records[i]; {
		case u.prev != nil:
			u.prev.next = u.next
		case u.next != nil:
			t.uses[r] = u.next
		default:
			delete(t.uses, r)
		}
	}
	c.uses = nil
}

// outdatedLocked reports whether a record that c was made from has changed since,
// as far as can be told.
func (t *callers) outdatedLocked(c *caller) bool {
	if c.madeAt < t.floor {
		return true
	}
	for i := range t.recent {
		if t.recent[i].index > c.madeAt && slices.Contains(c.identity.Records, t.recent[i].record) {
			return true
		}
	}
	return false
}

// Retire ends, as of the view at index, the callers made from a record that
// changes.
func (t *callers) Retire(index iam.Index, c *iam.Change) {
	table, account, name := state.KeyOf(*c)
	record := authz.Record{Table: table, Account: account, Name: name}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.floor = max(t.floor, t.recent[t.at].index)
	t.recent[t.at] = change{index, record}
	t.at = (t.at + 1) % recentChanges
	for u := t.uses[record]; u != nil; u = t.uses[record] {
		u.caller.retiredAt.Store(uint64(index))
		t.dropLocked(u.caller)
	}
	if c.Delete != nil && (table == iam.TableSessions || table == iam.TableAccessKeys) {
		t.releaseLocked(iam.AccessKeyID(name))
	}
}

// releaseLocked frees the retired caller of a deleted key. Its ID is not used again, so only a collision would overwrite it.
func (t *callers) releaseLocked(id iam.AccessKeyID) {
	set, _ := t.set(id)
	for i := range set {
		if c := set[i].Load(); c != nil && c.id == id && c.retiredAt.Load() != 0 {
			set[i].Store(nil)
		}
	}
}
