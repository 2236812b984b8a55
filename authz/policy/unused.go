package policy

import (
	"slices"
	"strings"
)

// EntryUse describes the use of one entry of an Action element.
type EntryUse struct {
	Entry string   // as written
	Used  []string // the matching actions that were used
}

// WithoutUnused returns the entries of Allow statements that match an unused action, and the document without the unused
// actions: a pattern is replaced by the actions that were used. NotAction, and services that Doorward does not authorize,
// are unchanged. The document is nil if no Allow remains.
func WithoutUnused(d *Document, used func(action string) bool) (unused []EntryUse, narrow *Document) {
	narrow = new(*d)
	narrow.Statements = nil
	allows := false
	for _, s := range d.Statements {
		if s.Effect == Allow && !s.Actions.Not {
			var left []Text
			for _, entry := range s.Actions.List {
				use, all := findUse(entry.Value, used)
				if all {
					left = append(left, entry)
					continue
				}
				unused = append(unused, use)
				for _, action := range use.Used {
					left = append(left, Text{Value: action})
				}
			}
			s.Actions.List = left
			if len(left) == 0 {
				continue
			}
		}
		allows = allows || s.Effect == Allow
		narrow.Statements = append(narrow.Statements, s)
	}
	if !allows {
		return unused, nil
	}
	return unused, narrow
}

// findUse returns the used actions of an entry. The result all is true if every action was used, or if the service is
// unknown.
func findUse(entry string, used func(action string) bool) (use EntryUse, all bool) {
	use.Entry = entry
	service, _, _ := strings.Cut(strings.ToLower(entry), ":")
	if _, known := knownActions[service]; !known && entry != "*" {
		return use, true
	}
	all = true
	pattern := ParsePattern(strings.ToLower(entry), true, true)
	for i, action := range sortedActions {
		if !pattern.matches(foldedActions[i]) {
			continue
		}
		if used(action) {
			use.Used = append(use.Used, action)
		} else {
			all = false
		}
	}
	return use, all
}

// Matches reports whether the entry matches an action.
func (u EntryUse) Matches(action string) bool {
	return Covers(strings.ToLower(u.Entry), strings.ToLower(action))
}

// MayAllow reports whether a statement allows an action on some resource, under some conditions.
func (d *Document) MayAllow(action string) bool {
	return slices.ContainsFunc(d.Statements, func(s Statement) bool {
		named := slices.ContainsFunc(s.Actions.List, func(entry Text) bool { return EntryUse{Entry: entry.Value}.Matches(action) })
		return s.Effect == Allow && s.Unknown == nil && named != s.Actions.Not
	})
}
