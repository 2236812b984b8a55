package authz

import (
	"math"
	"slices"

	"github.com/doorward/doorward/authz/policy"
)

// Grams save 2 % of the instructions of an answer to mixed traffic, and nine tenths of those of a decision among 1,000
// statements. Among 100,000, the filter and the kind with a slash each save 14 % of the time of a decision, and the short
// list in [hits] 3 %.

// grams finds, of many patterns filed under one prefix, those that a text can
// match, without looking at the others: "*-logs-17/app/*" can match only where
// "-logs-17" is. Each pattern is filed under one run of bytes of its literal text,
// a gram, the one that fewest of the others have too. A text is asked for all of
// its grams at once: its cost depends on its own length, and on how many patterns
// have no gram of their own, but not on the number of patterns.
type grams struct {
	kind gramKind
	// actions are those of the table that any of the patterns is about.
	actions actionBits
	// filter has two bits in one word for each gram, so that nearly all bytes of a
	// text cost one look into it (Putze and others, "Cache-, hash- and space-efficient
	// Bloom filters", 2007). There are no grams if it is nil.
	filter []uint64 // a power of two, at least two
	shift  uint8
	// slots is a hash table of the patterns, which are in refs: a slot has those of all
	// grams with its hash. They are compared in full, so nothing need tell them apart.
	slots []slot // four for each word of the filter
	refs  []ref
	// next are those of another kind, nil if there are none.
	next *grams
}

// gramKind is which runs of bytes are grams.
type gramKind struct {
	width int
	// slash is true for those that end with a slash. A text has few of them, so a
	// pattern is filed there if it can be told from the others by one.
	slash bool
}

var gramKinds = [...]gramKind{{8, true}, {8, false}, {4, false}}

// fewPatterns is the number of patterns up to which looking at each of them costs
// less than looking for grams.
const fewPatterns = 4

// at reads the gram at the beginning of s.
func (k gramKind) at(s string) uint64 {
	if k.width == 8 {
		return eight(s)
	}
	_ = s[3]
	return uint64(s[0]) | uint64(s[1])<<8 | uint64(s[2])<<16 | uint64(s[3])<<24
}

// spread makes the hash of a gram that says which word of the filter, and which bits.
func spread(gram uint64) uint64 { return gram * 0x9e3779b97f4a7c15 }

// may reports whether there can be a node of a gram.
func (g *grams) may(gram uint64) bool {
	hash := spread(gram)
	word := g.filter[hash>>(g.shift%64)]
	return word>>(hash>>20%64)&(word>>(hash>>26%64))&1 != 0
}

// place is the position of the slot of a gram: there are four for each word.
func (g *grams) place(gram uint64) int32 { return int32(spread(gram) >> ((g.shift - 2) % 64)) }

// note makes may true for a gram.
func (g *grams) note(gram uint64) {
	hash := spread(gram)
	g.filter[hash>>g.shift] |= 1<<(hash>>20%64) | 1<<(hash>>26%64)
}

// visit shows e the patterns under all grams of its resource, each once.
func (g *grams) visit(e *engine) bool {
	if e.known && !g.actions.has(e.action) {
		return true
	}
	var h hits
	s, width := e.tail, g.kind.width
	if g.kind.slash {
		return g.visitSlashes(e, &h)
	}
	for at := 0; at+width <= len(s); at++ {
		if gram := g.kind.at(s[at:]); g.may(gram) && !g.show(e, &h, gram) {
			return false
		}
	}
	return true
}

// visitSlashes is visit for grams that end with a slash, which are of eight bytes.
func (g *grams) visitSlashes(e *engine, h *hits) bool {
	s := e.tail
	for at := max(7, e.slash); at < len(s); at++ { // there is none before e.slash
		if s[at] != '/' {
			continue
		}
		if gram := eight(s[at-7:]); g.may(gram) && !g.show(e, h, gram) {
			return false
		}
	}
	return true
}

// show shows e the patterns under a gram, if they are new among the hits.
func (g *grams) show(e *engine, h *hits, gram uint64) bool {
	place := g.place(gram)
	s := g.slots[place]
	return s.count == 0 || !h.add(place, e.context, len(g.slots)) || e.hearRefs(g.refs[s.first:s.first+s.count])
}

// hits are the places found in a text. While they are few, comparing a new one with
// each of them costs less than a bit for every place there is.
type hits struct {
	few   [8]int32
	count int
}

// add reports whether place is new; places is how many there are.
func (h *hits) add(place int32, c *Context, places int) bool {
	if h.count < len(h.few) {
		if slices.Contains(h.few[:h.count], place) {
			return false
		}
		h.few[h.count] = place
		h.count++
		return true
	}
	seen := c.scratch.seen
	if h.count == len(h.few) {
		seen = resize(seen, places/64+1)
		for _, p := range h.few {
			seen[p/64] |= 1 << (p % 64)
		}
		c.scratch.seen = seen
		h.count++
	}
	old := seen[place/64]
	seen[place/64] |= 1 << (place % 64)
	return old != seen[place/64]
}

// sift files the patterns of n by grams, if they are many.
func (n *node) sift() {
	if len(n.refs) <= fewPatterns {
		return
	}
	var counts [len(gramKinds)]map[uint64]int
	for k, kind := range gramKinds {
		counts[k] = map[uint64]int{}
		for i := range n.refs {
			n.refs[i].grams(kind, func(gram uint64) { counts[k][gram]++ })
		}
	}
	var total [len(gramKinds)]int
	for i := range n.refs {
		if k, _ := n.refs[i].gram(&counts); k >= 0 {
			total[k]++
		}
	}
	var rest node
	var further [len(gramKinds)]*grams
	var filed [len(gramKinds)][]node // by slot
	for _, r := range n.refs {
		k, gram := r.gram(&counts)
		if k < 0 || total[k] <= fewPatterns {
			rest.put(r)
			continue
		}
		if further[k] == nil {
			further[k] = newGrams(gramKinds[k], total[k])
			filed[k] = make([]node, len(further[k].slots))
		}
		further[k].note(gram)
		further[k].actions.union(&r.actions.bits)
		filed[k][further[k].place(gram)].put(r)
	}
	for k, g := range slices.Backward(further[:]) {
		if g != nil {
			g.pack(filed[k])
			g.next, rest.further = rest.further, g
		}
	}
	if rest.further != nil {
		*n = rest
	}
}

func newGrams(kind gramKind, total int) *grams {
	words, shift := 2, uint8(63)
	for ; 4*words < total; shift-- {
		words *= 2
	}
	return &grams{kind: kind, filter: make([]uint64, words), shift: shift, slots: make([]slot, 4*words), refs: make([]ref, 0, total)}
}

// pack takes what is filed in each slot.
func (g *grams) pack(filed []node) {
	for i := range filed {
		g.slots[i] = slot{uint32(len(g.refs)), uint32(len(filed[i].refs))}
		g.refs = append(g.refs, filed[i].refs...)
	}
}

// gram is what r is filed under: the position of the kind, -1 if r has no gram. Of
// a kind it is the gram that the fewest patterns have; one with a slash that more
// than a few have tells too little.
func (r *ref) gram(counts *[len(gramKinds)]map[uint64]int) (kind int, gram uint64) {
	for k, kind := range gramKinds {
		least := math.MaxInt
		r.grams(kind, func(g uint64) {
			if counts[k][g] < least {
				gram, least = g, counts[k][g]
			}
		})
		if least <= fewPatterns || least < math.MaxInt && !kind.slash {
			return k, gram
		}
	}
	return -1, 0
}

// grams calls f with those of the literal text behind the prefix.
func (r *ref) grams(kind gramKind, f func(gram uint64)) {
	if r.pattern == nil {
		return
	}
	for i, p := range r.pattern.tail.parts {
		if i == 0 || p.kind != policy.Literal {
			continue
		}
		for end := kind.width; end <= len(p.text); end++ {
			if !kind.slash || p.text[end-1] == '/' {
				f(kind.at(p.text[end-kind.width:]))
			}
		}
	}
}
