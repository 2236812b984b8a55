package replica

import (
	"time"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// Config says how a replica follows its source. All fields but Keep, BeforeDelta and Events are
// needed.
type Config struct {
	// Prove is how often the source is asked whether the view is current.
	Prove time.Duration
	// ConfirmGap is the least time between two questions for the current index.
	ConfirmGap time.Duration
	// Patience is how long a request waits for an index, a confirmation or a signing key.
	Patience time.Duration
	// MaxWaiting is how many requests may wait for an index at once.
	MaxWaiting int
	// Keys is how many access keys have today's and tomorrow's signing keys for Regions. As many other signing keys are kept.
	Keys    int
	Regions []string
	// Keep says where the view is saved; nil: nowhere.
	Keep *KeepConfig
	// Now is the clock.
	Now func() time.Time
	// Prepare returns what is derived from the records of a view that begins at an index.
	Prepare func(floor iam.Index) Prepared
	// BeforeDelta, if set, receives the changes that lead from a view to index, before they are in effect.
	BeforeDelta func(before *state.View, index iam.Index, changes []iam.Change)
	// Events are told what happens.
	Events Events
}

// Prepared is what the owner of a replica derives from records, so that it need not be
// derived for each request. It goes with the view from one step to the next.
type Prepared interface {
	// Retire drops what was derived from the record that changes as of the view at index.
	// It is called before that view is published.
	Retire(index iam.Index, c *iam.Change)
}

// Events are called when something notable happens, if they are set. They run on the
// path of the thing itself, so they must be quick and must not call back. Package sidecar
// describes each: its own Events have the same names.
type Events struct {
	Applied    func(index iam.Index, changes int)
	Restored   func(index iam.Index, records uint64)
	SourceLost func(err error, retry time.Duration)
	Diverged   func(index iam.Index)
	Kept       func(index iam.Index, age time.Duration, err error)
	KeepFailed func(err error)
	Confirmed  func(took time.Duration, err error)
	KeyFetched func(took time.Duration, err error)
}
