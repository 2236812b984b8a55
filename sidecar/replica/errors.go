package replica

import (
	"context"
	"errors"

	"github.com/doorward/doorward/iam"
)

// The reasons for which a replica cannot tell. None of them says anything about the
// request that asked.
var (
	// ErrNotReady says that no snapshot has arrived yet.
	ErrNotReady = errors.New("the sidecar has no state yet")
	// ErrStale says that the replica has been cut off for longer than the store's
	// max staleness.
	ErrStale = errors.New("the sidecar has been disconnected from the store for too long")
	// ErrBehind says that the index a request needs did not arrive in time.
	ErrBehind = errors.New("the sidecar lags behind the index that the request needs")
	// ErrUnconfirmed says that the store could not be asked about something that is
	// not in the view.
	ErrUnconfirmed = errors.New("the store could not be queried")
	// ErrOverloaded says that too many requests are waiting.
	ErrOverloaded = errors.New("too many requests are waiting")

	// ErrImpatient ends a call with the context [Impatient] that would have to wait.
	ErrImpatient = errors.New("the call would block")
)

// Impatient is the context of a call that may not wait.
var Impatient = context.WithValue(context.Background(), impatientKey{}, true)

type impatientKey struct{}

// What a [Source] says about a signing key that it does not give; see iam.Error.Is.
var (
	noSuchKey   = &iam.Error{Code: iam.NoSuchEntity}
	noSuchScope = &iam.Error{Code: iam.ValidationError}
	throttled   = &iam.Error{Code: iam.Throttling}
)
