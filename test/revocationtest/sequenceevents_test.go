package revocationtest

// The events of a sequence. Each does nothing if it does not apply.

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/doorward/doorward/api/history"
	"github.com/doorward/doorward/api/ldap/slapdtest"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/iam/wire"
	"github.com/doorward/doorward/internal/wait"
)

// tryUndo undoes a call, unless a later change is in the way. Undo names the credentials that it leaves because of a later change.
func (q *sequence) tryUndo(call response) bool {
	r := q.tryV1(q.admin, "POST /v1/undo", fmt.Sprintf(`{"changes":[%q],"enable_secrets":true}`, call.request))
	if r.status == http.StatusConflict || r.status == http.StatusNotFound {
		return false
	}
	q.must(r)
	for _, x := range q.all {
		x.mayFail = x.mayFail || x.id != "" && strings.Contains(r.body, x.id+" is not restored")
	}
	return true
}

// undoOnce returns a reversal that makes its cause permanent if the undo is rejected.
func (q *sequence) undoOnce(cause string, call response) func() bool {
	return func() bool {
		delete(q.reversals, cause)
		return q.tryUndo(call)
	}
}

// numbered makes a cause unique.
func (q *sequence) numbered(cause string) string { return fmt.Sprintf("%04d: %s", q.steps, cause) }

func (q *sequence) allowWaiting(of *access) {
	for _, x := range q.filter(ofPerson(of)) {
		x.mayWait = x.role != ""
	}
}

func (q *sequence) disableUser(of *access) {
	name, cause := q.nameOf(of), of.person+" is disabled"
	if name == "" || q.reversals[cause] != nil {
		return
	}
	q.setStatus(name, "Inactive")
	q.allowWaiting(of)
	q.stop(cause, q.filter(ofPerson(of)), func() bool {
		q.setStatus(name, "Active")
		return true
	})
}

func (q *sequence) revokeSessions(of *access) {
	if name := q.nameOf(of); name != "" {
		q.v1(q.admin, "POST /v1/sessions/revoke", fmt.Sprintf(`{"user":%q}`, name))
		q.stop(name+" is signed out", q.sessionsOf(of), nil)
	}
}

func (q *sequence) sessionsOf(of *access) []*access {
	return q.filter(func(x *access) bool { return x.person == of.person && x.isSession() })
}

// deleteUser is followed by an undo, a restore, or a new user with the name. A sign-in creates a new user too.
func (q *sequence) deleteUser(of *access) {
	name, backup := q.nameOf(of), q.node.View()
	if name == "" || q.reversals[of.person+" is disabled"] != nil {
		return
	}
	call, cause := q.v1(q.admin, "DELETE /v1/users/"+name+"?cascade=true", ""), q.numbered(name+" is deleted")
	owned := q.filter(func(x *access) bool { return ofUser(of)(x) && x.kind != 'P' })
	q.stop(cause, append(q.sessionsOf(of), owned...), func() bool {
		delete(q.reversals, cause)
		switch choice := q.random.IntN(5); {
		case of.kind == 'K' && choice == 0:
			q.restoreAndEnable(name, backup, cause, owned)
		case choice != 1 && q.tryUndo(call):
			return true
		case of.kind == 'K':
			q.createLocal(name)
		}
		return false
	})
}

// restoreAndEnable restores a deleted user, and tries to enable the access keys, which does not lift a quarantine.
func (q *sequence) restoreAndEnable(name string, backup *state.View, cause string, owned []*access) {
	q.restoreDeleted(name, backup)
	q.verify()
	for _, x := range q.all {
		x.mayFail = x.mayFail || x.has("quarantined") // the history has lost a part of the quarantine
	}
	for _, x := range owned {
		_, exists := q.node.View().AccessKey(iam.AccessKeyID(x.id))
		x.isForgotten = !exists
		if x.kind == 'K' && q.enableKey(x) {
			delete(x.causes, cause)
			q.clear(x.disabling)
		}
	}
}

func (n *tenant) tryRestore(name string, backup *state.View) response {
	records, err := history.BackupOf(&wire.Snapshot{View: backup}, n.id, "user/"+name)
	n.check(err)
	body, err := json.Marshal(v1.BackupRecords{ClusterID: backup.Store().ClusterID, Of: "user/" + name, Records: records})
	n.check(err)
	return n.tryV1(n.admin, "POST /v1/cluster/restore", string(body))
}

// restoreDeleted erases a user from the history first, because the store otherwise insists on undo.
func (n *tenant) restoreDeleted(name string, backup *state.View) {
	wait.For(n.t, func() error { // the node writes and erases its history in the background
		n.tryV1(n.admin, "POST /v1/history/forget", fmt.Sprintf(`{"of":"user/%s"}`, name))
		n.check(n.node.History().Forget())
		if r := n.tryRestore(name, backup); r.status != http.StatusOK {
			return errors.New(r.body)
		}
		return nil
	})
}

// restoreUser restores an existing user from the start of the sequence, which reverses nothing. It is rejected for a new user.
func (q *sequence) restoreUser(of *access) {
	if name := q.nameOf(of); name != "" {
		q.t.Logf("%s is restored: %d", name, q.tryRestore(name, q.backup).status)
	}
}

func (q *sequence) enableKey(x *access) bool {
	return q.tryQuery(q.admin, "UpdateAccessKey", "UserName", x.person, "AccessKeyId", x.id, "Status", "Active").status == http.StatusOK
}

// withSessions returns a key and the sessions that it has started.
func (q *sequence) withSessions(key *access) []*access {
	return q.filter(func(x *access) bool {
		for x != nil && x.isSession() {
			x = x.issuer
		}
		return x == key
	})
}

func (q *sequence) disableKey(x *access) {
	if x.mustWork() {
		q.query(q.admin, "UpdateAccessKey", "UserName", x.person, "AccessKeyId", x.id, "Status", "Inactive")
		x.disabling = q.numbered(x.id + " is disabled")
		q.stop(x.disabling, q.withSessions(x), func() bool { return q.enableKey(x) })
	}
}

func (q *sequence) deleteKey(x *access) {
	if !x.has("is deleted") && !x.mayFail {
		call, cause := q.query(q.admin, "DeleteAccessKey", "UserName", x.person, "AccessKeyId", x.id), q.numbered(x.id+" is deleted")
		stopped := []*access{x}
		if x.id == x.person { // a password
			stopped = q.withSessions(x)
		}
		q.stop(cause, stopped, q.undoOnce(cause, call))
	}
}

// quarantineSource quarantines an access key, or the sign-ins of a person. Both may be deleted.
func (q *sequence) quarantineSource(source *access) {
	if source.isForgotten {
		return
	}
	id, isReached := source.id, func(x *access) bool { return x.descendsFrom(source) }
	if source.kind == 'P' {
		id = source.user
		isReached = func(x *access) bool { return x.person == source.person && x.kind != 'P' }
	}
	call, cause := q.v1(q.admin, "POST /v1/access-keys/"+id+"/quarantine", `{"other_users":true}`), q.numbered(id+" is quarantined")
	reached := q.filter(isReached)
	for _, x := range reached {
		x.mayFail = x.mayFail || x.has("quarantined") || x.has("is deleted") || x.issuer != nil && x.issuer.mayFail && !x.issuer.isSession()
	}
	q.stop(cause, reached, q.undoOnce(cause, call))
}

// issueToOther has a working key issue one for the other person. It returns nil if that person has no working key.
func (q *sequence) issueToOther(by *access) *access {
	others := q.filter(func(x *access) bool { return x.kind == 'K' && x.person != by.person && x.mustWork() })
	if !by.mustWork() || len(others) == 0 {
		return nil
	}
	return q.add(&access{credential: q.keyFor(others[0].person, by.credential), kind: 'K', person: others[0].person, issuer: by})
}

// leakWhileDisabled quarantines the issuer of a disabled key, and tries to enable that key.
func (q *sequence) leakWhileDisabled(source *access) {
	if x := q.issueToOther(source); x != nil {
		q.disableKey(x)
		q.quarantineSource(source)
		q.enableKey(x)
	}
}

// leakWhileErased quarantines the issuer of a key that only a backup has, and restores that key.
func (q *sequence) leakWhileErased(source *access) {
	x := q.issueToOther(source)
	if x == nil {
		return
	}
	backup, cause, owned := q.node.View(), q.numbered(x.person+" is deleted"), q.filter(ofUser(x))
	q.deleteCascading(x.person)
	q.stop(cause, owned, nil)
	q.v1(q.admin, "POST /v1/history/forget", fmt.Sprintf(`{"of":"user/%s"}`, x.person))
	q.v1(q.admin, "GET /v1/history", "") // waits until the history has that call
	q.check(q.node.History().Forget())
	q.quarantineSource(source)
	q.restoreAndEnable(x.person, backup, cause, owned)
}

// deleteAtProvider has SCIM delete a person whose SSO user an administrator has deleted, and undoes the administrator's call.
// The provider then provisions the person again.
func (q *sequence) deleteAtProvider(of *access) {
	name := q.nameOf(of)
	if name == "" || !of.mustWork() {
		return
	}
	owned := q.filter(func(x *access) bool { return x.person == of.person && x.kind != 'P' })
	call := q.deleteCascading(name)
	q.pass(time.Millisecond)
	q.scim("DELETE "+q.paths[of.person], "")
	q.tryUndo(call)
	q.stop(q.numbered(of.person+" has left"), owned, nil)
	q.verify()
	q.paths[of.person] = q.provision(of.person, of.person)
	q.signIn(of)
}

// replaceEntry gives a person's name to a new entry, which signs in. An administrator then declares both the same person.
func (q *sequence) replaceEntry(of *access) {
	if q.nameOf(of) == "" || !of.mustWork() {
		return
	}
	cause := of.person + " has a namesake"
	q.directory.remove(userDN(of.person))
	q.directory.addUser(of.person)
	q.stop(cause, q.filter(ofPerson(of)), nil)
	q.check(q.checkDirectory())
	q.login(of.person)
	q.verify()
	q.v1(q.admin, v1.RelinkUsers.Pattern, fmt.Sprintf(`{"user":%q}`, of.person))
	q.clear(cause)
	for _, x := range q.filter(ofPerson(of)) {
		x.mayFail = x.mayFail || x.has("is deleted") // its user was not relinked
	}
}

func (q *sequence) deprovision(of *access) {
	q.deactivate(q.paths[of.person])
	q.allowWaiting(of)
	for _, x := range q.filter(func(x *access) bool { return x.person == of.person && x.kind != 'P' }) {
		x.mayFail = true
		if !x.has("is deleted") {
			x.causes[permanently] = true
		}
	}
	q.stop(of.person+" is deprovisioned", q.filter(ofPerson(of)), func() bool {
		q.scim("PATCH "+q.paths[of.person], `{"Operations":[{"op":"replace","path":"active","value":true}]}`)
		return true
	})
}

func (q *sequence) deleteRole(of *access) {
	cause := "the role " + of.role + " is gone"
	if q.reversals[cause] != nil {
		return
	}
	call := q.v1(q.admin, "DELETE /v1/roles/"+of.role+"?cascade=true", "")
	q.stop(cause, q.filter(func(x *access) bool { return x.role == of.role }), func() bool {
		if q.random.IntN(2) == 0 && q.tryUndo(call) {
			return true
		}
		q.createRole(of.role, q.trustOf(of.role))
		q.stop(untilSignIn, q.filter(func(x *access) bool { return x.role == of.role && x.kind != 'P' }), nil)
		return true
	})
}

func (q *sequence) deleteProvider(*access) {
	const cause = "the provider is gone"
	if q.reversals[cause] != nil {
		return
	}
	arn := q.arn("oidc-provider/" + q.provider.host)
	call := q.query(q.admin, "DeleteOpenIDConnectProvider", "OpenIDConnectProviderArn", arn)
	q.stop(cause, q.filter(func(x *access) bool { return !x.isSignIn() }), func() bool {
		if q.random.IntN(2) == 0 {
			return q.tryUndo(call)
		}
		q.query(q.admin, "CreateOpenIDConnectProvider", "Url", "http://"+q.provider.host, "ClientIDList.member.1", "console")
		q.v1(q.admin, "PUT /v1/identity-providers/"+url.PathEscape(arn)+"/sign-in", `{"client_id":"console","addresses":["`+console+`"]}`)
		return true
	})
}

// trustExcept returns a trust policy for the members of a group, with a Deny for values of a claim.
func (p *provider) trustExcept(n *tenant, group, claim string, values ...string) string {
	if len(values) == 0 {
		return p.trust(n, group, "")
	}
	common := fmt.Sprintf(`"Principal":{"Federated":%q},"Action":"sts:AssumeRoleWithWebIdentity"`, n.arn("oidc-provider/"+p.host))
	return fmt.Sprintf(`{"Version":"2012-10-17","Statement":[{"Effect":"Allow",%s,"Condition":{"ForAnyValue:StringEquals":{"%s:groups":%q}}},
		{"Effect":"Deny",%[1]s,"Condition":{"StringEquals":{"%[2]s:%[4]s":["%s"]}}}]}`, common, p.host, group, claim, strings.Join(values, `","`))
}

func (q *sequence) trustOf(role string) string {
	denied := slices.DeleteFunc(slices.Clone(q.people), func(person string) bool { return q.reversals[role+" denies "+person] == nil })
	return q.provider.trustExcept(q.tenant, role, "sub", denied...)
}

func (q *sequence) distrust(of *access) {
	cause := of.role + " denies " + of.person
	update := func() {
		q.query(q.admin, "UpdateAssumeRolePolicy", "RoleName", of.role, "PolicyDocument", q.trustOf(of.role))
	}
	if of.has("is gone") {
		return
	}
	q.stop(cause, q.filter(func(x *access) bool { return ofUser(of)(x) && !x.isSignIn() }), func() bool {
		if of.has("is gone") {
			return false
		}
		delete(q.reversals, cause)
		update()
		return true
	})
	update()
}

func (q *sequence) expireEntry(of *access) {
	q.directory.replace(userDN(of.person), "shadowExpire", "1")
	q.stop(of.person+" has expired", q.filter(ofPerson(of)), func() bool {
		q.directory.replace(userDN(of.person), "shadowExpire")
		return true
	})
}

func (q *sequence) leaveGroup(of *access) {
	q.directory.replace(groupDN(of.person), "member", slapdtest.LookupDN)
	q.stop(of.person+" has no group", q.filter(ofPerson(of)), func() bool {
		q.directory.replace(groupDN(of.person), "member", userDN(of.person))
		return true
	})
}
