package api

import (
	"strings"
	"testing"

	goldap "github.com/go-ldap/ldap/v3"

	"github.com/doorward/doorward/api/ldap"
	"github.com/doorward/doorward/api/ldap/slapdtest"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// atSidecar resolves credentials from only the fields that sidecars receive.
func (w *world) atSidecar(c credentials) *authz.Identity {
	w.t.Helper()
	b := state.NewNarrowBuilder()
	for change := range w.store.View().All() {
		b.Add([]iam.Change{change})
	}
	who, ok := authz.Resolve(b.View(1), iam.AccessKeyID(c.id))
	if !ok {
		return &authz.Identity{}
	}
	return who
}

// reads reports whether a sidecar allows the credentials to read an object in s3://photos/2026/.
func (w *world) reads(c credentials) bool {
	w.t.Helper()
	who, ctx := w.atSidecar(c), new(authz.Context)
	ctx.SetMoment(iam.At(w.now()))
	who.Describe(ctx)
	return who.Principal.ARN != "" && authz.Reference(who.Policies, &authz.Request{Principal: who.Principal, Action: "s3:GetObject", Resource: "arn:aws:s3:::photos/2026/a", Context: ctx}).Allowed()
}

func (w *world) wantReaders(want bool, callers map[string]credentials) {
	w.t.Helper()
	for name, c := range callers {
		if got := w.reads(c); got != want {
			w.t.Errorf("%s can read: %v", name, got)
		}
	}
}

func (w *world) newServiceAccount(owner credentials) credentials {
	w.t.Helper()
	made := w.mustJSON(owner, "POST", "/v1/service-accounts", `{}`)
	return credentials{id: made["access_key_id"].(string), secret: made["secret_access_key"].(string)}
}

func TestAnSSOUsersGrantBelongsToThatUserAlone(t *testing.T) {
	t.Parallel()
	s := newFederatedWorld(t)
	const other = "https://other.example.com"
	arn := s.must(s.root, "CreateOpenIDConnectProvider", "Url", other, "ClientIDList.member.1", "console").text("OpenIDConnectProviderArn")
	s.mustJSON(s.root, "PUT", strings.Replace(s.providerPath("/sign-in"), "idp.", "other.", 1), `{"client_id":"console","addresses":["`+redirect+`"]}`)
	s.must(s.root, "UpdateAssumeRolePolicy", "RoleName", "staff", "PolicyDocument", strings.Replace(s.trustIf(""), `"`+s.arn+`"`, `["`+s.arn+`","`+arn+`"]`, 1))
	approver := s.user("approver")
	s.mustJSON(s.root, "PUT", "/v1/approvers", `{"bucket":"photos","users":["approver"]}`)

	ann, early, namesake := s.signInAs(example, "1", "ann", "staff"), s.signInAs(example, "1", "annie", "staff"), s.signInAs(example, "2", "ann", "staff")
	if s.mustJSON(ann, "GET", "/v1/caller", "")["access_requests"] != true {
		t.Error("the console is not told that she can request access")
	}
	id, namesakes := s.world.ask(ann, someReads), s.world.ask(namesake, someReads)
	if again := s.world.ask(ann, someReads); again != id || namesakes == id {
		t.Errorf("her request is %s, then %s; that of her namesake is %s", id, again, namesakes)
	}
	if again := s.world.ask(early, someReads); again != id {
		t.Errorf("her request is %s, and %s under another session name", id, again)
	}
	path := "/v1/access-requests/" + id
	s.want(s.json(namesake, "GET", path, ""), 404, "NoSuchEntity")
	s.want(s.json(namesake, "DELETE", path, ""), 404, "NoSuchEntity")
	shown := s.mustJSON(approver, "GET", path, "")
	if by, _ := shown["sign_in"].(map[string]any); by["subject"] != "1" || by["provider"] != example || shown["today"] != nil || shown["after"] == nil {
		t.Errorf("the approver sees %v", shown)
	}
	s.wantReaders(false, map[string]credentials{"before the approval, ann": ann})

	renamed := s.signInAs(example, "1", "ann.lee", "staff") // changes the ID of her user
	s.mustJSON(approver, "POST", path+"/approve", `{}`)
	hers := map[string]credentials{
		"the session that asked": ann, "a session with another name": renamed, "her service account": s.program(ann), "a later session": s.signInAs(example, "1", "al", "staff"),
		"a session whose policy allows it": s.signInAs(example, "1", "ann", "staff", "Policy", allow("s3:*", "*")),
	}
	s.wantReaders(true, hers)
	user := shown["user"].(string)
	s.wantReaders(false, map[string]credentials{
		"another subject with her name": namesake, "its service account": s.program(namesake), "another subject named like her user": s.signInAs(example, "3", user, "staff"),
		"her subject at another provider": s.signInAs(other, "1", "ann", "staff"), "she in another role": s.signInAs(example, "1", "ann", "lead"),
		"a session whose policy does not allow it": s.signInAs(example, "1", "ann", "staff", "Policy", allow("sts:*", "*")),
	})
	if review := s.json(s.root, "GET", "/v1/access-review", "").body; !strings.Contains(review, "user/approver") {
		t.Errorf("after a sign-in with another name, the review has lost the grantor: %s", review)
	}
	if warned := s.json(s.root, "GET", "/v1/export", "").header.Get("X-Doorward-Warnings"); !strings.Contains(warned, "grant-read@photos") {
		t.Errorf("an export omits the grant, and warns only of %s", warned)
	}

	s.mustJSON(s.root, "PATCH", "/v1/users/"+user, `{"status":"Inactive"}`)
	s.wantReaders(false, hers)
	s.mustJSON(s.root, "PATCH", "/v1/users/"+user, `{"status":"Active"}`)
	ann = s.signInAs(example, "1", "ann", "staff") // her sessions stay revoked
	hers = map[string]credentials{"a new session": ann, "her service account": hers["her service account"]}
	s.wantReaders(true, hers)
	s.mustJSON(ann, "DELETE", path, "")
	s.wantReaders(false, hers)
	s.mustUndo(s.root, s.newest())
	s.wantReaders(true, hers)
	s.mustJSON(s.root, "DELETE", "/v1/users/"+user+"?cascade=true", "")
	s.wantReaders(false, hers)
	s.want(s.json(s.root, "GET", path, ""), 404, "NoSuchEntity")
}

func TestAnSSOUserGainsNothingElseByRequesting(t *testing.T) {
	t.Parallel()
	s := newFederatedWorld(t)
	s.must(s.root, "PutRolePolicy", "RoleName", "lead", "PolicyName", "p", "PolicyDocument", allow("iam:PutUserPolicy", "*"))
	admin := s.roleFor("admin", home+"role/staff", "", allow("*", "*"))
	ann := s.mustExchange("staff", "")
	chained := sessionOf(s.must(ann, "AssumeRole", "RoleArn", admin, "RoleSessionName", "admin"))
	narrowed := s.signInAs(example, "ann", "ann", "lead", "Policy", allow("*", "*"))
	for name, c := range map[string]credentials{"a narrowed session": narrowed, "a service account": s.program(ann), "an assumed role": chained, "a workload": s.workload()} {
		if a := s.json(c, "POST", "/v1/access-requests", someReads); a.code != "AccessDenied" {
			t.Errorf("%s requests access: %d %s", name, a.status, a.body)
		}
	}

	request := s.mustJSON(ann, "POST", "/v1/access-requests", someReads)
	id, user, lead := request["id"].(string), request["user"].(string), s.mustExchange("lead", "")
	for name, c := range map[string]credentials{
		"in another role": lead, "with the service account of another role": s.program(lead), "in an assumed role": chained, "in a narrowed session": narrowed,
		"with session tags": s.mustExchange("lead", `"~tags/principal_tags/team":"red"`),
	} {
		if a := s.json(c, "POST", "/v1/access-requests/"+id+"/approve", `{}`); !strings.Contains(a.message, "your own access request") {
			t.Errorf("she approves her own request %s: %d %s", name, a.status, a.body)
		}
	}
	for _, name := range []string{"all", "grant-read@photos+2026+=" + id, "grant-read@photos=none"} {
		s.want(s.call(lead, "PutUserPolicy", "UserName", user, "PolicyName", name, "PolicyDocument", allow("*", "*")), 400, "UnmodifiableEntity")
	}
	s.mustJSON(s.signInAs(example, "bob", "ann", "lead"), "POST", "/v1/access-requests/"+id+"/approve", `{}`)
	s.want(s.call(lead, "PutUserPolicy", "UserName", user, "PolicyName", "grant-read@photos+2026+="+id, "PolicyDocument", allow("*", "*")), 400, "UnmodifiableEntity")

	s.must(s.root, "PutRolePolicy", "RoleName", "staff", "PolicyName", "no", "PolicyDocument", deny("s3:GetObject doorward:RequestAccess", "*"))
	s.wantReaders(false, map[string]credentials{"despite a Deny of her role, ann": ann})
	s.want(s.json(s.signInAs(example, "eve", "eve", "staff"), "POST", "/v1/access-requests", someReads), 403, "AccessDenied")
}

// directoryWorld is a store with a real slapd. Alice and bob can sign in, and are allowed only sts:AssumeRole.
type directoryWorld struct {
	*world
	config ldap.Config
	admin  *goldap.Conn
}

func newDirectoryWorld(t *testing.T) *directoryWorld {
	t.Helper()
	d := &directoryWorld{world: newWorld(t), config: ldap.Config{
		URL: slapdtest.Start(t), LookupDN: slapdtest.LookupDN, LookupPassword: slapdtest.LookupPassword, UserBase: "ou=people," + slapdtest.Base,
		Policies: map[string][]string{slapdtest.AliceDN: {"members"}, slapdtest.BobDN: {"members"}},
	}}
	d.configure(nil)
	d.must(d.root, "CreatePolicy", "PolicyName", "members", "PolicyDocument", allow("sts:AssumeRole", "*"))
	var err error
	if d.admin, err = goldap.DialURL(d.config.URL); err == nil {
		t.Cleanup(func() { d.admin.Close() })
		err = d.admin.Bind(slapdtest.LookupDN, slapdtest.LookupPassword)
	}
	d.check(err)
	return d
}

func (d *directoryWorld) check(err error) {
	d.t.Helper()
	if err != nil {
		d.t.Fatal(err)
	}
}

func (d *directoryWorld) configure(posix *iam.POSIXSource) {
	d.config.POSIX = posix
	directory, err := ldap.New(d.config)
	d.check(err)
	d.server.node.Directories = inFirst(directory)
}

func (d *directoryWorld) login(name string) answer {
	d.t.Helper()
	return d.must(credentials{}, "AssumeRoleWithLDAPIdentity", "LDAPUsername", name, "LDAPPassword", name+"-secret")
}

func (d *directoryWorld) review() { d.check(d.checkDirectory(account)) }

func TestAnLDAPUsersGrantBelongsToThatEntryAlone(t *testing.T) {
	t.Parallel()
	d := newDirectoryWorld(t)
	early := sessionOf(d.login("alice"))
	stored, _ := d.store.View().Session(iam.AccessKeyID(early.id))
	old := *stored
	old.Tags, old.Subject = nil, "" // so that it does not prove its entry
	d.putOldRecords(iam.Change{Session: &old})
	d.want(d.json(early, "POST", "/v1/access-requests", someReads), 403, "AccessDenied")

	alice, bob := sessionOf(d.login("alice")), sessionOf(d.login("bob"))
	path := "/v1/access-requests/" + d.ask(alice, someReads)
	d.want(d.json(bob, "GET", path, ""), 404, "NoSuchEntity")
	admin := sessionOf(d.must(alice, "AssumeRole", "RoleArn", d.roleFor("admin", string(account), "", allow("*", "*")), "RoleSessionName", "admin"))
	d.want(d.json(admin, "POST", path+"/approve", `{}`), 403, "AccessDenied")
	d.must(d.root, "PutUserPolicy", "UserName", "alice", "PolicyName", "by-hand", "PolicyDocument", allow("s3:*", "*"))
	d.wantReaders(false, map[string]credentials{"by a policy that is for her service accounts, alice": alice})
	d.must(d.root, "DeleteUserPolicy", "UserName", "alice", "PolicyName", "by-hand")
	if approved := d.mustJSON(d.root, "POST", path+"/approve", `{}`); approved["dn"] != slapdtest.AliceDN {
		t.Errorf("the approver sees %v", approved)
	}
	d.review()
	hers := map[string]credentials{"the session that asked": alice, "a later session": sessionOf(d.login("alice")), "her service account": d.newServiceAccount(alice)}
	d.wantReaders(true, hers)
	d.wantReaders(false, map[string]credentials{
		"bob, who has the same policies and address": bob,
		"a federation token with her name":           sessionOf(d.must(d.root, "GetFederationToken", "Name", "alice", "Policy", allow("sts:*", "*"))),
	})
	d.must(d.root, "PutUserPermissionsBoundary", "UserName", "alice", "PermissionsBoundary", home+"policy/members")
	d.wantReaders(false, hers)
	d.must(d.root, "DeleteUserPermissionsBoundary", "UserName", "alice")
	d.mustRestore(d.root, d.backup("user/alice"))
	d.wantReaders(true, hers)

	// A new entry with the same name and DN is another user.
	d.check(d.admin.Del(goldap.NewDelRequest(slapdtest.AliceDN, nil)))
	entry := goldap.NewAddRequest(slapdtest.AliceDN, nil)
	for name, value := range map[string]string{"objectClass": "inetOrgPerson", "uid": "alice", "cn": "Alice", "sn": "B", "userPassword": "alice-secret"} {
		entry.Attribute(name, []string{value})
	}
	d.check(d.admin.Add(entry))
	successor := sessionOf(d.login("alice"))
	d.want(d.json(successor, "GET", path, ""), 404, "NoSuchEntity")
	d.want(d.json(successor, "POST", "/v1/service-accounts/"+hers["her service account"].id+"/rotate", ""), 404, "NoSuchEntity")
	d.review()
	d.wantReaders(false, hers)
	d.wantReaders(false, map[string]credentials{"her successor": successor})
	d.want(d.json(successor, "POST", "/v1/service-accounts", `{}`), 409, "EntityAlreadyExists")
	d.mustJSON(d.root, "DELETE", "/v1/users/alice?cascade=true", "")
	d.wantReaders(false, map[string]credentials{"her successor": successor, "the successor's service account": d.newServiceAccount(successor)})
	d.want(d.json(alice, "POST", "/v1/access-requests", someReads), 403, "InvalidClientTokenId")
	d.approved(successor, d.root, someReads)
	d.wantReaders(true, map[string]credentials{"after another approval, her successor": successor})
	d.wantReaders(false, hers)
}
