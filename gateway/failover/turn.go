package failover

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"
)

// A job array sends thousands of STS calls at once. They take turns, so that they share a few connections to the store.
const (
	maxTurns = 128 // of each queue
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

// turnQueue has one element for each STS call that holds a turn.
type turnQueue chan struct{}

// turnQueues separates the kinds of STS calls, so that a directory or an identity provider that hangs delays no other kind.
type turnQueues struct{ ldap, webIdentity, other turnQueue }

func newTurnQueues() turnQueues {
	return turnQueues{make(turnQueue, maxTurns), make(turnQueue, maxTurns), make(turnQueue, maxTurns)}
}

// queueFor returns the queue of an STS call. A second action does not get a sign-in into the queue of the other calls.
func (q turnQueues) queueFor(actions []string) turnQueue {
	switch {
	case slices.Contains(actions, "AssumeRoleWithLDAPIdentity"):
		return q.ldap
	case slices.Contains(actions, "AssumeRoleWithWebIdentity"):
		return q.webIdentity
	}
	return q.other
}

// awaitTurn waits for a turn, in the order of arrival. On success, the caller must call release.
func (q turnQueue) awaitTurn(ctx context.Context) (release func(), err error) {
	select {
	case q <- struct{}{}:
	case <-time.After(maxTurnWait):
		return nil, ErrBusy
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	expiry := time.AfterFunc(turnTime, func() { <-q })
	return func() {
		if expiry.Stop() {
			<-q
		}
	}, nil
}
