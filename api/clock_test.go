package api

import (
	"net/url"
	"testing"
	"time"

	"github.com/doorward/doorward/iam"
)

const fortyDays = 40 * 24 * time.Hour

// advanceStoreTime leaves the store's time in the future, as one command from a node with a wrong clock does.
func (w *world) advanceStoreTime(by time.Duration) {
	w.pass(by)
	w.propose(iam.RecordLastUsed{})
	w.pass(-by)
}

func TestATemporaryGrantExpiresInAStoreWhoseTimeIsAhead(t *testing.T) {
	t.Parallel()
	for action, grant := range map[string][]string{
		"AttachUserPolicy": {"UserName", "bob", "PolicyArn", administratorARN},
		"AddUserToGroup":   {"UserName", "bob", "GroupName", "admins"},
	} {
		w := newWorld(t)
		w.advanceStoreTime(8 * time.Hour)
		bob := w.user("bob", allow("s3:GetObject", "*"))
		w.must(w.root, "CreateGroup", "GroupName", "admins")
		w.must(w.root, "AttachGroupPolicy", "GroupName", "admins", "PolicyArn", administratorARN)
		w.must(w.root, action, append(grant, "Expires", w.now().Add(2*time.Hour).Format(time.RFC3339))...)
		w.must(bob, action, grant...)
		w.pass(3 * time.Hour)
		if w.call(bob, "ListUsers").status != 403 {
			t.Errorf("%s has made the grant permanent", action)
		}
	}
}

func TestAReplacedSecretAgesInAStoreWhoseTimeIsAhead(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.mustJSON(w.root, "POST", "/v1/users", `{"name":"bob","secret_key":"First-Secret-1"}`)
	w.mustJSON(w.root, "PATCH", "/v1/settings", `{"key_max_age":86400}`)
	w.advanceStoreTime(fortyDays)
	bob := w.setPassword("bob", "Second-Secret-2")
	w.must(bob, "GetCallerIdentity")
	w.pass(25 * time.Hour)
	if w.authenticates(bob) {
		t.Error("the secret outlives key_max_age")
	}
}

// The leaked secret is replaced through a node whose clock is behind, so the new secret seems older than the key that it did not issue.
func TestASlowClockDoesNotHideALeakedIssuer(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.user("bob", allow("*", "*"))
	w.must(w.root, "CreateUser", "UserName", "eve")
	leaked := w.setPassword("bob", "Leaked-Secret-1")
	w.pass(time.Hour)
	issued := w.must(leaked, "CreateAccessKey", "UserName", "eve").text("AccessKeyId")
	w.pass(-time.Minute)
	backup := w.withMAC(w.backup("user/eve"))
	w.mustJSON(w.root, "DELETE", "/v1/users/eve?cascade=true", "")
	w.forget()
	w.mustJSON(w.root, "POST", "/v1/access-keys/bob/quarantine", "{}")
	w.setPassword("bob", "Second-Secret-2")
	w.restoreAsIs(w.root, backup)
	w.wantQuarantined(issued)
}

func TestACorrectedClockResumesOnlyUsersWhomItSuspended(t *testing.T) {
	t.Parallel()
	setOtherRole := func(s *signInWorld, status string) {
		role, _ := s.store.View().Role(account, "lead")
		for u := range s.store.View().PeopleOf(role) {
			s.mustJSON(s.root, "PATCH", "/v1/users/"+u.Name, `{"status":"`+status+`"}`)
		}
	}
	for name, row := range map[string]struct {
		then      func(*signInWorld)
		isResumed bool
	}{
		"the sign-in is recent":          {func(*signInWorld) {}, true},
		"the sign-in has become too old": {func(s *signInWorld) { s.pass(31 * 24 * time.Hour) }, false},
		"the suspension is past, and the limit is raised": {func(s *signInWorld) {
			s.pass(fortyDays + time.Hour)
			s.mustJSON(s.root, "PATCH", "/v1/settings", `{"max_sign_in_age":7776000}`)
		}, false},
		"the provider is deleted": {func(s *signInWorld) {
			s.must(s.root, "DeleteOpenIDConnectProvider", "OpenIDConnectProviderArn", s.arn)
		}, false},
		"the user is disabled and enabled in another role": {func(s *signInWorld) {
			setOtherRole(s, "Inactive")
			setOtherRole(s, "Active")
		}, false},
		"the suspension has another cause": {func(s *signInWorld) {
			for u := range s.store.View().Users(account, "") {
				s.propose(iam.KeepPerson{User: u.Suspended(iam.GroupMissing, s.store.View().Level())})
			}
		}, false},
	} {
		t.Run(name, func(t *testing.T) {
			s := newPeopleWorld(t)
			trust, err := url.QueryUnescape(s.must(s.root, "GetRole", "RoleName", "staff").text("AssumeRolePolicyDocument"))
			if err != nil {
				t.Fatal(err)
			}
			s.must(s.root, "CreateRole", "RoleName", "lead", "AssumeRolePolicyDocument", trust)
			s.signInAs(example, "1", "ann", "lead")
			program := s.program(s.signInAs(example, "1", "ann", "staff"))
			s.pass(fortyDays)
			s.review()
			s.pass(-fortyDays)
			if s.authenticates(program) {
				t.Fatal("the wrong clock has not suspended the user")
			}
			row.then(s)
			s.review()
			if got := s.authenticates(program); got != row.isResumed {
				t.Errorf("the service account works: %v", got)
			}
		})
	}
}
