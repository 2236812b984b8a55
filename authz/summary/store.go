package summary

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/doorward/doorward/iam"
)

const (
	// setSize is the memory that a set takes without its rows and texts, including its slots in maps that do not shrink.
	setSize = 576
	// partSize is the size at which a part of the summary ends. With one more set of a sidecar, it still fits into a frame.
	partSize = 512 << 10
	// maxMarkedAccounts limits the accounts with a record of dropped rows. Further losses are recorded for all accounts.
	maxMarkedAccounts = 1 << 14
)

// store holds sets of rows within a memory limit, and lists them in the order of their last change.
type store struct {
	limit int // in bytes

	mu       sync.Mutex
	size     int
	sets     map[setKey]*Set
	accounts map[iam.AccountID]*account
	marks    int      // the number of sets with iam.TraitAll, which belong to no account and are never evicted
	sequence uint64   // of the last change
	changes  []change // by sequence; an entry is obsolete once its set has changed again
}

// setKey identifies a set. A sidecar has one per principal and day; on a node, the day is zero.
type setKey struct {
	principal iam.AccessPrincipal
	day       iam.Day
}

type account struct {
	size int
	sets map[*Set]struct{}
}

type change struct {
	sequence uint64
	set      *Set
}

// Set holds the rows of one principal.
type Set struct {
	content atomic.Pointer[content]
	setKey
	size    int    // guarded by the store's lock, like changed
	changed uint64 // sequence of the last change; zero once the set is removed
}

// content is immutable.
type content struct {
	rows    rows
	dropped iam.Day
}

func (s *store) init(limit int) {
	s.limit, s.sets, s.accounts = limit, map[setKey]*Set{}, map[iam.AccountID]*account{}
}

// findLocked returns a set. A new one is empty, and part of the store once it is published.
func (s *store) findLocked(key setKey) *Set {
	set := s.sets[key]
	if set == nil {
		set = &Set{setKey: key}
		set.content.Store(&content{})
	}
	return set
}

// publishLocked replaces the content of a set.
func (s *store) publishLocked(set *Set, c *content) {
	set.content.Store(c)
	if p := &set.principal; p.Traits&iam.TraitAll == 0 {
		s.resizeLocked(set, setSize+len(p.Ref.Name)+len(p.ID)+len(p.SessionPolicies)+c.rows.size())
	} else if set.changed == 0 {
		s.marks++
	}
	s.sequence++
	s.sets[set.setKey], set.changed = set, s.sequence
	if s.changes = append(s.changes, change{s.sequence, set}); len(s.changes) > 2*len(s.sets) {
		s.changes = slices.DeleteFunc(s.changes, func(c change) bool { return c.sequence != c.set.changed })
	}
}

// resizeLocked accounts for the new size of a set; zero if it is removed.
func (s *store) resizeLocked(set *Set, size int) {
	id := set.principal.Ref.Account
	a := s.accounts[id]
	if a == nil {
		a = &account{sets: map[*Set]struct{}{}}
		s.accounts[id] = a
	}
	s.size, a.size, set.size = s.size+size-set.size, a.size+size-set.size, size
	a.sets[set] = struct{}{}
	if size == 0 {
		delete(a.sets, set)
	}
	if a.size == 0 {
		delete(s.accounts, id)
	}
}

// removeLocked frees a set. To callers that still hold it, it appears as having dropped requests.
func (s *store) removeLocked(set *Set) {
	if set.principal.Traits&iam.TraitAll == 0 {
		s.resizeLocked(set, 0)
	} else {
		s.marks--
	}
	delete(s.sets, set.setKey)
	set.changed = 0
	set.content.Store(&content{dropped: set.day})
}

// markDroppedLocked records that requests of an account, or of all accounts if it is empty, are missing on a day.
func (s *store) markDroppedLocked(id iam.AccountID, day iam.Day) {
	key := setKey{principal: iam.AccessPrincipal{Ref: iam.Ref{Account: id}, Traits: iam.TraitAll}}
	if s.sets[key] == nil && s.marks >= maxMarkedAccounts {
		key.principal.Ref.Account = ""
	}
	if set := s.findLocked(key); set.content.Load().dropped < day {
		s.publishLocked(set, &content{dropped: day})
	}
}

// evictLocked enforces the memory limit. The largest account loses its least recently changed sets, an eighth of its memory at a
// time, so that one account cannot displace another.
func (s *store) evictLocked() {
	for s.size > s.limit {
		largest := &account{}
		for _, a := range s.accounts {
			if a.size > largest.size {
				largest = a
			}
		}
		target := largest.size - largest.size/8 - 1
		for _, set := range slices.SortedFunc(maps.Keys(largest.sets), func(a, b *Set) int { return cmp.Compare(a.changed, b.changed) }) {
			if largest.size <= target {
				break
			}
			s.dropLocked(set)
		}
	}
}

// dropLocked removes a set and records the loss.
func (s *store) dropLocked(set *Set) {
	c := set.content.Load()
	last := c.dropped
	for _, row := range c.rows {
		last = max(last, row.Last)
	}
	s.removeLocked(set)
	s.markDroppedLocked(set.principal.Ref.Account, last)
}

// changedAfterLocked returns the next sets that changed after a sequence number, and the number from which to continue.
func (s *store) changedAfterLocked(after uint64) (part []iam.PrincipalAccess, next uint64) {
	at, _ := slices.BinarySearchFunc(s.changes, after+1, func(c change, sequence uint64) int { return cmp.Compare(c.sequence, sequence) })
	size := 0
	for _, c := range s.changes[at:] {
		if c.sequence != c.set.changed {
			continue
		}
		part, after = append(part, c.set.export(0)), c.sequence
		if size += max(c.set.size, setSize); size >= partSize {
			break
		}
	}
	return part, after
}

// export returns the rows that were used on or after a day. They share their samples with the set.
func (set *Set) export(from iam.Day) iam.PrincipalAccess {
	c := set.content.Load()
	access := iam.PrincipalAccess{Principal: set.principal}
	if c.dropped >= from {
		access.Dropped = c.dropped
	}
	for _, row := range c.rows {
		if row.Last >= from {
			access.Rows = append(access.Rows, *row)
		}
	}
	return access
}
