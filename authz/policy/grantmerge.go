package policy

import (
	"slices"
	"strconv"
)

// MergeGrants returns a short policy that allows exactly the union of one or more grants. For one grant, that is its [Grant.Document].
//
// A statement allows each combination of its actions, resources and prefixes. Two statements that differ in only one of those lists
// therefore allow the same as one statement with both lists. If they differ in more, merging them would allow further combinations.
func MergeGrants(grants []Grant) string {
	if len(grants) == 1 {
		return grants[0].Document()
	}
	var statements []Statement
	for _, g := range grants {
		statements = append(statements, g.buildStatements(grantPermissions, Quote(g.Prefix))...)
	}
	statements = mergeBy(statements, func(s *Statement) *[]Text { return &s.Actions.List })
	statements = mergeBy(statements, func(s *Statement) *[]Text { return &s.Resources.List })
	statements = mergeBy(statements, findPrefixes)
	located := 0
	for i := range statements {
		if s := &statements[i]; slices.Contains(s.Actions.List, Text{Value: locateActions[1]}) {
			located++
			s.Sid.Value = LocateSid + strconv.Itoa(located) // otherwise the linter warns about that action
		}
	}
	return printStatements(statements)
}

// findPrefixes returns the values of a statement's condition on s3:prefix, or an unused list if it has none.
func findPrefixes(s *Statement) *[]Text {
	for i, c := range s.Conditions {
		if c.Key.Value == S3Prefix.String() {
			return &s.Conditions[i].Values
		}
	}
	return new([]Text)
}

// mergeBy merges the statements that are equal except for one list. It removes their Sids, and overwrites its argument.
func mergeBy(statements []Statement, listOf func(*Statement) *[]Text) (merged []Statement) {
	positions := map[string]int{}
	for _, s := range statements {
		values := *listOf(&s)
		*listOf(&s) = nil
		s.Sid = Text{}
		rest := printStatements([]Statement{s})
		if _, isKnown := positions[rest]; !isKnown {
			positions[rest] = len(merged)
			merged = append(merged, s)
		}
		list := listOf(&merged[positions[rest]])
		for _, value := range values {
			if !slices.Contains(*list, value) {
				*list = append(*list, value)
			}
		}
	}
	return merged
}
