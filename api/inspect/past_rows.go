package inspect

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/doorward/doorward/api/call"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/access"
	"github.com/doorward/doorward/iam"
)

// maxPastRows bounds the memory of a list of past access.
const maxPastRows = 200_000

// pastRows collects the rows of a list of past access, newest first.
type pastRows struct {
	all    []*pastRow
	shared map[rowKey]*openRows // of the rows that belong to no record

	byContent map[string]*pastAccess
	byAnswers map[string]*pastAccess // nil for answers without access
	buffer    []byte
}

// rowKey is what a row is about.
type rowKey struct {
	kind, name, user, resource, through string
	id                                  iam.UniqueID
}

type pastRow struct {
	rowKey
	access   *pastAccess
	trust    string // see describeTrust
	from, to iam.Time
}

// pastAccess has the kinds of access that a principal had. Equal values share one pointer.
type pastAccess struct {
	reaches map[string]v1.Reach
	byKind  [access.Kinds]v1.Reach
}

// withoutStatements is the access of the rows that refer to a group, and of unknown ones.
var withoutStatements = new(pastAccess)

func newPastRows() pastRows {
	return pastRows{shared: map[rowKey]*openRows{}, byContent: map[string]*pastAccess{}, byAnswers: map[string]*pastAccess{}}
}

// openRows has the earliest row of each key of one principal, as long as an earlier period can extend it.
type openRows []*pastRow

// add is addTo for a row that belongs to no record. It does nothing if has is nil.
func (r *pastRows) add(key rowKey, has *pastAccess, from, to iam.Time) {
	if has == nil {
		return
	}
	if r.shared[key] == nil {
		r.shared[key] = new(openRows)
	}
	r.addTo(r.shared[key], pastRow{key, has, "", from, to})
}

// addTo adds a period before the others with its key, or extends the first of them.
func (r *pastRows) addTo(open *openRows, row pastRow) {
	for _, next := range *open {
		if next.rowKey == row.rowKey && next.from <= row.to && next.access == row.access && next.trust == row.trust {
			next.from = min(next.from, row.from)
			next.to = max(next.to, row.to)
			return
		}
	}
	added := new(row)
	*open = slices.DeleteFunc(*open, func(next *pastRow) bool { return next.rowKey == row.rowKey || next.from > row.to })
	*open = append(*open, added)
	r.all = append(r.all, added)
}

func (r *pastRows) addUnknown(what string, from, to iam.Time) {
	r.add(rowKey{kind: v1.UnknownAccess, name: what}, withoutStatements, from, to)
}

// intern returns the shared form of some access, or nil if that allows nothing. It modifies reaches.
func (r *pastRows) intern(reaches map[string]v1.Reach) *pastAccess {
	maps.DeleteFunc(reaches, func(_ string, x v1.Reach) bool { return x.Reach == access.No.String() })
	if len(reaches) == 0 {
		return nil
	}
	has := &pastAccess{reaches: reaches}
	for kind := range access.Kinds {
		if x, ok := reaches[kind.String()]; ok {
			x.Example = "" // it differs for each user with a home folder
			reaches[kind.String()], has.byKind[kind] = x, x
		}
	}
	content, _ := json.Marshal(reaches) // cannot fail
	if r.byContent[string(content)] == nil {
		r.byContent[string(content)] = has
	}
	return r.byContent[string(content)]
}

// internAnswers is intern for the result of an evaluation. policies have the expirations. It allocates nothing for a known result.
func (r *pastRows) internAnswers(answers [access.Kinds]access.Answer, policies authz.PolicySet, isPolicyHidden bool) *pastAccess {
	b := strconv.AppendBool(r.buffer[:0], isPolicyHidden)
	for i := range answers {
		b = appendAnswer(b, &answers[i])
		if by := answers[i].Gives; by != nil {
			b = appendTexts(b, latestExpiry(policies, by.Policy))
		}
	}
	r.buffer = b
	has, isKnown := r.byAnswers[string(b)]
	if !isKnown {
		reaches := describeAccess(answers)
		if isPolicyHidden {
			leaveToHiddenPolicy(reaches)
		}
		setExpiry(reaches, policies)
		has = r.intern(reaches)
		r.byAnswers[string(b)] = has
	}
	return has
}

// appendAnswer appends a text that is unique to an answer, apart from its example.
func appendAnswer(b []byte, a *access.Answer) []byte {
	b = strconv.AppendBool(strconv.AppendBool(append(b, byte(a.Reach)), a.Partial), a.Incomplete)
	b = appendTexts(appendTexts(b, a.Action, a.Layer), a.Conditions...)
	for _, s := range []*authz.StatementName{a.Gives, a.Takes} {
		b = append(b, '|')
		if s != nil {
			b = appendTexts(b, s.Policy, s.Sid)
			b = strconv.AppendInt(append(strconv.AppendInt(b, int64(s.Index), 10), ' '), int64(s.Line), 10)
		}
	}
	return append(b, '|')
}

func appendTexts(b []byte, texts ...string) []byte {
	for _, text := range texts {
		b = append(append(strconv.AppendInt(b, int64(len(text)), 10), ':'), text...)
	}
	return b
}

// describe returns the rows, the unknown ones first.
func (r *pastRows) describe(c *call.Call, bucket string) []v1.PastAccessor {
	rank := func(x *pastRow) string {
		if x.kind == v1.UnknownAccess {
			return ""
		}
		return x.kind
	}
	slices.SortFunc(r.all, func(a, b *pastRow) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(a.name, b.name), cmp.Compare(a.from, b.from), cmp.Compare(a.to, b.to), cmp.Compare(a.through, b.through))
	})
	for _, has := range r.byContent {
		has.reaches = withFilePermissions(c, bucket, has.reaches)
	}
	all := make([]v1.PastAccessor, len(r.all))
	times := map[iam.Time]string{}
	format := func(t iam.Time) string {
		if times[t] == "" {
			times[t] = formatPrecise(t)
		}
		return times[t]
	}
	for i, x := range r.all {
		all[i] = v1.PastAccessor{
			Kind: x.kind, Name: x.name, ID: x.id, User: x.user, Resource: x.resource, Through: x.through,
			From: format(x.from), To: format(x.to), Access: x.access.reaches,
		}
		if x.trust != "" {
			all[i].Trusted = strings.Split(x.trust, "\n")
		}
	}
	return all
}
