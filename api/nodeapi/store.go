package nodeapi

import (
	"context"
	"iter"
	"time"

	"github.com/doorward/doorward/api/audit"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/internal/token"
)

// Store is the API's interface to the replicated store. Its methods are safe for concurrent use.
type Store interface {
	// View returns this node's newest view without blocking. It may lag behind the leader's; its index shows how far it has advanced.
	View() *state.View
	// Consistent returns a view that includes everything that was committed before the call (a linearizable read). It fails while
	// there is no leader, or when ctx is done.
	Consistent(ctx context.Context) (*state.View, error)
	// Propose commits a command and returns the state machine's result, which may be a rejection (Result.Err). If it returns no error,
	// View is at Result.Index or later. An error means that the outcome is unknown: the command may still be applied, and the same
	// Request id may be proposed again.
	Propose(ctx context.Context, e iam.Envelope) (iam.Result, error)
	// Leading returns the leader's view and term without contacting a quorum. The term is zero if this node is not the leader. The
	// view is known to be consistent only after ProposeIn has committed a command.
	Leading(ctx context.Context) (v *state.View, term uint64)
	// ProposeIn is Propose for a command that was built from a view of Leading. The error iam.ErrOutdated means that the command must
	// be built and authorized again.
	ProposeIn(ctx context.Context, term uint64, e iam.Envelope) (iam.Result, error)
}

// Secrets encrypts secrets before they are proposed, and decrypts them to verify signatures.
type Secrets interface {
	SealSecret(id iam.AccessKeyID, secret []byte) (iam.Sealed, error)
	OpenSecret(id iam.AccessKeyID, sealed iam.Sealed) ([]byte, error)
	// Witnessed reports whether proof is the attestation that cluster members obtain for the signature of a request that they forward.
	Witnessed(signature string, proof []byte) bool
	// VerifyBackupItem checks the MAC that a backup has for the records of one item, with the errors of seal.Keyring.VerifyMAC.
	VerifyBackupItem(records, mac []byte) error
}

// Tokens creates and verifies the session tokens of temporary credentials. A token is opaque to clients. It carries the log index that
// created its session, so that a lagging reader can wait for that index.
type Tokens interface {
	SealToken(key iam.AccessKeyID, index iam.Index, expires iam.Time) string
	// OpenToken fails if text is not a token of this store. It does not check the expiration.
	OpenToken(text string) (token.Token, error)
}

// Auditor stores the audit log of administrative calls; [audit.Recorder] implements it.
type Auditor interface {
	// Encode encodes a record for the log entry of a change. It returns nil if the record must be appended afterwards.
	Encode(r audit.Record) ([]byte, error)
	// Append adds the record of a call that is not part of a log entry. With durable, the record survives the loss of this node once
	// Append returns nil.
	Append(ctx context.Context, r audit.Record, durable bool) error
	// Err returns why records cannot be written now, or nil if they can.
	Err() error
	// Flush, Head and Read serve readers of the log. Head and Read include everything that was appended before a Flush.
	Flush(ctx context.Context) error
	Head() (uint64, audit.Hash)
	Read(after uint64, limit int) ([]audit.Entry, error)
	// Backward is [audit.Recorder.Backward].
	Backward(ctx context.Context, before uint64, accounts []iam.AccountID) iter.Seq2[audit.Line, error]
}

// Outcome is the result of one call.
type Outcome struct {
	Action string   // name of the action, "unknown", or the pattern of a /v1 path
	Caller iam.ARN  // empty if the caller was not authenticated
	Code   iam.Code // empty if the call succeeded
	Took   time.Duration
	Index  iam.Index // of the last committed command; zero if none
}
