package inspect

import (
	"testing"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/form"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

func FuzzParsePeriod(f *testing.F) {
	f.Add("2026-03-01", "2026-03-31")
	f.Add("2026-03-14T10:00:00.5+02:00", "9999-12-31")
	f.Add("0000-01-01", "")
	f.Fuzz(func(t *testing.T, since, until string) {
		c := &call.Call{}
		c.Now, c.Form = 1_800_000_000_000, form.Values{"since": since, "until": until}
		if p, err := parsePeriod(c); err == nil && (p.since > p.last || p.last > p.until || p.until > c.Now) {
			t.Errorf("%+v", p)
		}
	})
}

// A linked user's name and boundary restrict a user without being among the user's policies.
func TestAUserWithInheritedRestrictionsSharesNoEvaluation(t *testing.T) {
	const account = iam.FirstAccount
	users := []*iam.User{
		{Name: "plain"}, {Name: "linked-to-a-user", DenyUsers: []string{"plain"}}, {Name: "linked-to-a-group", DenyGroups: []string{"leavers"}},
	}
	var changes []iam.Change
	for _, u := range users {
		u.Account, u.Path, u.ID, u.Status = account, "/", iam.UniqueID("AIDA"+u.Name), iam.Active
		changes = append(changes, iam.Change{User: u})
	}
	c := &call.Call{}
	c.View, c.Caller.Account = state.Empty().Apply(1, changes), account
	w := newPastWalk(*c, &audience{Call: c, bucket: "photos", uniform: true, scopes: scopes{}}, period{})
	for _, u := range users {
		who, _ := authz.ResolveRef(c.View, u.Ref())
		_, hasClass := w.findClass(who, who)
		if hasPeers, want := w.findPeers(who) != nil, u.Name == "plain"; hasClass != want || hasPeers != want {
			t.Errorf("%s has a class: %t, peers: %t", u.Name, hasClass, hasPeers)
		}
	}
}

func TestAUserWhoseAccessDependsOnTheTimeHasNoPeers(t *testing.T) {
	const (
		account = iam.FirstAccount
		reads   = `{"Version":"2012-10-17","Statement":{"Effect":"Allow","Action":"s3:GetObject","Resource":"arn:aws:s3:::photos/*"}}`
	)
	until := func(group string, end iam.Time) []iam.Until[string] {
		return []iam.Until[string]{{Name: group, Expires: end}}
	}
	inline := []iam.InlinePolicy{{Name: "reads", Document: reads}}
	for name, row := range map[string]struct {
		user     iam.User
		hasPeers bool
	}{
		"a lasting membership":                {iam.User{Groups: []string{"staff"}}, true},
		"an irrelevant membership ends":       {iam.User{GroupsUntil: until("chess", 5000)}, true},
		"a membership ends within the period": {iam.User{GroupsUntil: until("staff", 5000)}, false},
		"it ends in the first second":         {iam.User{GroupsUntil: until("staff", 1500)}, false},
		"an own policy ends":                  {iam.User{Inline: []iam.InlinePolicy{{Name: "reads", Document: policy.Until(iam.Time(5000).ISO(), reads)}}}, false},
	} {
		u := &row.user
		u.Account, u.Name, u.Path, u.ID, u.Status = account, "ann", "/", "AIDAann", iam.Active
		c := &call.Call{}
		c.View = state.Empty().Apply(1, []iam.Change{{Group: &iam.Group{Account: account, Name: "staff", Path: "/", Inline: inline}}, {User: u}})
		c.Caller.Account = account
		a := &audience{Call: c, bucket: "photos", scopes: scopes{}, groups: map[string]relevance{}, hidden: func(iam.Ref) bool { return false }}
		who, _ := authz.ResolveRef(c.View, u.Ref())
		if got := newPastWalk(*c, a, period{1000, 9000, 9000}).findPeers(who) != nil; got != row.hasPeers {
			t.Errorf("%s: has peers: %t", name, got)
		}
	}
}
