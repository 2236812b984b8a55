package cluster

import (
	"slices"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// Recovery is a restore, recovery or takeover that no operator has finished yet. It is zero if there is none.
type Recovery struct {
	Began         iam.Time
	Since         iam.Time // changes after this time may be missing
	ClosesBuckets bool
}

// Recovery returns the unfinished recovery.
func (n *store) Recovery() Recovery {
	place := n.past.Place()
	if place.Unfinished() == 0 || n.IsDrill() {
		return Recovery{}
	}
	return Recovery{Began: place.Began, Since: place.Forked, ClosesBuckets: state.ClosesBuckets(n.View(), place.Forked)}
}

// UnownedBuckets returns the sorted names of the buckets that gateways have measured, and that have no record.
func (n *Node) UnownedBuckets() (names []string) {
	v := n.View()
	for _, measured := range n.AllStored() {
		if _, recorded := v.Bucket(measured.Bucket); !recorded {
			names = append(names, measured.Bucket)
		}
	}
	slices.Sort(names)
	return names
}
