package api

import (
	"testing"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/portable"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/released"
	"github.com/doorward/doorward/iam/wire"
)

func (w *world) wantApproved(situation string, account iam.AccountID, name string, want bool) {
	w.t.Helper()
	if u, ok := w.store.View().User(account, name); !ok || u.POSIX == nil || u.HasApprovedPOSIX() != want {
		w.t.Errorf("%s: %+v, want ids that are approved: %v", situation, u, want)
	}
}

func TestOnlyItsOwnPermissionApprovesPOSIXIDs(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	own := w.store.View().Store().Account
	const first, second = `{"posix":{"uid":1001,"gid":100}}`, `{"posix":{"uid":1002,"gid":100}}`
	clerk, admin := w.user("clerk", allow("iam:* doorward:Import doorward:ReadAudit doorward:ReadAccountAudit", "*")), w.user("admin", allow("*", "*"))

	w.mustJSON(clerk, "POST", "/v1/users", `{"name":"ann","posix":{"uid":1002,"gid":100}}`)
	w.wantApproved("created without the permission", own, "ann", false)
	w.mustJSON(clerk, "PATCH", "/v1/users/ann", first)
	unapproved := w.newest()
	w.mustJSON(admin, "PATCH", "/v1/users/ann", `{"new_path":"/staff/"}`)
	w.wantApproved("another change by an administrator", own, "ann", false)
	w.mustJSON(admin, "PATCH", "/v1/users/ann", first)
	w.wantApproved("set again with the permission", own, "ann", true)
	w.mustJSON(clerk, "PATCH", "/v1/users/ann", first)
	w.wantApproved("the same ids without the permission", own, "ann", true)
	w.want(w.undo(admin, unapproved), 200, "")
	w.wantApproved("an undo that returns to unapproved ids", own, "ann", false)

	for caller, want := range map[credentials]bool{clerk: false, admin: true} {
		w.mustJSON(admin, "PATCH", "/v1/users/ann", first)
		w.mustJSON(clerk, "PATCH", "/v1/users/ann", second)
		w.wantApproved("other ids without the permission", own, "ann", false)
		w.want(w.undo(caller, w.newest()), 200, "")
		w.wantApproved("an undo that returns to approved ids", own, "ann", want)

		for _, uid := range []uint32{2001, 2002} { // creates the user, and then changes it
			w.imported(caller, false, portable.Document{Source: "test", Users: []portable.User{{Name: "bob", POSIX: portable.IDs(uid, 100)}}})
			w.wantApproved("an import", own, "bob", want)
		}
		w.mustJSON(admin, "DELETE", "/v1/users/bob", "")
	}
}

func TestARestoreBringsADirectorysPOSIXIDsOnlyWithThePermission(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	own := w.store.View().Store().Account
	const exception = `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"*","Resource":"*"},{"Effect":"Deny","Action":"doorward:SetUserPOSIX","Resource":"*"}]}`
	clerk, admin := w.user("clerk", exception), w.user("admin", allow("*", "*"))
	for name, caller := range map[string]credentials{"EVE": clerk, "ANN": admin} {
		w.mustRestore(caller, w.neverThere(iam.Change{User: &iam.User{
			Account: own, Name: name, Path: "/ldap/", ID: iam.UniqueID("AIDAAAAAAAAAAAAAAA" + name), Status: iam.Active, DN: "uid=" + name, Tags: (&iam.POSIX{UID: 1001, GID: 100}).Tags(),
		}}))
		if u, _ := w.store.View().User(own, name); released.HasPOSIX(u) != (caller == admin) {
			t.Errorf("the restored user is %+v", u)
		}
	}
}

func TestATenantApprovesPOSIXIDsOnlyWithinItsRange(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	const tenant, ids = "111111111111", `{"posix":{"uid":1001,"gid":1001}}`
	mia := w.tenant("mia", allow("*", "*"))
	w.mustJSON(mia, "PATCH", "/v1/users/mia", ids)
	w.wantApproved("without a range", tenant, "mia", false)
	w.mustJSON(w.root, "PATCH", "/v1/accounts/other", `{"posix_range":{"uids":"1000-1999"}}`)
	w.wantApproved("set before the range", tenant, "mia", false)
	w.mustJSON(mia, "PATCH", "/v1/users/mia", ids)
	w.wantApproved("within the range", tenant, "mia", true)
	if !w.atSidecar(mia).HasApprovedPOSIX() {
		t.Error("a sidecar does not report the approval")
	}
}

func TestPOSIXIDsOfAnEarlierLevelAreNotApproved(t *testing.T) {
	t.Parallel()
	d := newWorldAt(t, 12, call.Config{})
	d.propose(iam.CreateUser{User: iam.User{Account: account, Name: "ann", Path: "/", ID: "AIDAANN", POSIX: &iam.POSIX{UID: 1001, GID: 100}}})
	d.propose(iam.RaiseLevel{Level: wire.FeatureLevel})
	d.wantApproved("after the upgrade", d.store.View().Store().Account, "ann", false)
}
