package api

import (
	"net/http"
	"strings"
	"testing"
	"time"

	goldap "github.com/go-ldap/ldap/v3"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/history"
	"github.com/doorward/doorward/api/ldap/slapdtest"
	"github.com/doorward/doorward/api/portable"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/wire"
)

// wantPOSIX checks the ids that a sidecar reports for credentials, as UID:GID or "".
func (w *world) wantPOSIX(situation, want string, callers ...credentials) {
	w.t.Helper()
	for n, c := range callers {
		if got := (*v1.POSIX)(w.atSidecar(c).POSIX()).String(); got != want {
			w.t.Errorf("%s: caller %d has the ids %q, want %q", situation, n, got, want)
		} else if want != "" && !w.atSidecar(c).HasApprovedPOSIX() {
			w.t.Errorf("%s: the ids of caller %d are not approved", situation, n)
		}
	}
}

func TestPOSIXIDsComeFromTheDirectory(t *testing.T) {
	t.Parallel()
	d := newDirectoryWorld(t)
	source := &iam.POSIXSource{UID: iam.DefaultUIDName, GID: iam.DefaultGIDName, Range: iam.POSIXRange{UIDs: iam.IDRange{Min: 10000, Max: 19999}, GIDs: iam.IDRange{Min: 100, Max: 100}}}
	d.pass(max(0, time.Since(d.server.node.Now()))) // a user cannot be older than its entry
	d.configure(source)
	service := d.newServiceAccount(sessionOf(d.login("alice")))
	d.putOldUser("alice", func(u *iam.User) { u.Tags, u.UUID = nil, "" }) // as before iam.FederationLevel
	d.wantPOSIX("after an upgrade", "", service)
	d.configure(nil)
	d.review()
	d.wantPOSIX("by default", "", sessionOf(d.login("alice")), service)

	d.configure(source)
	d.review()
	alice := sessionOf(d.login("alice"))
	d.wantPOSIX("enabled", "10001:100", alice, service, d.newServiceAccount(alice))
	bob := d.login("bob")
	d.wantPOSIX("an entry with the ids of root", "", sessionOf(bob), d.newServiceAccount(sessionOf(bob)))
	if warned := bob.header.Get("X-Doorward-Warnings"); !strings.Contains(warned, "only uid 10000-19999") {
		t.Errorf("bob is warned of %q", warned)
	}
	if a := d.json(d.root, "PATCH", "/v1/users/alice", `{"posix":{"uid":7,"gid":7}}`); !strings.Contains(a.body, `"uid":10001`) || a.header.Get("X-Doorward-Warnings") == "" {
		t.Errorf("ids set by hand: %s, with the warnings %q", a.body, a.header.Get("X-Doorward-Warnings"))
	}
	d.want(d.call(d.root, "UntagUser", "UserName", "alice", "TagKeys.member.1", iam.POSIXTag), 400, "InvalidInput")
	old := d.backup("user/alice")

	change := goldap.NewModifyRequest(slapdtest.AliceDN, nil)
	change.Replace("uidNumber", []string{"10002"})
	change.Replace("employeeNumber", []string{"10500"})
	d.check(d.admin.Modify(change))
	d.review()
	d.mustRestore(d.root, old)
	d.wantPOSIX("after a change in the directory", "10002:100", service, sessionOf(d.login("alice")))
	d.want(d.call(alice, "GetCallerIdentity"), 403, "InvalidClientTokenId")

	named := *source
	named.UID = "EmployeeNumber"
	d.configure(&named)
	alice = sessionOf(d.login("alice"))
	d.wantPOSIX("a named attribute", "10500:100", alice)
	d.configure(nil)
	d.review()
	d.wantPOSIX("disabled again, with ids set by hand", "7:7", service)
	d.want(d.call(alice, "GetCallerIdentity"), 403, "InvalidClientTokenId")
}

func TestPOSIXIDsComeFromTheTokenWithinTheOperatorsRanges(t *testing.T) {
	t.Parallel()
	s := newFederatedWorld(t)
	mia := s.tenant("mia", allow("*", "*"))
	asOperator := func(method, path, body string) answer {
		s.sent = http.Header{call.AccountHeader: {"other"}}
		defer func() { s.sent = nil }()
		return s.json(s.root, method, path, body)
	}
	s.arn = s.must(mia, "CreateOpenIDConnectProvider", "Url", example, "ClientIDList.member.1", "console").text("OpenIDConnectProviderArn")
	s.must(mia, "CreateRole", "RoleName", "staff", "AssumeRolePolicyDocument", s.trustIf(""))
	s.want(asOperator("PUT", s.providerPath("/sign-in"), `{"client_id":"console","addresses":["`+redirect+`"]}`), 200, "")
	const ids, wide = `"uidNumber":10001,"gidNumber":"100"`, `{"uids":"10000-59999","gids":"100-199"}`
	ann := s.mustExchange("staff", ids)
	service := s.program(ann)
	s.wantPOSIX("by default", "", ann, service)

	s.want(s.json(mia, "PUT", s.providerPath("/posix"), wide), 403, "AccessDenied")
	for _, body := range []string{`{}`, `{"uids":"0-9"}`, `{"uids":"1-9","gids":"0"}`} {
		s.want(asOperator("PUT", s.providerPath("/posix"), body), 400, "ValidationError")
	}
	s.want(asOperator("PUT", s.providerPath("/posix"), wide), 200, "")
	ann = s.mustExchange("staff", ids)
	s.wantPOSIX("enabled", "10001:100", ann, service)
	for _, claims := range []string{"", `"uidNumber":0,"gidNumber":100`, `"uidNumber":10001,"gidNumber":0`, `"uidNumber":10001`, `"uidNumber":[10001,0],"gidNumber":100`, `"uidNumber":4294977297,"gidNumber":100`} {
		s.wantPOSIX(claims, "", s.mustExchange("staff", claims), service)
	}

	s.mustExchange("staff", ids)
	s.review()
	s.wantPOSIX("after a review", "10001:100", ann, service)
	s.mustJSON(s.root, "PATCH", "/v1/accounts/other", `{"posix_range":{"uids":"20000-29999","gids":"100"}}`)
	s.review()
	s.wantPOSIX("outside the account's range", "", service, s.program(s.mustExchange("staff", ids)))
	s.want(s.call(ann, "GetCallerIdentity"), 403, "InvalidClientTokenId")

	s.want(asOperator("PUT", s.providerPath("/posix"), `{"uids":"1-59999","uid_claim":"uid","gid_claim":"gid"}`), 200, "")
	ann = s.mustExchange("staff", `"uid":20001,"gid":100`)
	s.wantPOSIX("named claims", "20001:100", ann, service)
	s.want(asOperator("DELETE", s.providerPath("/posix"), ""), 200, "")
	s.want(s.undo(mia, s.newest()), 403, "AccessDenied")
	s.review()
	s.wantPOSIX("disabled again", "", service)
	s.want(s.call(ann, "GetCallerIdentity"), 403, "InvalidClientTokenId")
}

func TestAnAccountsRangeBoundsEveryWayToSetPOSIXIDs(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	mia := w.tenant("mia", allow("*", "*"))
	const root, inside, limited = `{"posix":{"uid":0,"gid":0}}`, `{"posix":{"uid":1000,"gid":1999}}`, `{"posix_range":{"uids":"1000-1999"}}`
	w.mustJSON(mia, "POST", "/v1/users", `{"name":"ann","posix":{"uid":0,"gid":0}}`)
	w.mustJSON(mia, "POST", "/v1/users", `{"name":"bob","posix":{"uid":0,"gid":0}}`)
	if a := w.json(w.root, "PATCH", "/v1/accounts/other", limited); !strings.Contains(a.message, "(2), such as ann with uid 0") {
		t.Errorf("a range that excludes users: %d %s", a.status, a.body)
	}
	backup := w.backupIn("111111111111", "user/ann")
	w.mustJSON(mia, "PATCH", "/v1/users/ann", inside)
	changed := w.newest()
	w.mustJSON(mia, "DELETE", "/v1/users/bob", "")
	deleted := w.newest()
	w.want(w.json(w.root, "PATCH", "/v1/accounts/other", `{"posix_range":{"uids":"0-1999"}}`), 400, "ValidationError")
	w.mustJSON(w.root, "PATCH", "/v1/accounts/other", limited)
	set := w.newest()
	w.tells(w.root, "", "1000-1999")
	w.mustJSON(w.root, "PATCH", "/v1/accounts/other", `{"email":"it@example.com"}`)

	entry := w.neverThere(iam.Change{User: &iam.User{
		Account: "111111111111", Name: "eve", Path: "/ldap/", ID: "AIDAAAAAAAAAAAAAAAAAA", Status: iam.Active, DN: "uid=eve", Tags: (&iam.POSIX{UID: 5, GID: 5}).Tags(),
	}})
	restore := func(from v1.BackupRecords) answer { // only the operator restores
		w.sent = http.Header{call.AccountHeader: {"other"}}
		defer func() { w.sent = nil }()
		return w.restore(w.root, from)
	}
	_, imported := w.imported(mia, false, portable.Document{Source: "test", Users: []portable.User{{Name: "cid", POSIX: portable.IDs(5, 5)}}})
	for way, a := range map[string]answer{
		"creating":                    w.json(mia, "POST", "/v1/users", `{"name":"dan","posix":{"uid":2000,"gid":1000}}`),
		"updating":                    w.json(mia, "PATCH", "/v1/users/ann", root),
		"updating the gid":            w.json(mia, "PATCH", "/v1/users/ann", `{"posix":{"uid":1000,"gid":999}}`),
		"importing":                   imported,
		"undoing a change":            w.undo(mia, changed),
		"undoing a deletion":          w.undo(mia, deleted),
		"restoring":                   restore(backup),
		"restoring an LDAP user's id": restore(entry),
	} {
		if !strings.Contains(a.body, "the account is limited to uid 1000-1999") {
			t.Errorf("%s: %d %s", way, a.status, a.body)
		}
	}
	w.imported(mia, false, portable.Document{Source: "test", Users: []portable.User{{Name: "fay", Tags: []portable.Tag{{Key: iam.POSIXTag, Value: "5:5"}}}}})
	w.want(w.call(mia, "TagUser", "UserName", "ann", "Tags.member.1.Key", iam.POSIXTag, "Tags.member.1.Value", "5:5"), 400, "InvalidInput")
	w.want(w.json(mia, "PATCH", "/v1/accounts/other", `{"posix_range":null}`), 403, "AccessDenied")
	if a := w.undo(mia, set); a.status == 200 {
		t.Error("the tenant has undone the range")
	}
	for u := range w.store.View().Users("111111111111", "") {
		if u.Name != "mia" && (u.Name != "ann" || u.POSIX.UID != 1000) {
			t.Errorf("the account has %s with the ids %v", u.Name, u.POSIX)
		}
	}

	w.mustJSON(w.root, "PATCH", "/v1/accounts/other", `{"posix_range":null}`)
	removed := w.newest()
	w.mustJSON(mia, "PATCH", "/v1/users/ann", root)
	w.want(w.undo(w.root, removed), 400, "ValidationError")
}

// backupIn is backup for another account.
func (w *world) backupIn(id iam.AccountID, of string) v1.BackupRecords {
	w.t.Helper()
	records, err := history.BackupOf(&wire.Snapshot{View: w.store.View()}, id, of)
	if err != nil {
		w.t.Fatal(err)
	}
	return v1.BackupRecords{ClusterID: "test", Of: of, Records: records}
}
