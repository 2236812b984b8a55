package authz

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/doorward/doorward/authz/policy"
)

// indexBuilder collects statements and files them. Statements that differ in
// nothing but their name count once.
type indexBuilder struct {
	nots, odd *node
	// buckets has the prefixes that reach beyond the name of a bucket, roots all others.
	roots, buckets tableBuilder
	denied         actionBits
	seen           map[seenKey]bool
}

// tableBuilder has the nodes of a table by their prefixes.
type tableBuilder map[string]*node

type seenKey struct {
	node       *node
	effect     policy.Effect
	actions    *actionSet
	conditions *conditions
	rest       string
	check      check
	text       string // of the pattern
}

func newIndexBuilder() *indexBuilder {
	return &indexBuilder{nots: &node{}, odd: &node{}, roots: tableBuilder{}, buckets: tableBuilder{}, seen: map[seenKey]bool{}}
}

// add files one statement of a document.
func (b *indexBuilder) add(st *statement, document int) {
	base := ref{
		statement: st, actions: st.actions, conditions: st.conditions, document: int32(document), position: int32(st.index),
		deny: st.effect == policy.Deny, names: st.principals != nil, titled: st.sid != "",
	}
	if st.not {
		base.check = notListed
		b.deny(&base)
		b.file(b.nots, base)
		return
	}
	for i := range st.resources {
		r := &st.resources[i]
		entry := base
		entry.pattern = r
		if r.head != nil {
			entry.check = wholeTail
			b.file(b.odd, entry)
		}
		if r.everything || r.bucketHead {
			n := b.place(&entry)
			b.file(n, entry)
		}
	}
}

// place finds the node for a resource pattern and what remains to be checked.
func (b *indexBuilder) place(r *ref) *node {
	r.check = wholeTail
	if r.pattern.everything {
		r.check = anyText
		b.deny(r)
		return b.roots.node("")
	}
	tail := &r.pattern.tail
	prefix := tail.prefix()
	_, literal := tail.literal()
	rest := len(tail.parts)
	if prefix != "" {
		rest--
	}
	switch {
	case literal:
		r.check, r.length = exactly, int32(len(prefix))
	case rest == 1 && tail.parts[len(tail.parts)-1].kind == policy.Any:
		r.check = nothing
	case rest == 3 && r.pattern.text == bucketARN+prefix+"*"+tail.parts[len(tail.parts)-2].text+"*":
		r.check, r.length = contains, int32(len(prefix))
	}
	if literal || strings.Contains(prefix, "/") {
		return b.buckets.node(prefix)
	}
	b.deny(r)
	return b.roots.node(prefix)
}

// deny notes what a statement denies that is not filed under a bucket.
func (b *indexBuilder) deny(r *ref) {
	if r.deny {
		b.denied.union(&r.actions.bits)
	}
}

func (t tableBuilder) node(prefix string) *node {
	n := t[prefix]
	if n == nil {
		n = &node{}
		t[prefix] = n
	}
	return n
}

// file adds a ref to its node unless one like it is there. Patterns with variables
// are never the same: their texts may mean different things, and the facts behind
// them depend on the whole statement.
func (b *indexBuilder) file(n *node, r ref) {
	st := r.statement
	key := seenKey{node: n, effect: st.effect, actions: st.actions, conditions: st.conditions, rest: st.rest, check: r.check}
	dynamic := false
	if r.pattern != nil {
		key.text, dynamic = r.pattern.text, r.pattern.tail.dynamic
	}
	if !dynamic {
		if b.seen[key] {
			return
		}
		b.seen[key] = true
	}
	n.put(r)
}

// put adds a ref in its place.
func (n *node) put(r ref) {
	before := func(a, b ref) int { return a.rank() - b.rank() }
	at, _ := slices.BinarySearchFunc(n.refs, r, before)
	n.refs = slices.Insert(n.refs, at, r)
}

// rank is the place of a ref among those of its node.
func (r *ref) rank() int {
	rank := 0
	if !r.deny {
		rank = 2
	}
	if r.conditions != nil {
		rank++
	}
	return rank
}

// fewEntries is the number of refs up to which comparing the prefix of each costs less
// than looking prefixes up.
const fewEntries = 16

// finish returns the index, packed: what is asked together comes to lie together, because
// a decision among many statements spends most of its time waiting for memory.
func (b *indexBuilder) finish() *index {
	var p packer
	return &index{nots: p.pointer(b.nots), odd: p.pointer(b.odd), roots: p.table(b.roots), buckets: p.buckets(b.buckets), denied: b.denied}
}

// packer moves nodes into memory that they share.
type packer struct{ refs slab[ref] }

func (p *packer) table(t tableBuilder) (out table) {
	out.empty = p.pointer(t[""])
	delete(t, "")
	texts := slices.Collect(maps.Keys(t))
	sortPrefixes(texts)
	if t.few(texts) {
		out.few = t.entries(nil, texts)
		return out
	}
	many := p.prefixes(t, texts)
	out.many = &many
	return out
}

func (p *packer) buckets(t tableBuilder) (out bucketMap) {
	if len(t) == 0 {
		return out
	}
	size := 1
	for size < 2*len(t) {
		size *= 2
	}
	out.slots = make([]slot, size)
	filed := make([][]string, size)
	for prefix := range t {
		name, _, _ := strings.Cut(prefix, "/")
		at := out.at(name)
		filed[at] = append(filed[at], prefix)
	}
	for _, texts := range filed {
		sortPrefixes(texts)
	}
	all := together(slices.Concat(filed...))
	for at := range filed {
		texts := all[:len(filed[at])]
		all = all[len(texts):]
		if t.few(texts) {
			first := len(out.few)
			out.few = t.entries(out.few, texts)
			out.slots[at] = slot{uint32(first), uint32(len(out.few) - first)}
			continue
		}
		out.slots[at] = slot{uint32(len(out.many)), manyEntries}
		out.many = append(out.many, p.prefixes(t, texts))
	}
	out.few = slices.Clone(out.few) // without room to grow
	return out
}

// sortPrefixes puts the shortest first.
func sortPrefixes(texts []string) {
	slices.SortFunc(texts, func(a, b string) int { return cmp.Or(len(a)-len(b), strings.Compare(a, b)) })
}

// together copies texts into one piece of memory.
func together(texts []string) []string {
	all := strings.Join(texts, "")
	for i, t := range texts {
		texts[i], all = all[:len(t)], all[len(t):]
	}
	return texts
}

// few reports whether the refs under some prefixes are better compared one by one.
func (t tableBuilder) few(prefixes []string) bool {
	refs := 0
	for _, prefix := range prefixes {
		n := len(t[prefix].refs)
		if refs += n; n > fewPatterns || refs > fewEntries {
			return false
		}
	}
	return true
}

// entries appends the refs under some prefixes to all.
func (t tableBuilder) entries(all []entry, prefixes []string) []entry {
	for _, prefix := range prefixes {
		for _, r := range t[prefix].refs {
			all = append(all, entry{prefix, r})
		}
	}
	return all
}

func (p *packer) prefixes(t tableBuilder, texts []string) prefixes {
	out := prefixes{nodes: make(map[string]*node, len(texts))}
	for _, prefix := range texts {
		n := p.node(t[prefix])
		out.nodes[prefix] = &n
		if l := out.lengths; len(l) == 0 || l[len(l)-1] != len(prefix) {
			out.lengths = append(l, len(prefix))
		}
	}
	return out
}

func (p *packer) node(n *node) node {
	n.sift()
	refs := p.refs.take(len(n.refs))
	copy(refs, n.refs)
	return node{refs: refs, further: n.further}
}

// pointer is node, but nil for one that is empty.
func (p *packer) pointer(n *node) *node {
	if n == nil || len(n.refs) == 0 {
		return nil
	}
	packed := p.node(n)
	return &packed
}

// slab hands out slices that lie together.
type slab[T any] struct {
	free  []T
	taken int
}

// take returns n zero values, nil if n is zero.
func (s *slab[T]) take(n int) []T {
	const most = 512
	if n == 0 {
		return nil
	}
	if len(s.free) < n {
		s.free = make([]T, max(n, min(s.taken, most)))
	}
	out := s.free[:n:n]
	s.free = s.free[n:]
	s.taken += n
	return out
}
