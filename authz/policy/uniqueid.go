package policy

import "regexp"

// uniqueID matches the ID of a user or role, but not a pattern for all of them, such as AROA*.
var uniqueID = regexp.MustCompile(`(?i)^(AIDA|AROA)[A-Z0-9]+`)

// ListRestrictedIDs returns the unique IDs that the conditions of a Deny, or the negated conditions of an Allow, compare with aws:userid.
func (st *Statement) ListRestrictedIDs() (ids []string) {
	for _, c := range st.Conditions {
		if key, _ := KeyOf(c.Key.Value); key != UserID || st.Effect == Allow && !c.Operator.Comparison.Negated() {
			continue
		}
		for _, t := range c.Values {
			if id := uniqueID.FindString(t.Value); id != "" {
				ids = append(ids, id)
			}
		}
	}
	return ids
}
