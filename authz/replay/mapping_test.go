package replay

import (
	"testing"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

func TestRequestsThatAMappedGroupAllowedAreNotOverlooked(t *testing.T) {
	inline := func(effect string) []iam.InlinePolicy {
		return []iam.InlinePolicy{{Name: "p", Document: `{"Version":"2012-10-17","Statement":{"Effect":"` + effect + `","Action":"s3:*","Resource":"*"}}`}}
	}
	role := iam.Role{Account: iam.FirstAccount, Name: "sso", Path: "/", ID: "AROA"}
	group := iam.Group{Account: role.Account, Name: "lab", Inline: inline("Allow"), SSO: []iam.SSOMapping{{Role: role.ARN()}}}
	before := state.Empty().Apply(1, []iam.Change{{Store: &iam.Store{Account: role.Account}}, {Role: &role}, {Group: &group}})
	summary := []iam.PrincipalAccess{{
		Principal: iam.AccessPrincipal{Ref: role.Ref(), ID: role.ID, Traits: iam.TraitSession},
		Rows:      []iam.AccessRow{{Action: "s3:GetObject", Target: iam.TargetObject, Bucket: "lab", Path: "a", Owner: role.Account}},
	}}
	emptied, denying := group, role
	emptied.Inline, denying.Inline = nil, inline("Deny")
	for name, c := range map[string]struct {
		change   iam.Change
		findings int
	}{
		"the group loses its policy": {iam.Change{Group: &emptied}, 1},
		"the role gets a Deny":       {iam.Change{Role: &denying}, 1},
		"another group changes":      {iam.Change{Group: &iam.Group{Account: role.Account, Name: "other"}}, 0},
	} {
		changes := []iam.Change{c.change}
		report := Run(Input{
			Account: role.Account, Before: before, After: before.Apply(2, changes), Changes: changes, Summary: summary,
			UsedActions: func(iam.Ref) map[string]iam.Day { return nil }, IsCanceled: func() bool { return false },
		})
		if len(report.Findings) != c.findings {
			t.Errorf("%s: %+v", name, report)
		}
	}
}
