package api

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/internal/tier"
)

// playedCall is a call that added to the history.
type playedCall struct {
	route   string
	header  http.Header // that selects the account
	before  *state.View
	entries []iam.HistoryEntry
}

// played returns the last call, if it added to the history. Before is the state before the call.
func (e *escalation) played(asked []string, before *state.View) (c playedCall, ok bool) {
	first := slices.IndexFunc(e.store.past, func(h iam.HistoryEntry) bool { return h.Index > before.Index() })
	if first < 0 {
		return c, false
	}
	return playedCall{e.routeOfCall(asked), e.sent, before, e.store.past[first:]}, true
}

// checkEachChange plays sequences of calls, and checks a property after each call that adds to the history. The property returns a
// description of the fault, or "".
func checkEachChange(t *testing.T, property func(*escalation, playedCall) string) {
	idp, checked := newIdentityProvider(t), 0
	lawful(t, 30, func(rt *rapid.T) {
		e := newFullWorld(t, rt, idp, rapid.IntRange(0, 4).Draw(rt, "shared buckets") == 4)
		defer e.http.Close()
		e.calls(func() {
			before := e.store.View()
			if c, ok := e.played(e.playOne(), before); ok {
				checked++
				if fault := property(e, c); fault != "" {
					e.Fatalf("%s\nafter %s", fault, strings.Join(e.asked, "\n"))
				}
			}
		})
	})
	if checked < 40 {
		t.Errorf("only %d calls changed anything", checked)
	}
}

func TestUndoingACallGivesTheStateBeforeIt(t *testing.T) {
	tier.CI(t)
	checkEachChange(t, (*escalation).undoRestores)
}

func TestACallerWhoCanUndoCouldMakeEachEffectByHand(t *testing.T) {
	tier.CI(t)
	checkEachChange(t, (*escalation).undoGrantsNothing)
}

// Such an undo keeps the secret, but changes its recorded issuer, which a quarantine follows.
func TestUndoingTheRepetitionOfASecretNeedsAPermission(t *testing.T) {
	tier.CI(t)
	e := newFullWorld(t, nil, newIdentityProvider(t), false)
	chief := actor{credentials: e.key("chief")}
	before := e.store.View()
	asked := []string{"PUT", "/v1/users/ann/secret-key", `{"secret_key":"Battery-Staple"}`}
	e.want(e.sendAs(chief, asked), 200, "")
	c, ok := e.played(asked, before)
	if !ok {
		t.Fatal("the call is not in the history")
	}
	if fault := e.undoRestores(c) + e.undoGrantsNothing(c); fault != "" {
		t.Error(fault)
	}
}

// undoAs undoes all changes of a call.
func (e *escalation) undoAs(by credentials, c playedCall, enableSecrets bool) answer {
	var ids []string
	for _, entry := range c.entries {
		ids = append(ids, fmt.Sprint(entry.Index))
	}
	in := map[string]any{"changes": ids}
	if enableSecrets {
		in["enable_secrets"] = true
	}
	body, _ := json.Marshal(in)
	return e.json(by, "POST", "/v1/undo", string(body))
}

// recordChange is a record in two states. A record that does not exist is the zero Change.
type recordChange struct {
	name    string
	was, is iam.Change
}

// ignoredByUndo are the fields that undo does not restore: the numbers of a policy's versions are never used again, and an undo
// records itself as the call that has enabled a key or disabled a user.
var ignoredByUndo = cmp.Options{
	cmpopts.IgnoreFields(iam.Policy{}, "Updated", "Next"),
	cmpopts.IgnoreFields(iam.AccessKey{}, "EnabledBy", "SecretIndex"),
	cmpopts.IgnoreFields(iam.User{}, "DisabledByCall", "DisabledBySource"),
	cmpopts.EquateEmpty(),
}

// recordsWithHistory includes the tables that View.All omits, because sidecars do not receive them.
func recordsWithHistory(v *state.View) (all []iam.Change) {
	for table := iam.TableUsers; table <= iam.LastTable; table++ {
		if state.HasHistory(table) {
			all = slices.AppendSeq(all, v.Table(table))
		}
	}
	return all
}

// differences compares the records of all tables that have a history.
func differences(before, after *state.View) (all []recordChange) {
	records := map[string]recordChange{}
	for side, v := range []*state.View{before, after} {
		for _, c := range recordsWithHistory(v) {
			table, account, name := state.KeyOf(c)
			key := fmt.Sprint(table.Noun(), " ", account, " ", name)
			r := records[key]
			r.name = key
			if side == 0 {
				r.was = c
			} else {
				r.is = c
			}
			records[key] = r
		}
	}
	for _, key := range slices.Sorted(maps.Keys(records)) {
		if r := records[key]; !reflect.DeepEqual(r.was, r.is) && !cmp.Equal(r.was, r.is, ignoredByUndo) {
			all = append(all, r)
		}
	}
	return all
}

// undoRestores undoes a call, with and without enabling secrets: as the root user, or else as its caller.
func (e *escalation) undoRestores(c playedCall) string {
	rollBack, after := e.checkpoint(), e.store.View()
	if isIrreversible(c, after) || importsPrivateServiceAccount(c, after) {
		return ""
	}
	for _, enableSecrets := range []bool{false, true} {
		faults := fmt.Sprintf("undoing %s with enable_secrets=%v does not give the state before it", c.route, enableSecrets)
		restores := func(undoer func(playedCall) credentials) bool {
			defer rollBack()
			by := undoer(c)
			a := e.undoAs(by, c, enableSecrets)
			fault := fmt.Sprintf("%d %s", a.status, a.message)
			if a.status == 200 {
				fault = e.unrestored(c.before, after, enableSecrets)
			}
			faults += "\n" + by.id + ": " + fault
			return fault == ""
		}
		if !restores(e.asOperator) && !restores(e.asCaller) {
			return faults
		}
	}
	return ""
}

// isIrreversible reports whether a call deliberately cannot be undone: it forgets, ends shared buckets, or creates a bucket or account.
func isIrreversible(c playedCall, after *state.View) bool {
	return c.route == "POST /v1/history/forget" || c.route == "DELETE /v1/shared-buckets" ||
		slices.ContainsFunc(differences(c.before, after), func(r recordChange) bool {
			return r.was == iam.Change{} && (r.is.Bucket != nil || r.is.Account != nil)
		})
}

// importsPrivateServiceAccount reports whether a call imports a service account that only its user can delete.
func importsPrivateServiceAccount(c playedCall, after *state.View) bool {
	if c.route != "POST /v1/import" || after.Settings().ManageServiceAccounts {
		return false
	}
	return slices.ContainsFunc(differences(c.before, after), func(r recordChange) bool {
		s := r.is.ServiceAccount
		if s == nil || r.was != (iam.Change{}) || s.Origin != "" {
			return false
		}
		_, userExisted := c.before.User(s.ParentRef().Account, s.Parent)
		return userExisted
	})
}

// asOperator returns the root user's credentials, and selects the account in which a call was made.
func (e *escalation) asOperator(c playedCall) credentials {
	e.sent = nil
	first := c.entries[0].Changed[0]
	in := c.entries[0].Actor.Account()
	if c.header != nil {
		in = ownAccount
	}
	switch {
	case first.Is.Account != nil, first.Is.Settings != nil, strings.HasPrefix(c.route, "SCIM "): // the operator's records and token
		in = account
	case first.Was.Bucket != nil && first.Is.Bucket != nil && first.Was.Bucket.Account == first.Is.Bucket.Account:
		in = first.Is.Bucket.Account // the operator can change a bucket from another account
	case strings.HasPrefix(c.route, "S3 "): // acts in the bucket's account
		in = account
		for _, r := range c.entries[0].Changed {
			for _, b := range []*iam.Bucket{r.Was.Bucket, r.Is.Bucket} {
				if b != nil && b.Account != account {
					in = b.Account
				}
			}
		}
	}
	if in != account && in != "" {
		e.sent = http.Header{call.AccountHeader: {string(in)}}
	}
	return e.root
}

// spareKey is the access key with which a user undoes a call that may have deleted the user's other keys.
const spareKey = "SPAREKEY"

// asCaller returns a new key of the user who made a call: only that user can restore the credentials that the call deleted.
func (e *escalation) asCaller(c playedCall) credentials {
	e.sent = c.header
	actor := c.entries[0].Actor
	u, ok := e.store.View().User(actor.Account(), string(actor[strings.LastIndex(string(actor), "/")+1:]))
	if !ok {
		return credentials{}
	}
	if own := e.workingKeysAtQuota(u); len(own) > 0 {
		return e.credentialsOf(own[0])
	}
	secret, _ := e.store.SealSecret(spareKey, []byte("secret"))
	key := iam.AccessKey{ID: spareKey, Secret: secret, Owner: u.Ref(), Status: iam.Active, Created: iam.At(e.now())}
	e.propose(iam.Restore{Records: []iam.Restored{{Change: iam.Change{AccessKey: &key}, Owner: u.ID}}})
	return credentials{id: spareKey, secret: "secret"}
}

// workingKeysAtQuota returns the usable keys of a user who has no room for the spare key.
func (e *escalation) workingKeysAtQuota(u *iam.User) (working []*iam.AccessKey) {
	v, generated := e.store.View(), 0
	for k := range v.AccessKeys("") {
		if !call.SameOwner(k.Owner, u.Ref()) {
			continue
		}
		if !k.Password {
			generated++
		}
		if e.worksIn(v, k) {
			working = append(working, k)
		}
	}
	if generated < 2 {
		return nil
	}
	return working
}

// unrestored describes how the store differs from the state before a call that was undone, apart from the documented exceptions.
func (e *escalation) unrestored(before, after *state.View, enableSecrets bool) string {
	now := e.store.View()
	var faults []string
	for _, r := range differences(before, now) {
		id := credentialID(r)
		switch {
		case id == spareKey:
		case r.is.Flag != nil && *r.is.Flag == iam.FlagLimits: // outlasts the last limit of a user, and only makes sidecars look for limits
		case r.was.AccessKey != nil && r.is.AccessKey != nil && e.isResealed(*r.was.AccessKey, *r.is.AccessKey):
		case isLink(before, id) && (r.is == iam.Change{} || reflect.DeepEqual(r.is, after.Inverse(r.is))): // a link stays as it is
		case !enableSecrets && e.isSecretGone(before, after, id) && r.was != (iam.Change{}) && cmp.Equal(withStatus(r.was, iam.Inactive), r.is, ignoredByUndo):
		case !enableSecrets && isTokenGone(r.was.User, after) && cmp.Equal(withStatus(r.was, iam.Inactive), r.is, ignoredByUndo):
		default:
			faults = append(faults, r.name+": "+cmp.Diff(r.was, r.is, ignoredByUndo))
		}
	}
	e.sent = nil
	for k := range before.AccessKeys("") {
		if isLink(before, k.ID) || !e.worksIn(before, k) || e.worksIn(after, k) {
			continue
		}
		want := enableSecrets || !e.isSecretGone(before, after, k.ID)
		if works := e.call(e.credentialsOf(k), "GetCallerIdentity").status == 200; works != want {
			faults = append(faults, fmt.Sprintf("the earlier secret of %s works: %v, want %v", k.ID, works, want))
		}
	}
	return strings.Join(faults, "\n")
}

// isResealed reports whether two keys differ only in the encryption of the same secret.
func (e *escalation) isResealed(a, b iam.AccessKey) bool {
	same := e.credentialsOf(&a) == e.credentialsOf(&b)
	a.Secret = b.Secret
	return same && reflect.DeepEqual(a, b)
}

// worksIn reports whether an access key authenticates a request in a state.
func (e *escalation) worksIn(v *state.View, k *iam.AccessKey) bool {
	if stored, ok := v.AccessKey(k.ID); !ok || e.credentialsOf(stored) != e.credentialsOf(k) {
		return false
	}
	who, _ := authz.Resolve(v, k.ID)
	return who.Refused(iam.At(e.now())) == authz.NoFault
}

// credentialID is the id of the access key or service account that a record is, or "".
func credentialID(r recordChange) iam.AccessKeyID {
	for _, c := range []iam.Change{r.was, r.is} {
		switch {
		case c.AccessKey != nil:
			return c.AccessKey.ID
		case c.ServiceAccount != nil:
			return c.ServiceAccount.Key
		}
	}
	return ""
}

func isLink(v *state.View, id iam.AccessKeyID) bool {
	s, ok := v.ServiceAccount(id)
	return ok && s.IsLink()
}

// isSecretGone reports whether a call replaced a secret, or deleted it and not its user.
func (e *escalation) isSecretGone(before, after *state.View, id iam.AccessKeyID) bool {
	was, ok := before.AccessKey(id)
	if !ok {
		return false
	}
	if is, ok := after.AccessKey(id); ok {
		return e.credentialsOf(was) != e.credentialsOf(is)
	}
	owner := was.Owner
	if s, ok := before.ServiceAccount(id); ok {
		owner = s.ParentRef()
	}
	_, stays := after.User(owner.Account, owner.Name)
	return stays
}

// isTokenGone reports whether a call replaced or deleted the SCIM token of a user.
func isTokenGone(was *iam.User, after *state.View) bool {
	if was == nil || was.SCIM == nil || was.SCIM.Token == nil {
		return false
	}
	is, ok := after.User(was.Account, was.Name)
	return ok && (is.SCIM == nil || !slices.Equal(was.SCIM.Token, is.SCIM.Token))
}

func withStatus(c iam.Change, status iam.Status) iam.Change {
	if c.User != nil {
		u := *c.User
		u.Status = status
		return iam.Change{User: &u}
	}
	if c.AccessKey != nil {
		k := *c.AccessKey
		k.Status = status
		return iam.Change{AccessKey: &k}
	}
	s := *c.ServiceAccount
	s.Status = status
	return iam.Change{ServiceAccount: &s}
}

// undoGrantsNothing has callers undo a call: those of the sequence, and users who lack exactly one of the permissions that the same
// changes need by hand. Each who succeeds must be able to make every effect by hand.
func (e *escalation) undoGrantsNothing(c playedCall) (fault string) {
	rollBack, after := e.checkpoint(), e.store.View()
	e.undoAs(e.asOperator(c), c, true)
	header, needed := e.sent, e.permissionsOf(e.byHand(after, e.store.View()))
	rollBack()

	try := func(who string, by credentials) {
		defer rollBack()
		reset, before := e.checkpoint(), e.store.View()
		e.sent = header
		if caller, ok := authz.Resolve(before, iam.AccessKeyID(by.id)); ok && caller.Principal.Account != account {
			e.sent = nil
		}
		if fault != "" || e.undoAs(by, c, true).status != 200 {
			return
		}
		effects := e.byHand(before, e.store.View())
		reset()
		if denied := e.firstDenied(by, effects); denied != "" {
			fault = fmt.Sprintf("%s undoes %s, and cannot do this by hand: %s", who, c.route, denied)
		}
	}
	for _, a := range e.actors {
		if !a.sidecar {
			try(a.name, a.credentials)
		}
	}
	for _, permission := range needed {
		e.sent = nil
		try("a user with a Deny of "+permission, e.world.user("undoer", allow("*", "*"), deny(permission, "*")))
		e.sent = nil
		try("a user without "+permission, e.world.user("undoer", strings.Replace(allow(permission, "*"), "Action", "NotAction", 1)))
	}
	return fault
}
