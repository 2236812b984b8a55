package authz

import (
	"slices"
	"strconv"
	"strings"

	"github.com/doorward/doorward/authz/policy"
)

// Reader evaluates like [Reference] for many callers, and parses each document once. It is not safe for concurrent use.
type Reader struct {
	// Open reports whether a condition key is undetermined, regardless of the request context.
	Open func(key string) bool

	documents          map[documentKey]*policy.Document
	actionTexts        map[*policy.Document]string // the encoded Action elements, which many documents have in common
	statementsByAction map[actionQuery][]int
	sets               map[link]int
	buckets            map[*policy.Document]map[string]bool // see Bundle.On
}

// link adds a policy to a set of policies.
type link struct {
	set int
	policyText
}

// actionQuery is the cache key for the statements that match an action: a document's Action elements and the action.
type actionQuery struct{ elements, action string }

// NewReader returns a reader with an empty cache.
func NewReader() *Reader {
	return &Reader{documents: map[documentKey]*policy.Document{}, actionTexts: map[*policy.Document]string{}, statementsByAction: map[actionQuery][]int{}, sets: map[link]int{}, buckets: map[*policy.Document]map[string]bool{}}
}

// Documents returns the number of documents that were parsed.
func (r *Reader) Documents() int { return len(r.documents) }

func (r *Reader) parse(kind policy.Kind, source string) *policy.Document {
	key := documentKey{kind, source}
	d, ok := r.documents[key]
	if !ok {
		d = policy.ParseStored([]byte(source), kind)
		r.documents[key] = d
		r.actionTexts[d] = encodeActions(d)
		r.buckets[d] = listBuckets(d)
	}
	return d
}

// encodeActions returns a string that is unique to the Action elements of a document.
func encodeActions(d *policy.Document) string {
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

// findStatements returns the indexes of the statements of a document that match an action.
func (r *Reader) findStatements(d *policy.Document, action string) []int {
	key := actionQuery{r.actionTexts[d], action}
	list, ok := r.statementsByAction[key]
	if !ok {
		for i := range d.Statements {
			m := matcher{doc: d, statement: &d.Statements[i], request: &Request{Action: action}}
			if m.action() {
				list = append(list, i)
			}
		}
		r.statementsByAction[key] = list
	}
	return list
}

// Bundle holds the parsed policies of one caller.
type Bundle struct {
	reader *Reader
	*reading
}

// Read parses the policies of a caller.
func (r *Reader) Read(p Policies) Bundle { return Bundle{r, readBy(p, r.parse)} }

// Set returns a number that identifies the policies. Bundles of one reader with the same number yield the same decisions,
// except for differences between their callers.
func (u Bundle) Set() int {
	p := u.policies
	set := -len(p.ServiceControl) // a layer counts even if it has no policies, or none for the bucket
	for _, has := range []bool{p.Parent != nil, p.Boundary != nil, p.Session != nil, p.Trust != nil} {
		set *= 2
		if has {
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

// On returns the bundle for requests to one bucket and its objects. It omits the documents that name only other buckets, so
// that a query for each of many buckets does not evaluate every document each time.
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

// listBuckets returns the buckets that a document applies to, or nil if they are not all literal names.
func listBuckets(d *policy.Document) map[string]bool {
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

// Alike reports whether the same statements match two actions, so that their decisions are equal on every resource. This
// holds only if the same condition keys are open for both actions.
func (u Bundle) Alike(a, b string) bool {
	return !slices.ContainsFunc(u.texts, func(text policyText) bool {
		return !slices.Equal(u.reader.findStatements(text.document, a), u.reader.findStatements(text.document, b))
	})
}

// Balance is a decision with the statements for and against it.
type Balance struct {
	Decision
	// Gives is a statement that allows the request, or would allow it if nothing else denied it.
	Gives *StatementName
	// Takes is a Deny that applies to the request. If a request is denied without one, the decision's layer lacks an Allow.
	Takes *StatementName
	// Keys are the open condition keys that a [Need] decision depends on, spelled as in the policies.
	Keys []string
}

// Weigh evaluates a request.
func (u Bundle) Weigh(q *Request) Balance {
	e := &evaluation{policies: u.policies, request: q, open: u.reader.Open, acts: true}
	for _, text := range u.texts {
		if !q.hears(text.layer) {
			continue
		}
		for _, i := range u.reader.findStatements(text.document, q.Action) {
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

// openKeys returns the open keys of the statements whose result is undetermined.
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

// Paths returns the bucket and key patterns of the statements that match a request's action, with the caller's values
// substituted for variables.
func (u Bundle) Paths(q *Request) []policy.Pattern {
	var paths []policy.Pattern
	for _, text := range u.texts {
		for _, i := range u.reader.findStatements(text.document, q.Action) {
			m := matcher{doc: text.document, statement: &text.document.Statements[i], request: q, open: u.reader.Open}
			for _, entry := range m.statement.Resources.List {
				path, _, _ := m.substitute(policy.ParsePattern(segments(entry.Value)[5], true, text.document.HasVariables()))
				paths = append(paths, path)
			}
		}
	}
	return paths
}
