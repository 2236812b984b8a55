package policy

import (
	"slices"
	"strings"
)

// actionSet has the known actions that the entries of a statement match. It is computed once, because each condition needs it.
type actionSet struct {
	entries []actionEntry
	names   map[string]bool // of all entries but "*"

	hasAll       bool // an entry is "*"
	hasKnown     bool // an entry is about a service that Doorward decides on
	isOnVersions bool // an entry names the versions of objects
	isOnlyS3     bool // every action of the statement is one of S3
	coversS3     bool // the statement can apply to a request for a bucket or an object
}

// actionEntry is an entry of Action or NotAction, with the results of [matched].
type actionEntry struct {
	Text
	names   []string
	isKnown bool
}

func (st *Statement) matchActions() actionSet {
	set := actionSet{entries: make([]actionEntry, len(st.Actions.List)), names: map[string]bool{}, isOnlyS3: !st.Actions.Not}
	for i, t := range st.Actions.List {
		names, isKnown := matched(t.Value)
		set.entries[i] = actionEntry{t, names, isKnown}
		for _, name := range names {
			set.names[name] = true
		}
		folded := strings.ToLower(t.Value)
		set.hasAll = set.hasAll || folded == "*"
		set.hasKnown = set.hasKnown || isKnown
		set.isOnVersions = set.isOnVersions || strings.Contains(folded, "objectversion")
		set.isOnlyS3 = set.isOnlyS3 && strings.HasPrefix(folded, "s3:")
	}
	isS3Resource := func(t Text) bool {
		r := reachOf(t.Value)
		return r[OnBucket] || r[OnObject]
	}
	applies := func(a Action) bool { return st.Actions.Not != (set.hasAll || set.names[a.Name]) }
	set.coversS3 = (st.Resources.Not || slices.ContainsFunc(st.Resources.List, isS3Resource)) && slices.ContainsFunc(S3Actions, applies)
	return set
}
