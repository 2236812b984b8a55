package bench

import (
	"context"
	"errors"
	"fmt"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/bench/load"
	"github.com/doorward/doorward/bench/stores"
	"github.com/doorward/doorward/iam"
)

// Leader holds the endpoints of a store's leader, and reopens them when the leader changes. A former leader forwards every call,
// which changes the rate.
type Leader struct {
	// Log writes to the log as another node does. Bare does the same behind an HTTP handler; see [Door.OverHTTP].
	Log, Bare Door
	// Users creates users through the IAM API, and Roles calls AssumeRole for a user's own identity.
	Users, Roles Door
	// Narrowed is Roles with a session policy.
	Narrowed Door
	// Elections is the number of measurements that were repeated because an election interrupted them.
	Elections int

	find func(context.Context) (stores.Term, error)
	open func(stores.Term) (end func(), err error) // sets Log, Bare, Users, Roles and Narrowed
	term stores.Term
	end  func()
}

// mostAttempts is the maximum number of attempts for one measurement.
const maxAttempts = 5

// Leader opens the leader's endpoints for the largest number of writers in b. They work until ctx is done or Close is called.
func (b Write) Leader(ctx context.Context, store *stores.Store) (*Leader, error) {
	l := &Leader{find: store.AwaitTerm, end: func() {}}
	root, writers := rootOf(store), maxWriters(b.Writers)
	assumer, err := newAssumer(ctx, store.Nodes[0].API, root)
	if err != nil {
		return nil, err
	}
	l.open = func(term stores.Term) (func(), error) {
		node := store.Nodes[term.Node]
		admin, err := NewAPI(node.API, root, writers)
		if err != nil {
			return nil, err
		}
		user, err := NewAPI(node.API, assumer, writers)
		if err != nil {
			return nil, err
		}
		l.Log, l.Users, l.Roles = logDoor(ctx, store.Pool(), term.Leader, node.Peer), Users(ctx, "Doorward API", admin), Roles(ctx, "Doorward AssumeRole", user)
		l.Narrowed = narrowRoles(ctx, "Doorward AssumeRole with a policy", user)
		var end func()
		l.Bare, end, err = l.Log.OverHTTP(ctx, writers)
		return func() { admin.Close(); user.Close(); end() }, err
	}
	_, err = l.followLeader(ctx)
	return l, err
}

func rootOf(store *stores.Store) sigv4.Credentials {
	return sigv4.Credentials{AccessKeyID: iam.AccessKeyID(store.AccessKey), Secret: store.Secret}
}

// Close closes the connections.
func (l *Leader) Close() { l.end() }

// follow reopens the endpoints if there has been an election, and reports whether there has been one.
func (l *Leader) followLeader(ctx context.Context) (elected bool, err error) {
	term, err := l.find(ctx)
	if err != nil || term == l.term {
		return false, err
	}
	end, err := l.open(term)
	if err != nil {
		return false, err
	}
	l.end()
	l.term, l.end = term, end
	return true, nil
}

// Measure repeats measure until an attempt completes without an election, at most [mostAttempts] times. The function must read
// its endpoints from l in each attempt.
func (l *Leader) Measure(ctx context.Context, measure func() error) error {
	for range maxAttempts {
		failed := measure()
		elected, err := l.followLeader(ctx)
		if !elected {
			return errors.Join(failed, err)
		}
		l.Elections++
	}
	return fmt.Errorf("the store elected a leader during each of %d attempts: the machine is too busy to measure writes", maxAttempts)
}

// Drive runs [Write.Drive] under a single leader. door may point to a field of l.
func (l *Leader) Drive(ctx context.Context, b Write, door *Door, writers int) (r *load.Result, err error) {
	err = l.Measure(ctx, func() (err error) {
		r, err = b.Drive(ctx, *door, writers)
		return err
	})
	return r, err
}
