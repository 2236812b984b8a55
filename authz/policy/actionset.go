package policy

import (
	"slices"
	"strings"
	"sync"
)

// actionSet has the known actions that the entries of a statement match. It is computed once, because each condition needs it.
type actionSet struct {
	entries []actionEntry

	// Most statements need neither of these, so they are computed at their first call.
	names    func() map[string]bool // of all entries but "*"
	coversS3 func() bool            // the statement can apply to a request for a bucket or an object

	hasAll       bool // an entry is "*"
	hasKnown     bool // an entry is about a service that Doorward decides on
	isOnVersions bool // an entry names the versions of objects
	isOnlyS3     bool // every action of the statement is one of S3
}

// actionEntry is an entry of Action or NotAction, with the results of [matched].
type actionEntry struct {
	Text
	names   []string
	isKnown bool
}

func (st *Statement) matchActions() actionSet {
	set := actionSet{entries: make([]actionEntry, len(st.Actions.List)), isOnlyS3: !st.Actions.Not}
	for i, t := range st.Actions.List {
		names, isKnown := matched(t.Value)
		set.entries[i] = actionEntry{t, names, isKnown}
		folded := strings.ToLower(t.Value)
		set.hasAll = set.hasAll || folded == "*"
		set.hasKnown = set.hasKnown || isKnown
		set.isOnVersions = set.isOnVersions || strings.Contains(folded, "objectversion")
		set.isOnlyS3 = set.isOnlyS3 && strings.HasPrefix(folded, "s3:")
	}
	set.names = sync.OnceValue(func() map[string]bool { return collectNames(set.entries) })
	set.coversS3 = sync.OnceValue(func() bool { return st.coversS3(set.hasAll, set.names()) })
	return set
}

func collectNames(entries []actionEntry) map[string]bool {
	all := map[string]bool{}
	for _, entry := range entries {
		for _, name := range entry.names {
			all[name] = true
		}
	}
	return all
}

func (st *Statement) coversS3(hasAll bool, names map[string]bool) bool {
	isS3Resource := func(t Text) bool {
		r := reachOf(t.Value)
		return r[OnBucket] || r[OnObject]
	}
	applies := func(a Action) bool { return st.Actions.Not != (hasAll || names[a.Name]) }
	return (st.Resources.Not || slices.ContainsFunc(st.Resources.List, isS3Resource)) && slices.ContainsFunc(S3Actions, applies)
}
