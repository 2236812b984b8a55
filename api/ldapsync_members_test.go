package api

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/ldap"
	"github.com/doorward/doorward/api/nodeapi"
	"github.com/doorward/doorward/iam"
)

const auditorARN = "arn:aws:iam::aws:policy/auditor"

// ldapSite is a store whose directory has six contractors, c0 to c5, and six employees, e0 to e5. Each group has the policy auditor.
type ldapSite struct {
	*world
	people
	failure            error // of all lookups of users
	sessions, programs map[string]credentials
	attached           string // the change that has given the contractors their policy
}

func (s *ldapSite) Find(ctx context.Context, name string) (ldap.Person, error) {
	if deadline, _ := ctx.Deadline(); s.failure != nil && time.Until(deadline) > 20*time.Second {
		s.t.Errorf("a lookup can last until %v", deadline)
	}
	if s.failure != nil {
		return ldap.Person{}, s.failure
	}
	return s.people.Find(ctx, name)
}

func newLDAPSite(t *testing.T) *ldapSite {
	s := &ldapSite{people: people{}, sessions: map[string]credentials{}, programs: map[string]credentials{}}
	s.world = newWorldAs(t, call.Config{Directories: inFirst(s)})
	for _, group := range []string{"contractors", "employees"} {
		s.want(s.changeEntry("attach", "cn="+group, auditorARN), 200, "")
		s.attached = cmp.Or(s.attached, s.newest())
		for i := range 6 {
			name := fmt.Sprint(group[:1], i)
			s.people[name] = ldap.Person{DN: "uid=" + name, Name: name, Groups: []string{"cn=" + group}}
			s.sessions[name] = s.signIn(name)
			made := s.mustJSON(s.sessions[name], "POST", "/v1/service-accounts", `{}`)
			s.programs[name] = credentials{id: made["access_key_id"].(string), secret: made["secret_access_key"].(string)}
		}
	}
	return s
}

func (w *world) changeEntry(verb, dn, policy string) answer {
	return w.json(w.root, "POST", "/v1/identity-providers/ldap/"+verb, fmt.Sprintf(`{"dn":%q,"policy":%q}`, dn, policy))
}

// wantAccess checks the sessions and service accounts of both groups.
func (s *ldapSite) wantAccess(contractors, employees bool) {
	s.t.Helper()
	for name := range s.sessions {
		want := name[0] == 'c' && contractors || name[0] == 'e' && employees
		session, program := s.call(s.sessions[name], "ListUsers").status, s.call(s.programs[name], "ListUsers").status
		if session == 200 != want || program == 200 != want {
			s.t.Errorf("the session of %s gets %d, and the service account %d", name, session, program)
		}
	}
}

func (s *ldapSite) createDeny() string {
	return s.must(s.root, "CreatePolicy", "PolicyName", "closed", "PolicyDocument", deny("iam:ListUsers", "*")).text("Arn")
}

func TestADenyOnAnLDAPGroupAppliesWhenItIsConfirmed(t *testing.T) {
	t.Parallel()
	s := newLDAPSite(t)
	s.want(s.changeEntry("attach", "cn=contractors", administratorARN), 200, "")
	s.wantAccess(true, true)
	s.want(s.call(s.programs["c0"], "CreateUser", "UserName", "eve"), 403, "AccessDenied")
	a := s.changeEntry("attach", "cn=contractors", s.createDeny())
	if a.status != 200 || a.header.Get("X-Doorward-Warnings") != "" || a.header.Get("X-Doorward-Index") != fmt.Sprint(s.store.View().Index()) {
		t.Errorf("got %d %v at index %d", a.status, a.header, s.store.View().Index())
	}
	s.wantAccess(false, true)
}

func TestADetachHoldsBackOnlyUsersWhomTheDirectoryDoesNotShow(t *testing.T) {
	t.Parallel()
	s := newLDAPSite(t)
	for i := range 6 {
		delete(s.people, fmt.Sprint("e", i))
	}
	s.want(s.changeEntry("detach", "cn=contractors", auditorARN), 200, "")
	s.wantAccess(false, true)
	if u, _ := s.store.View().User(account, "c0"); u.SuspendedFor() != iam.PolicyDetached {
		t.Errorf("a member is suspended for %q", u.SuspendedFor())
	}
}

func TestADetachRevokesTheSessionsOfFormerMembers(t *testing.T) {
	t.Parallel()
	s := newLDAPSite(t)
	s.people["c0"] = ldap.Person{DN: "uid=c0", Name: "c0"}
	s.want(s.changeEntry("detach", "cn=contractors", auditorARN), 200, "")
	if former, other := s.call(s.sessions["c0"], "ListUsers").status, s.call(s.sessions["e0"], "ListUsers").status; former == 200 || other != 200 {
		t.Errorf("the session of a former member gets %d, and that of an employee %d", former, other)
	}
}

func TestAMappingIsChangedIfTheDirectoryFails(t *testing.T) {
	t.Parallel()
	s := newLDAPSite(t)
	closed := s.createDeny()
	s.failure = ldap.ErrUnreachable
	if a := s.changeEntry("attach", "cn=contractors", closed); a.status != 200 || !strings.Contains(a.header.Get("X-Doorward-Warnings"), "doorward ldap check") {
		t.Errorf("got %d %v", a.status, a.header)
	}
	s.wantAccess(true, true)
	s.want(s.call(s.signIn("c0"), "ListUsers"), 403, "AccessDenied")
	s.failure = nil
	s.want(s.changeEntry("attach", "cn=contractors", closed), 200, "")
	s.wantAccess(false, true)
}

// canonical is a directory that writes the attribute commonName as cn.
type canonical struct{ people }

func (canonical) Locate(_ context.Context, dn, _ string) (ldap.Entry, error) {
	return ldap.Entry{DN: strings.Replace(dn, "commonName=", "cn=", 1)}, nil
}

func TestDetachFindsEverySpellingOfADN(t *testing.T) {
	t.Parallel()
	w := newWorldAs(t, call.Config{Directories: inFirst(canonical{})})
	for _, typed := range []string{"cn=équipe я,dc=org", "CN=ÉQUIPE Я, dc=org", "commonName=Équipe Я,dc=org"} {
		w.want(w.changeEntry("attach", "cn=Équipe Я,dc=org", auditorARN), 200, "")
		w.want(w.changeEntry("detach", "cn=Equipe Я,dc=org", auditorARN), 404, "NoSuchEntity")
		w.want(w.changeEntry("detach", typed, auditorARN), 200, "")
	}
}

func TestAChangeWarnsOfUsersWhomTheDirectoryDoesNotShow(t *testing.T) {
	t.Parallel()
	s := newLDAPSite(t)
	delete(s.people, "c0")
	for _, a := range []answer{s.changeEntry("attach", "cn=contractors", s.createDeny()), s.changeEntry("detach", "cn=contractors", auditorARN)} {
		if a.status != 200 || !strings.Contains(a.header.Get("X-Doorward-Warnings"), "doorward ldap check") {
			t.Errorf("got %d %v", a.status, a.header)
		}
	}
}

func TestEveryWayToChangeAMappingUpdatesTheMembers(t *testing.T) {
	t.Parallel()
	for name, restrict := range map[string]func(*ldapSite){
		"the undo of an attachment": func(s *ldapSite) {
			s.mustUndo(s.root, s.attached)
		},
		"the undo of the detachment of a Deny": func(s *ldapSite) {
			closed := s.createDeny()
			s.want(s.changeEntry("attach", "cn=contractors", closed), 200, "")
			s.want(s.changeEntry("detach", "cn=contractors", closed), 200, "")
			detached := s.newest()
			s.sessions["c0"] = s.signIn("c0")
			s.want(s.call(s.sessions["c0"], "ListUsers"), 200, "")
			s.mustUndo(s.root, detached)
		},
		"DetachGroupPolicy": func(s *ldapSite) {
			s.must(s.root, "DetachGroupPolicy", "GroupName", "cn=contractors", "PolicyArn", auditorARN)
		},
		"AttachGroupPolicy": func(s *ldapSite) {
			s.must(s.root, "AttachGroupPolicy", "GroupName", "cn=contractors", "PolicyArn", s.createDeny())
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newLDAPSite(t)
			restrict(s)
			s.wantAccess(false, true)
		})
	}
}

func TestANodeWithoutTheDirectoryWarnsThatMembersKeepTheirAccess(t *testing.T) {
	t.Parallel()
	for name, restrict := range map[string]func(w *world, attached string) answer{
		"an undo": func(w *world, attached string) answer { return w.undo(w.root, attached) },
		"DetachGroupPolicy": func(w *world, _ string) answer {
			return w.call(w.root, "DetachGroupPolicy", "GroupName", "cn=team", "PolicyArn", auditorARN)
		},
	} {
		directories := inFirst(people{})()
		w := newWorldAs(t, call.Config{Directories: func() map[iam.AccountID]nodeapi.Directory { return directories }})
		w.want(w.changeEntry("attach", "cn=team", auditorARN), 200, "")
		clear(directories)
		if a := restrict(w, w.newest()); a.status != 200 || !strings.Contains(a.header.Get("X-Doorward-Warnings"), "doorward ldap check") {
			t.Errorf("%s gets %d %v", name, a.status, a.header)
		}
	}
}
