package fsm

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/iam"
)

// prepare runs commands in the syntax of the transcripts, which must succeed.
func (s *session) prepare(lines ...string) {
	s.t.Helper()
	for _, line := range lines {
		if err := s.run(s.parse(line)).Results[0].Err; err != nil {
			s.t.Fatalf("%s: %v", line, err)
		}
	}
}

func TestAUserOrCredentialThatBreaksARuleIsRejected(t *testing.T) {
	t.Parallel()
	const (
		ofRoot    = "CreateSession Session.Key=ASIA1 Session.Parent=root: Session.Issued=1 Session.Expires=2 "
		ofProgram = "CreateSession Session.Parent=service-account:AKIAPROGRAM Session.ParentID=AIDAann Session.Issued=1 Session.Expires=2 "
		signIn    = "KeepPerson User.Role=role/sso User.Person.Provider=idp User.Person.Subject=1 User.Claims=groups=r "
	)
	s := newSession(t)
	s.prepare(
		"PutSettings Settings.GroupsPerUser=1",
		"CreateGroup Group.Name=red",
		"CreateGroup Group.Name=blue",
		"CreateUser User.Name=ann",
		"CreateServiceAccount ServiceAccount.Parent=ann Key.ID=AKIALINK ServiceAccount.Policy={one} ServiceAccount.Label="+iam.LinkLabel,
		"CreateServiceAccount ServiceAccount.Parent=ann Key.ID=AKIAPROGRAM",
		ofProgram+"Session.Key=ASIAPROGRAM",
		"UpdateServiceAccount ServiceAccount=service-account:AKIAPROGRAM Status=Inactive",
		"CreateAccount Account.ID=111111111111 Account.Name=physics RootKey.ID=AKIAPHYSICS Account.Quotas.Users=1 "+
			"Account.POSIX.UIDs.Min=1000 Account.POSIX.UIDs.Max=1999 Account.POSIX.GIDs.Min=1000 Account.POSIX.GIDs.Max=1999",
		"CreateUser User.Account=111111111111 User.Name=bob",
		"KeepPerson User.Name=zoe User.DN=uid=zoe",
		"CreateRole Role.Name=sso",
		"MapGroups Add=red/sso/groups/r",
		signIn+"User.Name=sam",
	)
	for i := range maxRelinks {
		s.prepare(fmt.Sprint("UpdateUser User=user:zoe Link=", i))
	}
	list := func(item string, n int) string { return strings.Repeat(item+",", n-1) + item }
	wantRejected := func(c iam.Command, message string) {
		t.Helper()
		applied := s.run(c)
		if err := applied.Results[0].Err; err == nil || !strings.Contains(err.Message, message) || len(applied.Changes) > 0 {
			t.Errorf("%T: got %v and %d changes, want %q", c, err, len(applied.Changes), message)
		}
	}
	for _, row := range []struct{ command, want string }{
		{"UpdateServiceAccount ServiceAccount=service-account:AKIALINK SetPolicy=true", "belongs to a link"},
		{"UpdateServiceAccount ServiceAccount=service-account:AKIALINK Label=other", "belongs to a link"},
		{"UpdateServiceAccount ServiceAccount=service-account:AKIAPROGRAM Label=x*9999", "The name has"},
		{"UpdateServiceAccount ServiceAccount=service-account:AKIAPROGRAM Secret=x*9999", "encrypted secret"},
		{"CreateServiceAccount ServiceAccount.Parent=ann Key.ID=x*9999", "access key id"},
		{ofProgram + "Session.Key=ASIA1 Session.Issuer=ASIAPROGRAM", "was revoked"},
		{ofRoot + "Session.Key=x*9999", "access key id"},
		{ofRoot + "Session.Secret=x*9999", "encrypted secret"},
		{ofRoot + "Session.SourceIdentity=x*1025", "source identity"},
		{ofRoot + "Session.Subject=x*1025", "subject"},
		{ofRoot + "Session.TransitiveTags=" + list("a", maxTags+1), "TransitiveTagKeys"},
		{ofRoot + "Session.PolicyARNs=" + list("policy/readonly", maxSessionPolicies+1), "11 managed policies"},
		{ofRoot + "Session.Policies=" + list("x*2048", maxDocuments/2048+1), "bytes of inline policies"},
		{"CreateUser User.Name=eve User.Groups=red,blue", "GroupsPerUser"},
		{"CreateUser User.Name=eve User.Role=role/sso", "not attachable"},
		{"CreateUser User.Name=eve User.SCIM.ExternalID=x*9999", "externalId"},
		{"CreateUser User.Account=111111111111 User.Name=eve User.POSIX=0:0", "cannot have uid 0"},
		{"UpdateUser User=111111111111/user:bob SetPOSIX=true POSIX=0:0", "cannot have uid 0"},
		{"UpdateUser User=user:ann NewName=x*65", "65 characters"},
		{"UpdateUser User=user:ann Link=entry", "not an LDAP user"},
		{"UpdateUser User=user:zoe Link=entry", "relinked 100 times"},
		{"KeepPerson User.Account=111111111111 User.Name=eve User.DN=uid=eve", "UsersPerAccount"},
		{"KeepPerson User.Name=eve", "already exists"},
		{signIn + "User.Name=sam-2", changedMeanwhile},
	} {
		wantRejected(s.parse(row.command), row.want)
	}
	wantRejected(iam.UpdateUser{User: parseRef("user:ann"), Status: 3}, "Status 3")
	wantRejected(iam.UpdateAccessKey{Owner: parseRef("root:"), Key: "AKIAROOT", Status: 3}, "Status 3")
	eve := s.parse("CreateUser User.Name=eve").(iam.CreateUser)
	eve.User.Inline = []iam.InlinePolicy{{Name: "p", Document: strings.Repeat("x", defaultPolicySize+1)}}
	wantRejected(eve, "PolicySize")
}

func TestADeletedUserLeavesTombstonesOnlyForItsOwnRoleSessions(t *testing.T) {
	t.Parallel()
	const held = "CreateSession Session.Parent=role:reader Session.ParentID=AROAreader Session.Issued=1 Session.Expires=2 " +
		"Session.Holder.Account=000000000000 Session.Holder.DN=uid=zoe "
	s := newSession(t)
	s.prepare(
		"CreateRole Role.Name=reader",
		"KeepPerson User.Name=zoe User.DN=uid=zoe User.UUID=1",
		held+"Session.Key=ASIAOWN Session.Holder.UUID=1",
		held+"Session.Key=ASIANAMESAKE Session.Holder.UUID=2",
		"DeleteUser User=user:zoe",
	)
	tombstones := slices.Collect(s.machine.View().DeletedUsers(iam.FirstAccount))
	for key, want := range map[iam.AccessKeyID]bool{"ASIAOWN": true, "ASIANAMESAKE": false} {
		session, _ := s.machine.View().Session(key)
		got := slices.ContainsFunc(tombstones, func(d *iam.DeletedUser) bool { return d.Digest == iam.DigestOf(session.Holder.Tombstone()) })
		if got != want {
			t.Errorf("the holder of %s has a tombstone: %t", key, got)
		}
	}
}

func TestALateReportOfUseDoesNotRecreateADeletedKey(t *testing.T) {
	t.Parallel()
	applied := newSession(t).run(iam.RecordLastUsed{Uses: []iam.Use{{Key: "AKIADELETED", Time: day}}})
	if err := applied.Results[0].Err; err != nil || len(applied.Changes) > 0 {
		t.Errorf("got %v and %d changes", err, len(applied.Changes))
	}
}

func TestTheSessionsOfAUserDoNotLiftTheLimitOfACommand(t *testing.T) {
	t.Parallel()
	s := newSessionAt(t, iam.ManyLevel-1) // where a rename has the same limit as a deletion
	s.prepare("CreateUser User.Name=ann")
	ann := parseRef("user:ann")
	sessions := make([]iam.Change, maxChanges+1)
	for i := range sessions {
		sessions[i].Session = &iam.Session{Key: iam.AccessKeyID(fmt.Sprint("ASIA", i)), Parent: ann, ParentID: "AIDAann"}
	}
	s.index++
	s.machine.view.Store(s.machine.View().Apply(s.index, sessions))
	if err := s.run(iam.UpdateUser{User: ann, NewName: "anna"}).Results[0].Err; err == nil || err.Code != iam.LimitExceeded {
		t.Errorf("the rename returns %v, want LimitExceeded", err)
	}
	if got := len(s.run(iam.DeleteUser{User: ann}).Changes); got != maxChanges {
		t.Errorf("the deletion makes %d changes, want %d", got, maxChanges)
	}
}

func TestASessionOfADisabledUsersServiceAccountBeginsNoSession(t *testing.T) {
	t.Parallel()
	const chained = "CreateSession Session.Parent=role:job Session.ParentID=AROAjob Session.Issued=1 Session.Expires=2 Session.Issuer=ASIAPROGRAM "
	s := newSession(t)
	s.prepare(
		"CreateUser User.Name=ann",
		"CreateRole Role.Name=job",
		"CreateServiceAccount ServiceAccount.Parent=ann Key.ID=AKIAPROGRAM",
		"CreateSession Session.Key=ASIAPROGRAM Session.Parent=service-account:AKIAPROGRAM Session.ParentID=AIDAann Session.Issued=1 Session.Expires=2",
		chained+"Session.Key=ASIABEFORE",
		"UpdateUser User=user:ann Status=Inactive",
	)
	applied := s.run(s.parse(chained + "Session.Key=ASIAAFTER"))
	if err := applied.Results[0].Err; err == nil || err.Code != iam.InvalidClientTokenID || len(applied.Changes) > 0 {
		t.Errorf("got %v and %d changes", err, len(applied.Changes))
	}
}
