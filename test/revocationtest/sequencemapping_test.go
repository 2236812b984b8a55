package revocationtest

// The events for people with mapped groups. Each person has a value for a group that allows, and one for a group that denies.

import (
	"fmt"
	"net/http"
	"time"
)

const (
	isUnmapped     = " has no mapped group"
	hasMappedDeny  = " has a mapped Deny"
	hasOtherClaims = " has other claims"
)

func (q *sequence) mapped() *mapped { return &mapped{q.tenant, q.provider} }

func (q *sequence) setUpMapped() {
	if q.random.IntN(2) == 0 {
		q.provider = q.startProviderWith("{}")
	}
	q.provider.register(q.tenant, "")
	for _, person := range q.people {
		q.paths[person] = q.provision(person, person)
		q.mapped().createGroup(person, "Allow", q.id)
		q.mapped().createGroup("not-"+person, "Deny", q.id)
		q.changeMapping("map", person)
		q.signIn(q.add(&access{kind: 'P', person: person, role: "sso"}))
	}
	q.mapped().trustClients("sso", `"console","app"`)
	q.query(q.admin, "PutRolePolicy", "RoleName", "sso", "PolicyName", "p", "PolicyDocument", allow("", "sts:*", choose(q, []string{"s3:*", "s3:PutObject"})))
}

func (q *sequence) changeMapping(verb, group string) response {
	return q.must(q.mapped().change(q.admin, verb, group, "sso"))
}

// newToken returns a token with the groups that a person has at the provider.
func (q *sequence) newToken(of *access) string {
	claims := groupsClaim(of.person, "not-"+of.person)
	if q.reversals[of.person+hasOtherClaims] != nil {
		claims = choose(q, []string{groupsClaim("chess"), `"name":"no groups"`})
	}
	q.pass(time.Second)
	if q.provider.info != "" { // the groups come only from UserInfo
		q.provider.info = fmt.Sprintf(`{"sub":%q,%s}`, of.person, claims)
		if r := q.mapped().finishSignIn(q.provider.tokenOf(q.tenant, of.person, `"name":"no groups"`)); r.status == http.StatusOK {
			return r.text("token")
		}
	}
	return q.provider.tokenOf(q.tenant, of.person, claims)
}

// runProgram presents the token of a second client, which does not receive the value that denies. It must lift nothing.
func (q *sequence) runProgram(of *access) {
	if q.nameOf(of) == "" || len(of.causes) > 0 || q.reversals[of.person+hasMappedDeny] == nil {
		return
	}
	q.signIn(of)
	q.pass(time.Second)
	token := q.provider.tokenOf(q.tenant, of.person, groupsClaim(of.person)+`,"aud":"app"`)
	q.mapped().wantError(q.presentToken(of, token), "which has a Deny")
	q.pause(of.person+hasMappedDeny, q.credentialsOf(of), nil)
	q.verify()
	q.signIn(of) // the token has suspended the user
}

func (q *sequence) presentToken(of *access, token string) response {
	return q.mapped().present("sso", token, "RoleSessionName", of.person)
}

// pause is stop for a cause after which a sign-in works again. The sessions of other roles may have been revoked meanwhile.
func (q *sequence) pause(cause string, paused []*access, reverse func() bool) {
	q.stop(cause, nil, reverse)
	for _, x := range paused {
		if x.kind == 'R' {
			x.mayFail = true
		} else {
			x.causes[cause] = true
		}
	}
}

// reverseMapping undoes a call, or makes the opposite one.
func (q *sequence) reverseMapping(call response, verb, group string) func() bool {
	return func() bool {
		if q.random.IntN(2) == 0 {
			return q.tryUndo(call)
		}
		q.changeMapping(verb, group)
		return true
	}
}

func (q *sequence) hasChangedMappings(of *access) bool {
	return q.reversals[of.person+isUnmapped] != nil || q.reversals[of.person+hasMappedDeny] != nil
}

func (q *sequence) unmapGroup(of *access) {
	if !q.hasChangedMappings(of) {
		q.pause(of.person+isUnmapped, q.filter(ofPerson(of)), q.reverseMapping(q.changeMapping("unmap", of.person), "map", of.person))
	}
}

func (q *sequence) mapDeny(of *access) {
	group := "not-" + of.person
	if !q.hasChangedMappings(of) {
		q.pause(of.person+hasMappedDeny, q.credentialsOf(of), q.reverseMapping(q.changeMapping("map", group), "unmap", group))
	}
}

func (q *sequence) credentialsOf(of *access) []*access {
	return q.filter(func(x *access) bool { return x.person == of.person && x.kind != 'P' })
}

// changeClaims removes a person from all groups at the provider. The person presents a new token, and then an earlier one.
func (q *sequence) changeClaims(of *access) {
	if q.nameOf(of) == "" || len(of.causes) > 0 {
		return
	}
	earlier, cause := q.newToken(of), of.person+hasOtherClaims
	q.pause(cause, q.filter(ofPerson(of)), func() bool {
		if q.nameOf(of) == "" || len(of.causes) > 1 {
			return false
		}
		q.clear(cause)
		q.signIn(of)
		return true
	})
	q.signIn(of)
	q.mapped().wantError(q.presentToken(of, earlier), "newer token")
}
