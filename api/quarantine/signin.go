package quarantine

import (
	"fmt"
	"slices"
	"strings"

	"github.com/doorward/doorward/api/ancestry"
	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/entity"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/iam/state/topic"
)

// person is an LDAP or SSO user whose password was stolen. Each of the person's sign-ins counts as a leaked session.
type person struct {
	users   []*iam.User              // that represent the person; the first may be deleted, or stand for an entry without a user
	ids     []iam.UniqueID           // see [ancestry.SignInID]
	signIns map[iam.AccessKeyID]bool // those that are known, which may have expired
}

func isFederated(u *iam.User) bool { return u != nil && (u.DN != "" || u.Role != "") }

// findPerson returns the LDAP or SSO user with a name, or nil. The name may also be that of the person's provisioned user.
func (q *quarantine) findPerson(name string) *person {
	u, exists := q.View.User(q.Caller.Account, name)
	if exists && u.SCIM != nil {
		if signedIn := ancestry.SSOUsersOf(q.View, u); len(signedIn) > 0 {
			u = signedIn[0]
		}
	}
	if !isFederated(u) {
		u = q.findUnstored(name)
	}
	if !isFederated(u) {
		return nil
	}
	p := &person{signIns: map[iam.AccessKeyID]bool{}}
	p.users = slices.Concat([]*iam.User{u}, ancestry.SSOUsersOf(q.View, u), q.View.UsersKnownAs(u.Account, u.UUID))
	for _, user := range p.users {
		p.ids = append(p.ids, ancestry.SignInID(user.Person, user.Name))
	}
	return p
}

// findUnstored returns an LDAP entry that is signed in without a user of its own, or else the last deleted user with a name, or nil.
func (q *quarantine) findUnstored(name string) *iam.User {
	account := q.Caller.Account
	for s := range q.View.SessionsHeldBy([]string{iam.IdentifierOfLDAPName(name)}) {
		if h := ancestry.HolderOf(s); h.Account == account && s.Entry() != "" && strings.EqualFold(s.Name, name) {
			return &iam.User{Account: account, Name: s.Name, Path: entity.LDAPUserPath, DN: h.DN, UUID: h.UUID}
		}
	}
	if _, isLocal := q.View.User(account, name); isLocal {
		return nil
	}
	for entry := range q.readHistory(account, topic.Item(iam.TableUsers.Noun(), name)) {
		for _, c := range entry.Changed {
			if u := c.Was.User; u != nil && u.Account == account && iam.Fold(u.Name) == iam.Fold(name) {
				return u
			}
		}
	}
	return nil
}

// selectPerson returns the person for whose sign-ins a name stands, or nil. A name that selects a key keeps that meaning, unless the
// call has the option sign_ins. The caller must be allowed to disable the person.
func (q *quarantine) selectPerson(id iam.AccessKeyID) (*person, error) {
	if q.options.ListOnly {
		return nil, nil
	}
	p := q.findPerson(string(id))
	isAllowed := p != nil && q.Need("iam:UpdateUser", entity.TargetOf(entity.OfUser(p.users[0]))) == nil
	switch {
	case isAllowed && !q.options.SignIns && q.selectsKey(id):
		q.namesake = fmt.Sprintf("%s is also an LDAP or SSO user, whose sign-ins are not included. If that password was stolen, run `%s`.", id, q.formatSignInCommand(string(id)))
		return nil, nil
	case isAllowed:
		return p, nil
	case !q.options.SignIns && (p == nil || q.selectsKey(id)):
		return nil, nil
	}
	if err := q.Need("iam:UpdateUser", call.Target{ARN: "*"}); err != nil { // the same error whether or not the user exists
		return nil, err
	}
	if p != nil {
		return nil, q.Need("iam:UpdateUser", entity.TargetOf(entity.OfUser(p.users[0])))
	}
	return nil, iam.Errorf(iam.NoSuchEntity, "There is no LDAP or SSO user %s.%s", id, asSuffix(q.suggestSSOUser(string(id)))).WithReason(iam.ReasonNoSuchUser)
}

func (q *quarantine) selectsKey(id iam.AccessKeyID) bool {
	return q.describe(id).Account == q.Caller.Account || slices.Contains(q.findIssuerAccounts(id), q.Caller.Account)
}

func (q *quarantine) formatSignInCommand(name string) string {
	command := formatCommand("access-key quarantine", name) + " --sign-ins"
	if q.Caller.Inside {
		command += " --account " + string(q.Caller.Account)
	}
	return command
}

// suggestSSOUser returns a sentence about an SSO user whose name begins with the given one, or "". Users choose that part themselves,
// so it selects no one.
func (q *quarantine) suggestSSOUser(name string) string {
	for u := range q.View.Users(q.Caller.Account, name+"-") {
		if !strings.HasPrefix(iam.Fold(u.Name), iam.Fold(name)+"-") {
			break
		}
		if u.Role != "" && q.Need("iam:GetUser", entity.TargetOf(entity.OfUser(u))) == nil {
			return fmt.Sprintf("For the SSO user with the subject %q, run `%s`.", u.Person.Subject, q.formatSignInCommand(u.Name))
		}
	}
	return ""
}

func newSignInLeak(v *state.View, p *person, since iam.Time) *leak {
	u := p.users[0]
	l := &leak{Issuer: iam.Issuer{Account: u.Account}, person: p, since: since, holder: ancestry.HolderOfUser(u), suspects: map[iam.AccessKeyID]bool{}}
	for k := range v.KeysWithin(l.Account, nil) {
		if isUntraced(k, since) && l.isOwnedBy(ancestry.UserOf(v, k.Owner)) {
			l.suspects[k.ID] = true
		}
	}
	return l
}

// isUntraced reports whether a key may come from a sign-in since a time, but does not record whose.
func isUntraced(k *iam.AccessKey, since iam.Time) bool {
	if k.Ancestry == nil || len(k.Ancestry.Issuers) == 0 {
		return k.Created >= since
	}
	first := k.Ancestry.Issuers[0]
	return ancestry.IsSession(first.Key) && first.User == "" && first.At >= since
}

// is reports whether an issuer in the person's account is one of the person's sign-ins.
func (p *person) is(i iam.Issuer) bool { return p.signIns[i.Key] || slices.Contains(p.ids, i.User) }

func (p *person) hasSignIn(id iam.AccessKeyID) bool { return p != nil && p.signIns[id] }

// findSignIns adds the sign-ins that still exist, or that have issued a credential which does.
func (l *leak) findSignIns(v *state.View) {
	p := l.person
	for s := range v.SessionsWithin(l.Account, nil) {
		h := ancestry.HolderOf(s)
		switch issuers := ancestry.Of(s).Issuers; {
		case len(issuers) == 0 && slices.Contains(p.ids, ancestry.SignInIDOf(s)):
			p.signIns[s.Key] = true
		case len(issuers) > 0 && h.User == "" && ancestry.BelongsTo(&h, p.users[0]):
			p.signIns[issuers[0].Key] = true
		}
	}
	for k := range v.KeysWithin(l.Account, nil) {
		if a := k.Ancestry; a != nil && len(a.Issuers) > 0 && l.is(a.Issuers[0]) {
			p.signIns[a.Issuers[0].Key] = true
		}
	}
}

// isSignIn reports whether a session is a sign-in of the leak's person, within the period of the leak.
func (l *leak) isSignIn(s *iam.Session) bool {
	return l.person.hasSignIn(s.Key) && s.Issued >= l.since
}

// listSignInNotes returns what a quarantine of sign-ins cannot guarantee.
func (q *quarantine) listSignInNotes() []string {
	notes := []string{"A quarantine does not prevent new sign-ins. If the stolen password still works, reset it and repeat the quarantine."}
	spared := 0
	for id := range q.leak.person.signIns {
		if s, exists := q.View.Session(id); exists && s.Expires > q.Now && !q.leak.isSignIn(s) {
			spared++
		}
	}
	if spared > 0 {
		notes = append(notes, fmt.Sprintf("Sign-ins from before the given time that still work: %d. If the theft may be older, repeat the quarantine with an earlier time.", spared))
	}
	if q.Need("iam:UpdateUser", call.Target{ARN: "*"}) != nil {
		return notes
	}
	untraced := 0
	for k := range q.View.KeysWithin(q.Caller.Account, nil) {
		if k.Ancestry != nil && k.Owner.Kind == iam.KindUser && k.Status == iam.Active && isUntraced(k, q.leak.since) {
			untraced++
		}
	}
	if untraced > 0 {
		notes = append(notes, fmt.Sprintf("%d access keys come from sign-ins whose user an earlier release did not record. If this user could create access keys, search the audit log.", untraced))
	}
	return notes
}
