package entity

import (
	"slices"
	"strings"

	"github.com/doorward/doorward/authz/policy"
)

// PlacesIn returns the folders (with a trailing slash) and objects of a bucket that a policy grants access to; nil means the whole
// bucket. Alone is true if the policy covers no other bucket and denies nothing, like a grant of access to one bucket.
func PlacesIn(d *policy.Document, bucket string) (places []string, alone bool) {
	alone, whole := len(d.Statements) > 0, false
	for i := range d.Statements {
		st := &d.Statements[i]
		if st.Effect != policy.Allow || st.Unknown != nil || st.Resources.Not || !st.Resources.Present() {
			alone, whole = false, whole || st.Effect == policy.Allow
			continue
		}
		for _, r := range st.Resources.List {
			text, exact := LiteralPrefix(policy.ParsePattern(r.Value, true, d.HasVariables()))
			path, ofS3 := strings.CutPrefix(text, ObjectARN)
			name, key, inside := strings.Cut(path, "/")
			switch {
			case !ofS3 || name != bucket || !inside && !exact:
				alone = false
				whole = whole || !exact && !inside && strings.HasPrefix(ObjectARN+bucket, text)
			case !inside: // the bucket itself, for example to list it
			case key == "" && !exact:
				whole = true
			case exact || strings.HasSuffix(key, "/"):
				places = append(places, key)
			default:
				places = append(places, key+"*")
			}
		}
	}
	if whole {
		return nil, alone
	}
	slices.Sort(places)
	return slices.Compact(places), alone
}

// LiteralPrefix returns the literal prefix of a pattern, and whether that is the whole pattern.
func LiteralPrefix(pattern policy.Pattern) (string, bool) {
	var text strings.Builder
	for _, part := range pattern {
		if part.Kind != policy.Literal {
			return text.String(), false
		}
		text.WriteString(part.Text)
	}
	return text.String(), true
}
