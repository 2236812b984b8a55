package importexport

import (
	"fmt"
	"slices"

	"github.com/doorward/doorward/api/entity"
	"github.com/doorward/doorward/api/portable"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

func nameIn(text string) string {
	name, _ := portable.CutUntil(text)
	return name
}

// cutUntil splits a group or policy entry into its name and expiration. An entry with only a name, or with "until never",
// has no expiration. An expired entry is imported as it is, and allows nothing.
func (w *plannedItem) cutUntil(text string) (name string, end expiration) {
	name, at := portable.CutUntil(text)
	if end.specified = at != ""; end.specified && at != "never" {
		var err error
		end.at, err = entity.ParseExpires(at)
		w.check(err)
	}
	return name, end
}

// expiration is an expiration time (zero for none), and whether the document specifies it.
type expiration struct {
	at        iam.Time
	specified bool
}

// compareExpiration reports whether a command must set the expiration of a membership or attachment, and whether a command
// is needed at all. A document that specifies no expiration preserves the current one, which was set manually.
func (w *plannedItem) compareExpiration(has bool, is iam.Time, name string, wanted expiration) (set, changed bool) {
	if has && !wanted.specified {
		if is != 0 && w.err == nil {
			w.note(fmt.Sprintf("%s keeps its current expiration, %s; write `%s until never` to remove it", name, is.ISO(), name))
		}
		return false, false
	}
	return is != 0 || wanted.at != 0, !has || is != wanted.at
}

// keepGrantExpiration gives a grant that specifies no expiration that of the stored policy with its name. It returns other policies
// unchanged.
func (w *plannedItem) keepGrantExpiration(stored []iam.InlinePolicy, p portable.Inline) portable.Inline {
	at := slices.IndexFunc(stored, func(q iam.InlinePolicy) bool { return q.Name == p.Name })
	if at < 0 || p.Permanent {
		return p
	}
	expires := policy.Ends(stored[at].Document)
	if expires == "" {
		return p
	}
	g, isGrant := policy.RecognizeGrant(p.Name, string(p.Document))
	if !isGrant || g.Expires != "" {
		return p
	}
	g.Expires = expires
	p.Document = portable.Text(policy.EscapeTyped(g.Document()))
	w.note(fmt.Sprintf("%s keeps its current expiration, %s; write `expires: never` in the grant to remove it", p.Name, expires))
	return p
}

func formatExpiration(t iam.Time) string {
	if t == 0 {
		return ""
	}
	return t.ISO()
}
