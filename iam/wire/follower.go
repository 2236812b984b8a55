package wire

import "github.com/doorward/doorward/iam"

// What a follower says to the node that it follows: Subscribe first, and then,
// whenever it likes, how far it is and what it wants to know. A question carries a
// nonce of the follower's choice, and its answer, a Pong, Key or Refused, repeats it.

// Subscribe asks for the feed from a position on.
type Subscribe struct {
	Name     string // of the follower, for people; with TLS, the one in its certificate
	Version  string // of its build
	Instance uint64 // chosen at random when the follower started: tells namesakes apart
	From     Position
	Serves   bool // it decides by what it has until there is more; else it decides nothing

	Level uint16 `since:"13"` // the feature level of its build; zero from builds that do not report it
	// Stopped has the Instance of earlier processes with this state directory that no longer serve.
	Stopped []uint64 `since:"16"`
	// KeysComplete is the last [SigningKeys.Complete] that this process has received since its last snapshot.
	KeysComplete iam.Day `since:"17"`
}

// Progress says what a follower has in effect and how it is doing.
type Progress struct {
	Index     iam.Index // of the view that it decides by
	Staleness uint32    // milliseconds since that view was last known to be current
	Rate      uint32    // decisions a second
	Used      []iam.Use // at most MaxUses, of the keys in use since the last report

	Status *iam.SidecarStatus `since:"12"` // nil: no news
}

// Trust says whose certificates a follower accepts: it comes after Subscribe, and
// again when that has changed. One that says nothing is of a build that does not.
type Trust struct{ Authorities []string } // fingerprints, sorted

// AskRefusals is a question of the node: which requests has the follower refused lately?
type AskRefusals struct {
	Nonce uint64
	Most  uint32 // requests in the answer
	// Account is whose refusals are asked for; empty: the store's first.
	Account iam.AccountID `since:"10"`
}

// Refusals answers AskRefusals, newest first.
type Refusals struct {
	Nonce    uint64
	Requests []iam.RefusedRequest
	Since    iam.Time `since:"10"` // none of the account's own that was refused later is missing; zero: not known
}

// ActionsUsed reports at most MaxUses uses of actions, once an hour. Nodes keep them in this form, too.
type ActionsUsed struct {
	Since iam.Day // the first day of what a node keeps; zero in a follower's
	Uses  []iam.ActionUse
	// People is the first day of the uses by people of LDAP directories; zero: of a build that does not record them.
	People iam.Day `since:"10"`
}

// BucketChanged says that an S3 server has made a bucket for an access key, or has it no more. A Pong answers with
// the index of the store's record, or Refused. Nodes below feature level 10 pass it over.
type BucketChanged struct {
	Nonce  uint64
	Bucket string
	By     iam.AccessKeyID
	Gone   bool
	// Backend is the name of that server.
	Backend string `since:"13"`
}

// Confirm asks for a Pong.
type Confirm struct{ Nonce uint64 }

// AskKey asks for the signing key of an access key for one scope.
type AskKey struct {
	Nonce     uint64
	AccessKey iam.AccessKeyID
	Scope     Scope
}

// Key answers AskKey.
type Key struct {
	Nonce uint64
	Key   SigningKey
}

// Refused answers a question with an error: NoSuchEntity or ValidationError, which
// are the store's word, or ServiceUnavailable: it cannot tell now.
type Refused struct {
	Nonce   uint64
	Code    iam.Code
	Message string
}

// Tried tells of at most MaxUses who have limits what they tried to use at this follower since it told last. The
// answer, a Tried about the same, is what they tried at all followers together. Nodes below feature level 10 pass
// it over.
type Tried struct{ All []iam.Tried }

// Usage tells of at most MaxUses rows what requests have used, and how much is in buckets. Nodes keep it in this
// form, too.
type Usage struct {
	Rows   []iam.Usage
	Stored []iam.Stored `since:"10"`
}

// AccessSummary reports the principals whose rows have changed since the previous report on the connection. A sidecar that records
// the summary sends an empty one after Subscribe. Nodes below feature level 12 skip it. Nodes also store the summary in this form.
type AccessSummary iam.AccessSummary

// AskAccessSummary requests the changes of the access summary at once, followed by an AccessReported. Nonces increase.
type AskAccessSummary struct{ Nonce uint64 }

// AccessReported ends a report: the AccessSummary frames before it contain every request that the sidecar allowed before the report
// began.
type AccessReported struct {
	Nonce  uint64 // of the newest AskAccessSummary that the report responds to; zero for a periodic report
	IsLast bool   // the sidecar has stopped serving
}

func (Subscribe) frame()   {}
func (Progress) frame()    {}
func (Trust) frame()       {}
func (Confirm) frame()     {}
func (AskKey) frame()      {}
func (Key) frame()         {}
func (Refused) frame()     {}
func (AskRefusals) frame() {}
func (Refusals) frame()    {}
func (ActionsUsed) frame() {}

func (BucketChanged) frame() {}
func (Tried) frame()         {}
func (Usage) frame()         {}
func (AccessSummary) frame() {}

func (AskAccessSummary) frame() {}
func (AccessReported) frame()   {}

// MaxFollowerFrame is the size of the largest frame that a node reads from a
// follower, in bytes, and MaxUses the most uses in a Progress.
const (
	MaxFollowerFrame = 1 << 20
	MaxUses          = 4096
)
