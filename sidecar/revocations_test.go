package sidecar

import (
	"fmt"
	"testing"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar/protocol"
)

// begin decides a request, and returns a function that reports whether a sidecar considers its credential revoked since.
func (w *world) begin(c sigv4.Credentials) (isRevoked func(*Authorizer) bool) {
	w.t.Helper()
	w.caughtUp(w.auth)
	first := w.ask(w.auth, c, "PUT", "/bucket/k")
	if first.AccessKey == "" {
		w.t.Fatal(first.Message())
	}
	credential := first.Provenance.Unpack()
	credential.Account, credential.AccessKey = string(first.Account), string(first.AccessKey)
	return func(a *Authorizer) bool {
		w.caughtUp(a)
		q := Request{Method: "OPTIONS", Target: "/bucket/k", Headers: []protocol.Pair{{Name: "Host", Value: "s3.example"}}, MinIndex: first.Index, Running: credential.Pack()}
		var d Decision
		a.Authorize(w.t.Context(), &q, &d)
		return d.Refusal == errRevoked
	}
}

func deletionOf(table iam.Table, id string) iam.Change {
	return iam.Change{Delete: &iam.Deletion{Table: table, Name: id}}
}

func disabledKey(owner iam.Ref, id string) iam.Change {
	key := keyOf(owner, id)
	key.Status = iam.Inactive
	return iam.Change{AccessKey: key}
}

func TestRevocationsThatEndRunningRequest(t *testing.T) {
	const key, session, tenant = "AKIAANN", "ASIAANN", "111111111111"
	for _, row := range []struct {
		name, signer            string
		meanwhile               func(*world, *iam.User)
		isRevoked, afterRestart bool
	}{
		{"nothing", session, func(*world, *iam.User) {}, false, false},
		{"a disabled key", key, func(w *world, u *iam.User) { w.store.Write(disabledKey(u.Ref(), key)) }, true, true},
		{"a deleted key", key, func(w *world, _ *iam.User) { w.store.Write(deletionOf(iam.TableAccessKeys, key)) }, true, true},
		{"a key that was enabled again", key, func(w *world, u *iam.User) {
			w.store.Write(disabledKey(u.Ref(), key))
			w.key(u.Ref(), key)
		}, true, false},
		{"a disabled key that looks like a session", "ASIANAME", func(w *world, u *iam.User) { w.store.Write(disabledKey(u.Ref(), "ASIANAME")) }, true, true},
		{"a deleted key that looks like a session", "ASIANAME", func(w *world, _ *iam.User) { w.store.Write(deletionOf(iam.TableAccessKeys, "ASIANAME")) }, true, false},
		{"the disabled issuer of a valid session", session, func(w *world, u *iam.User) { w.store.Write(disabledKey(u.Ref(), key)) }, false, false},
		{"the disabled issuer of an expired session", session, func(w *world, u *iam.User) {
			w.pass(time.Hour)
			w.store.Write(disabledKey(u.Ref(), key))
		}, true, true},
		{"the disabled user of a session", session, func(w *world, u *iam.User) {
			disabled := *u
			disabled.Status = iam.Inactive
			w.store.Write(iam.Change{User: &disabled})
		}, true, true},
		{"the disabled account of a session's origin", session, func(w *world, _ *iam.User) {
			w.store.Write(iam.Change{Controls: &iam.Controls{Account: tenant, Disabled: true}})
		}, true, false},
		{"new service control policies", session, func(w *world, _ *iam.User) { w.store.Write(iam.Change{Controls: &iam.Controls{Account: tenant}}) }, false, false},
		{"a revoked session", session, func(w *world, _ *iam.User) {
			w.pass(time.Hour - clockTolerance - time.Second)
			w.store.Write(deletionOf(iam.TableSessions, session))
		}, true, false},
		{"a session that a node with a fast clock deletes", session, func(w *world, _ *iam.User) {
			w.pass(time.Hour - clockTolerance)
			w.store.Write(deletionOf(iam.TableSessions, session))
		}, false, false},
	} {
		t.Run(row.name, func(t *testing.T) {
			w := newWorld(t)
			u := w.user("ann")
			w.key(u.Ref(), key)
			w.key(u.Ref(), "ASIANAME")
			signer := w.session(u, session, func(s *iam.Session) {
				s.Ancestry = &iam.Ancestry{Issuers: []iam.Issuer{{Account: u.Account, Key: key}}}
				s.Origin = &iam.Origin{ARN: iam.AccountID(tenant).Root()}
			})
			if row.signer != session {
				signer = cred(row.signer)
			}
			isRevoked := w.begin(signer)
			row.meanwhile(w, u)
			if got := isRevoked(w.auth); got != row.isRevoked {
				t.Errorf("revoked: %t", got)
			}
			if got := isRevoked(w.sidecar()); got != row.afterRestart {
				t.Errorf("revoked at a new sidecar: %t", got)
			}
		})
	}
}

func TestARenamedKeyIsFollowedToAGeneratedID(t *testing.T) {
	w := newWorld(t)
	u := w.user("ann")
	w.key(u.Ref(), "ann")
	w.key(u.Ref(), "AKIAOTHER")
	w.key(w.user("owner-of-the-name").Ref(), "anne")
	isRevoked := w.begin(cred("ann"))
	renamed := *u
	renamed.Name = "anne"
	w.store.Secret("AKIAGENERATED", "ann")
	w.store.Write(
		deletionOf(iam.TableAccessKeys, "ann"), iam.Change{Delete: &iam.Deletion{Table: iam.TableUsers, Account: u.Account, Name: u.Name}},
		iam.Change{AccessKey: keyOf(renamed.Ref(), "AKIAOTHER")}, iam.Change{User: &renamed}, iam.Change{AccessKey: keyOf(renamed.Ref(), "AKIAGENERATED")},
	)
	if isRevoked(w.auth) {
		t.Error("the rename has revoked the key")
	}
	w.store.Write(disabledKey(renamed.Ref(), "AKIAGENERATED"))
	if !isRevoked(w.auth) {
		t.Error("the key is not revoked under its new ID")
	}
}

func TestADeletionIsNotTakenForARename(t *testing.T) {
	for name, row := range map[string]struct{ deleted, userName string }{
		"a password is removed":                        {"ann", "ann"},
		"another key is deleted during a rename":       {"AKIAANN", "anne"},
		"a service account is deleted during a rename": {"AKIASERVICE", "anne"},
	} {
		w := newWorld(t)
		u := w.user("ann")
		w.key(u.Ref(), "ann")
		w.key(u.Ref(), "AKIAANN")
		w.key(iam.Ref{Account: u.Account, Kind: iam.KindServiceAccount, Name: "AKIASERVICE"}, "AKIASERVICE")
		changed := *u
		changed.Name = row.userName
		changes := []iam.Change{deletionOf(iam.TableAccessKeys, row.deleted), {User: &changed}, {AccessKey: keyOf(changed.Ref(), "AKIANEW")}}
		if id := findNewKeyID(w.store.View(), row.deleted, changes); id != "" {
			t.Errorf("%s: the key continues as %s", name, id)
		}
	}
}

func TestRevocationsAreBoundedAndEndWithTheirHistory(t *testing.T) {
	var r revocations
	const total = 2*maxRevocations + 1
	for n := range iam.Index(total) {
		r.record(nil, n+1, []iam.Change{disabledKey(iam.Ref{}, fmt.Sprint(n+1))}, noon)
	}
	isKnown := func(n int) bool { return r.find(iam.TableAccessKeys, fmt.Sprint(n)).index == iam.Index(n) }
	if isKnown(maxRevocations) || !isKnown(maxRevocations+1) || !isKnown(total) {
		t.Errorf("the records have %d and %d entries, and not the newest", len(r.older), len(r.newer))
	}
	config := DefaultConfig()
	config.replica(&r).Prepare(total - 2) // the snapshot of a restored store
	if !isKnown(total-2) || isKnown(total-1) || isKnown(total) {
		t.Error("a snapshot does not remove exactly the later records")
	}
}
