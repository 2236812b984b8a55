package authz

import (
	"math"
	"math/bits"
	"strings"
)

// Tuned by hand, and measured with each tuning switched off in turn. Comparing few prefixes one by one saves 2 % of the
// instructions of an answer to mixed traffic. The rest saves less there, and stays for the targets of evaluation
// (bench/RESULTS.md). Of the time of a decision among 100,000 statements, the checks of a [ref] save 40 %, the early end
// of [index.visit] 10 %, memory in one piece ([packer]) 7 %, and titled 3 %. Of that by one statement, [hashName] saves 10 %.

// index finds the statements of one or more documents that can speak on a
// request, without looking at the others. An [indexBuilder] makes it.
//
// A resource pattern is filed under its literal prefix: first by bucket, if the
// prefix reaches beyond the bucket's name, then by all of it. Many patterns under one
// prefix are filed further by other literal text that they contain ([grams]). A
// request looks up one bucket, and there one prefix for each length that is in use. Its
// cost depends on the number of different lengths, and on how many statements speak of
// the same things, but not on the number of statements.
type index struct {
	// roots is for patterns whose prefix ends inside the bucket's name.
	roots   table
	buckets bucketMap
	// denied are the actions of the table that a statement denies that is not in buckets.
	denied actionBits
	// nots is for statements with NotResource, or with no resources at all; nil if
	// there are none.
	nots *node
	// odd is for patterns whose head is not that of a bucket, nil if there are none.
	// It is asked only for resources that are not buckets or objects.
	odd *node
}

// table maps prefixes to what is filed under them.
type table struct {
	// The refs under prefixes but the empty one are in few, the shortest prefix first,
	// or in many.
	few  []entry
	many *prefixes
	// empty is for the empty prefix, nil if nothing is.
	empty *node
}

// entry is a ref with its prefix. It fills a line of the processor's cache.
type entry struct {
	prefix string
	ref    ref
}

// prefixes is a table of many prefixes.
type prefixes struct {
	// lengths are those of the prefixes, ascending.
	lengths []int
	nodes   map[string]*node
}

// node is the statements filed under one prefix.
type node struct {
	// refs are the Denies, then the Allows; of both those without conditions come
	// first: they cost least to decide.
	refs []ref
	// further is the first of what is filed by grams, nil if nothing is.
	further *grams
}

// ref is a statement together with what remains to be compared of one of its
// resource patterns. It says all that most decisions need, so that they do not wait for
// the memory of the statement.
type ref struct {
	statement  *statement
	actions    *actionSet
	pattern    *resourcePattern
	conditions *conditions // nil if there are none
	// document is the position of its document in the set, and position its own in the
	// document.
	document, position int32
	// length is that of the prefix, for exactly and contains.
	length int32
	// check says what to compare.
	check check
	// deny is the statement's effect.
	deny bool
	// names and titled are true if the statement has principals and a Sid.
	names, titled bool
}

type check uint8

const (
	// nothing: the prefix was everything, and the rest is "*".
	nothing check = iota
	// exactly: the text has to end where the prefix does.
	exactly
	// contains: what follows the prefix has to contain the piece.
	contains
	// wholeTail: the whole tail has to match.
	wholeTail
	// notListed: no entry of a NotResource may match.
	notListed
	// anyText: it is "*", which matches things that are no ARN.
	anyText
)

// visit shows e the nodes that can hold statements on its request, until one of
// them denies; then it returns false. Those of the bucket come first: if they allow and
// nothing else denies the action, there is no need to look further.
func (x *index) visit(e *engine) bool {
	if e.bucketHead && !e.allBuckets {
		bucket := e.tail[:e.slash]
		if !x.buckets.visit(e, bucket) {
			return false
		}
		if e.says.allowed == yes && e.known && !x.denied.has(e.action) {
			return true
		}
		if !x.roots.visit(e, bucket) {
			return false
		}
	} else if !e.visit(x.odd) {
		return false
	}
	return e.visit(x.roots.empty) && e.visit(x.nots)
}

// visit shows e what is filed under the prefixes of s but the empty one.
func (t *table) visit(e *engine, s string) bool {
	return t.few == nil && t.many == nil || hearFew(t.few, e, s) && (t.many == nil || t.many.visit(e, s))
}

// hearFew lets those of the entries speak whose prefix s has.
func hearFew(entries []entry, e *engine, s string) bool {
	for i := range entries {
		p := &entries[i]
		if len(p.prefix) > len(s) {
			break
		}
		if s[:len(p.prefix)] == p.prefix && !e.hear(&p.ref) {
			return false
		}
	}
	return true
}

func (p *prefixes) visit(e *engine, s string) bool {
	for _, n := range p.lengths {
		if n > len(s) {
			break
		}
		if found := p.nodes[s[:n]]; found != nil && !e.visit(found) {
			return false
		}
	}
	return true
}

// bucketMap has what is filed under the names of buckets, by prefixes that begin with the
// name. It is a hash table whose slots are small and whose entries lie in one piece:
// among a hundred thousand buckets a decision waits for memory, and most of all for the
// processor to find the pages, so it has to touch few of them.
type bucketMap struct {
	slots []slot // a power of two, or none
	few   []entry
	many  []prefixes
}

// slot is what is filed under the buckets whose names have one hash: count entries from
// first on or, if count is manyEntries, the table at first. Since an entry has its whole
// prefix, nothing need tell these buckets apart.
type slot struct{ first, count uint32 }

const manyEntries = math.MaxUint32

// at is the position of the slot for a name.
func (m *bucketMap) at(name string) int { return int(hashName(name)) & (len(m.slots) - 1) }

// visit shows e what is filed under the name of its bucket.
func (m *bucketMap) visit(e *engine, name string) bool {
	if len(m.slots) == 0 {
		return true
	}
	s := m.slots[m.at(name)]
	if s.count == manyEntries {
		return m.many[s.first].visit(e, e.tail)
	}
	return hearFew(m.few[s.first:s.first+s.count], e, e.tail)
}

// hashName takes in a name eight bytes at a time, of which the last may overlap.
func hashName(name string) uint64 {
	hash := uint64(len(name))
	if len(name) < 8 {
		for i := range len(name) {
			hash = hash<<8 | uint64(name[i])
		}
		return fold(hash)
	}
	for at := 0; at+8 < len(name); at += 8 {
		hash = fold(hash ^ eight(name[at:at+8]))
	}
	return fold(hash ^ eight(name[len(name)-8:]))
}

// eight reads eight bytes.
func eight(s string) uint64 {
	_ = s[7]
	return uint64(s[0]) | uint64(s[1])<<8 | uint64(s[2])<<16 | uint64(s[3])<<24 | uint64(s[4])<<32 | uint64(s[5])<<40 | uint64(s[6])<<48 | uint64(s[7])<<56
}

// fold lets every bit of word have a say in every bit of the result.
func fold(word uint64) uint64 {
	high, low := bits.Mul64(word, 0x9e3779b97f4a7c15)
	return high ^ low
}

// piece is the text between the wildcards of a pattern that ends in "*", the piece and "*".
// It is cut out of the text of the pattern, which is nearer than its parts.
func (r *ref) piece() string {
	text := r.pattern.text
	return text[len(bucketARN)+int(r.length)+1 : len(text)-1]
}

// applies evaluates what remains of the statement once its actions and
// principals are known to match: of most, nothing does.
func (r *ref) applies(q *query) (truth, Facts) {
	result, missing := yes, Facts(0)
	switch {
	case r.check == anyText:
	case r.check == notListed:
		result, missing = r.statement.outside(q)
	case r.check == wholeTail || !q.bucketHead:
		if result, _ = r.pattern.matches(q); result == unknown {
			result, missing = r.statement.listed(q)
		}
	case r.check == contains:
		result = truthOf(strings.Contains(q.tail[r.length:], r.piece()))
	case r.check == exactly:
		result = truthOf(len(q.tail) == int(r.length))
	}
	if result == no || r.conditions == nil {
		return result, missing
	}
	t, facts := r.conditions.hold(q.context)
	if t == no {
		return no, 0
	}
	return min(result, t), missing | facts
}
