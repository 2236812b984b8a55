package policy

import (
	"slices"
	"strings"
)

// FindDeadDenies returns the warnings of [Lint] about Deny statements with an action, resource or condition key that can never
// match. Such a statement denies less than its author expects.
func FindDeadDenies(d *Document, carries Carries) (found []Warning) {
	single := *d // Lint would compare every pair of statements
	for i := range d.Statements {
		if d.Statements[i].Effect != Deny {
			continue
		}
		single.Statements = d.Statements[i : i+1]
		for _, w := range Lint(&single, carries) {
			if w.preventsMatch(&d.Statements[i]) {
				w.Statement = i
				found = append(found, w)
			}
		}
	}
	return found
}

func (w Warning) preventsMatch(st *Statement) bool {
	switch w.Check {
	case "unknown-action", "action-resource", "variable":
		return w.Element == "Action" || w.Element == "Resource"
	case "never-applies":
		return w.Element != "Action" // each action has its own warning
	case "resource":
		return w.Element == "Resource" && strings.HasSuffix(w.Wrong, "matches nothing") // a surplus resource is harmless
	case "unknown-key", "key-of-action":
		return slices.ContainsFunc(st.Conditions, func(c Condition) bool { return c.Key.Pos == w.Pos && !c.HoldsWithoutKey() })
	}
	return false
}
