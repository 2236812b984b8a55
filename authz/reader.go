package authz

import (
	"slices"
	"strconv"
	"strings"

	"github.com/doorward/doorward/authz/policy"
)

// Reader decides as [Reference] does for many callers, and reads each document once. It is for
// one goroutine at a time.
type Reader struct {
	// Open names the condition keys that have no value yet, whatever a context has.
	Open func(key string) bool

	documents map[documentKey]*policy.Document
	speakers  map[*policy.Document]string // the Action elements of each, which many documents have in common
	speaking  map[speaker][]int
	sets      map[link]int
	buckets   map[*policy.Document]map[string]bool // see Bundle.On
}

// link adds a policy to a set of policies.
type link struct {
	set int
	policyText
}

// speaker is the Action elements of a document that is asked about an action.
type speaker struct{ elements, action string }

// NewReader returns a reader that has read nothing.
func NewReader() *Reader {
	return &Reader{documents: map[documentKey]*policy.Document{}, speakers: map[*policy.Document]string{}, speaking: map[speaker][]int{}, sets: map[link]int{}, buckets: map[*policy.Document]map[string]bool{}}
}

// Documents is how many documents were read.
func (r *Reader) Documents() int { return len(r.documents) }

func (r *Reader) parse(kind policy.Kind, source string) *policy.Document {
	key := documentKey{kind, source}
	d, ok := r.documents[key]
	if !ok {
		d = policy.ParseStored([]byte(source), kind)
		r.documents[key] = d
		r.speakers[d] = actionsOf(d)
		r.buckets[d] = bucketsOf(d)
	}
	return d
}

// actionsOf is the Action elements of a document as one text that no others have.
func actionsOf(d *policy.Document) string {
	var text []byte
	for _, statement := range d.Statements {
		e := statement.Actions
		text = strconv.AppendBool(strconv.AppendBool(text, e.Present()), e.Not)
		for _, entry := range e.List {
			text = strconv.AppendQuote(text, entry.Value)
		}
	}
	return string(text)
}

// about lists the statements of a document that speak on an action.
func (r *Reader) about(d *policy.Document, action string) []int {
	key := speaker{r.speakers[d], action}
	list, ok := r.speaking[key]
	if !ok {
		for i := range d.Statements {
			m := matcher{doc: d, statement: &d.Statements[i], request: &Request{Action: action}}
			if m.action() {
				list = append(list, i)
			}
		}
		r.speaking[key] = list
	}
	return list
}

// Bundle is the policies of one caller, read.
type Bundle struct {
	reader *Reader
	*reading
}

// Read reads the policies of a caller.
func (r *Reader) Read(p Policies) Bundle { return Bundle{r, readBy(p, r.parse)} }

// Set numbers what the policies are. Bundles of one reader with the same number are decided alike, but for what differs
// between their callers.
func (u Bundle) Set() int {
	p := u.policies
	set := -len(p.ServiceControl) // a layer counts that has no policies, or none about the bucket
	for _, has := range []bool{p.Parent != nil, p.Boundary != nil, p.Session != nil, p.Trust != nil} {
		if set *= 2; has {
			set--
		}
	}
	for _, text := range u.texts {
		next := link{set, text}
		if set = u.reader.sets[next]; set == 0 {
			set = len(u.reader.sets) + 1
			u.reader.sets[next] = set
		}
	}
	return set
}

// On is the bundle for requests about one bucket and what is in it: without the documents that name
// other buckets alone. Who asks about each of many buckets need not read about all of them each time.
func (u Bundle) On(bucket string) Bundle {
	on := *u.reading
	on.texts = nil
	for _, text := range u.texts {
		if named := u.reader.buckets[text.document]; named == nil || named[bucket] {
			on.texts = append(on.texts, text)
		}
	}
	return Bundle{u.reader, &on}
}

// bucketsOf are the buckets that a document speaks on, nil if that is not a list of names.
func bucketsOf(d *policy.Document) map[string]bool {
	named := map[string]bool{}
	for _, statement := range d.Statements {
		if !statement.Resources.Present() || statement.Resources.Not {
			return nil
		}
		for _, entry := range statement.Resources.List {
			pattern := policy.ParsePattern(segments(entry.Value)[5], true, d.HasVariables())
			if len(pattern) == 0 || pattern[0].Kind != policy.Literal {
				return nil
			}
			name, _, whole := strings.Cut(pattern[0].Text, "/")
			if !whole && len(pattern) > 1 {
				return nil
			}
			named[name] = true
		}
	}
	return named
}

// Alike reports whether two actions are decided alike on every resource, since the same statements
// speak on both. It holds as long as the same condition keys are open for both.
func (u Bundle) Alike(a, b string) bool {
	return !slices.ContainsFunc(u.texts, func(text policyText) bool {
		return !slices.Equal(u.reader.about(text.document, a), u.reader.about(text.document, b))
	})
}

// Balance is a decision with both of its sides.
type Balance struct {
	Decision
	// Gives is a statement that allows the request, or would if nothing else refused it.
	Gives *StatementName
	// Takes is a Deny that refuses it. What is refused without one is not allowed by the layer
	// of the decision.
	Takes *StatementName
	// Keys are the open condition keys that a decision of [Need] turns on, as policies write them.
	Keys []string
}

// Weigh decides a request.
func (u Bundle) Weigh(q *Request) Balance {
	e := &evaluation{policies: u.policies, request: q, open: u.reader.Open, acts: true}
	for _, text := range u.texts {
		if !q.hears(text.layer) {
			continue
		}
		for _, i := range u.reader.about(text.document, q.Action) {
			e.ask(text, i)
		}
	}
	b := Balance{Decision: e.decide()}
	for i := range e.findings {
		switch f := &e.findings[i]; {
		case f.applies == no:
		case f.statement.Effect == policy.Deny:
			if f.applies == yes && b.Takes == nil {
				b.Takes = f.named()
			}
		case b.Effect == Allow && (f.layer != b.Layer || f.name != b.Policy || f.index != b.Statement):
		case b.Gives == nil && (f.layer == IdentityLayer || f.layer == ResourceLayer && f.grant != noGrant):
			b.Gives = f.named()
		}
	}
	if b.Effect == Need {
		b.Keys = e.openKeys()
	}
	return b
}

// openKeys lists the open keys of the statements that may apply or not.
func (e *evaluation) openKeys() (keys []string) {
	open := e.open
	e.open = func(key string) bool {
		if !open(key) {
			return false
		}
		keys = append(keys, key)
		return true
	}
	for i := range e.findings {
		if f := &e.findings[i]; f.applies == unknown {
			e.matcher(f).applies()
		}
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}

// Paths returns the patterns of buckets and keys in the statements that speak on a request's
// action, with the caller's values in the places of variables.
func (u Bundle) Paths(q *Request) []policy.Pattern {
	var paths []policy.Pattern
	for _, text := range u.texts {
		for _, i := range u.reader.about(text.document, q.Action) {
			m := matcher{doc: text.document, statement: &text.document.Statements[i], request: q, open: u.reader.Open}
			for _, entry := range m.statement.Resources.List {
				path, _, _ := m.substitute(policy.ParsePattern(segments(entry.Value)[5], true, text.document.HasVariables()))
				paths = append(paths, path)
			}
		}
	}
	return paths
}
