package effect

import (
	"slices"
	"testing"

	"github.com/doorward/doorward/iam"
)

const (
	account = iam.AccountID("111111111111")
	home    = "arn:aws:iam::111111111111:"
)

func TestReferences(t *testing.T) {
	names := iam.NamesOf([]iam.Named{{Now: home + "user/staff/Ann"}, {Now: "arn:aws:iam::222222222222:role/guest"}, {Now: "AIDAGONE"}})
	principals := []Reference{{iam.TableUsers, account, "ann"}, {iam.TableRoles, "222222222222", "guest"}}
	for name, c := range map[string]struct {
		record iam.Change
		want   []Reference
	}{
		"a user names groups and policies": {
			iam.Change{User: &iam.User{
				Account: account, Groups: []string{"Ops"}, Attached: []iam.ARN{home + "policy/a/Read"}, Boundary: home + "policy/a/Read",
				GroupsUntil: []iam.Until[string]{{Name: "oncall"}}, AttachedUntil: []iam.Until[iam.ARN]{{Name: home + "policy/write"}},
			}},
			[]Reference{
				{iam.TableGroups, account, "ops"}, {iam.TablePolicies, account, "read"}, {iam.TableGroups, account, "oncall"},
				{iam.TablePolicies, account, "write"},
			},
		},
		"an SSO user names a role, and derives its groups": {
			iam.Change{User: &iam.User{Account: account, Groups: []string{"Ops"}, Role: home + "role/sso"}}, []Reference{{iam.TableRoles, account, "sso"}},
		},
		"a mapping names a role": {
			iam.Change{Group: &iam.Group{Account: account, SSO: []iam.SSOMapping{{Role: home + "role/sso"}}}}, []Reference{{iam.TableRoles, account, "sso"}},
		},
		"a role names principals":          {iam.Change{Role: &iam.Role{Account: account, Named: names}}, principals},
		"a bucket names principals":        {iam.Change{Bucket: &iam.Bucket{Account: account, Named: names}}, principals},
		"an instance profile names a role": {iam.Change{InstanceProfile: &iam.InstanceProfile{Account: account, Role: "App"}}, []Reference{{iam.TableRoles, account, "app"}}},
		"a deletion names nothing":         {iam.Change{Delete: &iam.Deletion{Table: iam.TableUsers, Name: "ann"}}, nil},
	} {
		if got := References(c.record); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestDerivedChangesFollowAPrincipal(t *testing.T) {
	trusting := func(principal iam.ARN, seconds uint32) iam.Change {
		return iam.Change{Role: &iam.Role{
			Account: "222222222222", Name: "guests", ID: "AROA1", MaxSession: seconds, Trust: `{"Statement":{"Principal":{"AWS":"` + string(principal) + `"}}}`,
			Named: iam.NamesOf([]iam.Named{{Written: home + "user/ann", Now: principal}}),
		}}
	}
	user := func(path string) iam.Change {
		return iam.Change{User: &iam.User{Account: account, Name: "ann", Path: path, ID: "AIDA1"}}
	}
	none := iam.Change{Delete: &iam.Deletion{Table: iam.TableUsers, Account: account, Name: "ann"}}
	for name, c := range map[string]struct {
		user, role iam.Changed
		derived    bool
	}{
		"a move":            {iam.Changed{Was: user("/"), Is: user("/x/")}, iam.Changed{Was: trusting(home+"user/ann", 1), Is: trusting(home+"user/x/ann", 1)}, true},
		"a deletion":        {iam.Changed{Was: user("/"), Is: none}, iam.Changed{Was: trusting(home+"user/ann", 1), Is: trusting("AIDA1", 1)}, true},
		"a return":          {iam.Changed{Was: none, Is: user("/")}, iam.Changed{Was: trusting("AIDA1", 1), Is: trusting(home+"user/ann", 1)}, true},
		"another principal": {iam.Changed{Was: none, Is: user("/")}, iam.Changed{Was: trusting("AIDA2", 1), Is: trusting(home+"user/ann", 1)}, false},
		"another field too": {iam.Changed{Was: user("/"), Is: none}, iam.Changed{Was: trusting(home+"user/ann", 1), Is: trusting("AIDA1", 2)}, false},
	} {
		derived := Derived([]iam.Changed{c.user, c.role})
		if derived(&c.role) != c.derived || derived(&c.user) {
			t.Errorf("%s: the role's change is derived: %t; the user's: %t", name, derived(&c.role), derived(&c.user))
		}
	}
}
