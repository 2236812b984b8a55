package api

import (
	"fmt"
	"testing"

	"github.com/doorward/doorward/api/portable"
	"github.com/doorward/doorward/internal/subprocess"
)

// A large import comes in steps, and the users of each step may be in all teams of the site. So what a step
// spends on a policy is spent again by every other step.
func TestAnImportSpendsLittleOnThePoliciesOfItsUsers(t *testing.T) {
	if subprocess.Delegate(t) {
		return
	}
	const users = 100
	// work counts the allocations of a plan for users who are in so many teams, each team with a policy of its own.
	work := func(teams int, exist bool) float64 {
		w := newWorld(t)
		var site, step portable.Document
		for n := range teams {
			name := fmt.Sprint("team-", n)
			site.Policies = append(site.Policies, portable.Policy{Name: name, Document: portable.Text(allow("s3:GetObject", "arn:aws:s3:::"+name+"/*"))})
			site.Groups = append(site.Groups, portable.Group{Name: name, Policies: []string{name}})
		}
		for n := range users {
			step.Users = append(step.Users, portable.User{Name: fmt.Sprint("user-", n), Groups: []string{fmt.Sprint("team-", n%teams)}})
		}
		if exist {
			site.Users = step.Users
		}
		if plan, a := w.imported(w.root, false, site); !plan.Applied {
			t.Fatal(a.body)
		}
		return testing.AllocsPerRun(1, func() {
			if plan, a := w.imported(w.root, true, step); len(plan.Items) != users || plan.Items[0].Action == portable.Refuse {
				t.Fatal(a.body)
			}
		})
	}
	for _, row := range []struct {
		name  string
		exist bool
		most  float64 // allocations for each policy
	}{
		{"the policies of users who stay the same are not read", true, 10},
		{"the policies of new users are read once", false, 120},
	} {
		if each := (work(users, row.exist) - work(1, row.exist)) / (users - 1); each > row.most {
			t.Errorf("%s: %.0f allocations for each policy, want at most %.0f", row.name, each, row.most)
		}
	}
}
