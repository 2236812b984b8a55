package sidecar

import (
	"strings"
	"sync/atomic"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/authz/summary"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/sidecar/protocol"
)

// caller is an access key made ready to decide: who it stands for and what that
// principal may do, as of one view. It does not change, except that it is retired
// when one of the records it was made from changes, and that it remembers proofs
// which stay true for as long as it lives (signing keys, its session token).
//
// Requests of thousands of callers wait for memory. So what a decision reads lies side by side,
// in the order in which it is read, and what it rarely needs is behind that. With the place where
// [callers] looks first, this saves an eighth of the time of an answer to mixed traffic
// (doorward bench verify).
type caller struct {
	id         iam.AccessKeyID // in text, if there is room
	text       [20]byte
	madeAt     iam.Index
	retiredAt  atomic.Uint64                       // index of the first view that it does not hold for; zero: it holds
	ready      [4]atomic.Pointer[sigv4.SigningKey] // recently used; see Authorizer.signingKey
	acted      atomic.Pointer[dailyActions]        // nil: nothing yet
	summary    atomic.Pointer[summary.Set]         // the principal's rows of the access summary; nil: nothing yet
	policies   policies
	name       string     // of the user or role, for answers
	posix      *iam.POSIX // nil: none
	provenance protocol.Provenance
	identity   authz.Identity

	hasStrongSecret atomic.Bool // set with a signing key: wrong signatures do not lock the access key

	token atomic.Pointer[string] // a session token that was opened and is this caller's
	// usedOn is the last day on which it was used, so that it is reported once a day.
	usedOn atomic.Int64
	uses   []use // belongs to callers, under its lock; one for each record of identity
}

// newCaller makes the caller of an access key, nil if the view has no such key. It
// keeps no reference to id.
func newCaller(v *state.View, id iam.AccessKeyID, compiler *compiler) *caller {
	identity, ok := authz.Resolve(v, iam.AccessKeyID(strings.Clone(string(id))))
	if !ok {
		return nil
	}
	credential := provenanceOf(identity)
	c := &caller{
		name: nameOf(identity), posix: identity.POSIX(), identity: *identity, madeAt: v.Index(), provenance: credential.Pack(),
		policies: compiler.compile(identity.Policies, identity.Principal.Type),
	}
	if len(id) <= len(c.text) {
		c.id = iam.AccessKeyID(borrow(c.text[:copy(c.text[:], id)]))
	} else {
		c.id = iam.AccessKeyID(strings.Clone(string(id)))
	}
	return c
}

// holdsFor reports whether the caller is what a view at index would give.
func (c *caller) holdsFor(index iam.Index) bool {
	retired := iam.Index(c.retiredAt.Load())
	return c.madeAt <= index && (retired == 0 || index < retired)
}

func (c *caller) session() bool { return c.identity.Session != nil }

// created is when the key was made, or the session began.
func (c *caller) created() iam.Time {
	if c.session() {
		return c.identity.Session.Issued
	}
	return c.identity.Key.Created
}

func nameOf(i *authz.Identity) string {
	switch {
	case i.Role != nil:
		return i.Role.Name
	case i.User != nil:
		return i.User.Name
	}
	return "root"
}

// describe sets the condition keys that say who is asking.
func (c *caller) describe(ctx *authz.Context) {
	if c != nil {
		c.identity.Describe(ctx)
		return
	}
	ctx.Set(policy.PrincipalTypeKey, "Anonymous")
	ctx.Set(policy.UserID, "anonymous")
}
