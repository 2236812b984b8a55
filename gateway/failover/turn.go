package failover

import (
	"context"
	"errors"
	"strings"
	"time"
)

// A job array sends thousands of STS calls at once. They take turns, so that they share a few connections to the store.
const (
	maxTurns = 128
	// turnTime is when a turn expires, so that slow calls, such as those that wait for an identity provider, cannot block the others.
	turnTime    = 2 * time.Second
	maxTurnWait = 20 * time.Second
)

// ErrBusy is the error for an STS call that was not sent, because too many others were waiting.
var ErrBusy = errors.New("too many STS calls are waiting for the store")

// isSTSAction reports whether an action of the Query API belongs to STS.
func isSTSAction(action string) bool {
	switch action {
	case "GetSessionToken", "GetFederationToken", "GetCallerIdentity", "GetAccessKeyInfo":
		return true
	}
	return strings.HasPrefix(action, "AssumeRole")
}

// awaitTurn waits for a turn, in the order of arrival. On success, the caller must call release.
func (n *Transport) awaitTurn(ctx context.Context) (release func(), err error) {
	select {
	case n.turns <- struct{}{}:
	case <-time.After(maxTurnWait):
		return nil, ErrBusy
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	expiry := time.AfterFunc(turnTime, func() { <-n.turns })
	return func() {
		if expiry.Stop() {
			<-n.turns
		}
	}, nil
}
