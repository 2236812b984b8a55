package inspect

import (
	"testing"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/form"
	"github.com/doorward/doorward/authz"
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
