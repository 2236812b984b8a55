package replay

import (
	"testing"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// The requests of an SSO user are recorded under its role, whose policies do not include the user's approved access requests.
func TestReplayCoversApprovedAccessOfSSOUsers(t *testing.T) {
	t.Parallel()
	const account iam.AccountID = "000000000000"
	const now iam.Time = 1_800_000_000_000
	inline := func(name, effect, bucket string) iam.InlinePolicy {
		return iam.InlinePolicy{Name: name, Document: `{"Version":"2012-10-17","Statement":{"Effect":"` + effect + `","Action":"s3:GetObject","Resource":"arn:aws:s3:::` + bucket + `/*"}}`}
	}
	role := iam.Role{Account: account, Name: "staff", Path: "/", ID: "AROASTAFF", Inline: []iam.InlinePolicy{inline("a", "Allow", "wiki")}}
	user := iam.User{
		Account: account, Name: "alice", Path: "/", ID: role.ID + ":alice", Status: iam.Active, Role: role.ARN(),
		Inline: []iam.InlinePolicy{inline("grant-read@payroll=1", "Allow", "payroll")},
	}
	b := state.NewBuilder()
	b.Add([]iam.Change{{Store: &iam.Store{Account: account}}, {Role: &role}, {User: &user}})
	before := b.View(1)
	access := iam.PrincipalAccess{Principal: iam.AccessPrincipal{Ref: role.Ref(), ID: role.ID, Traits: iam.TraitSession}}
	for _, bucket := range []string{"payroll", "wiki"} {
		access.Rows = append(access.Rows, iam.AccessRow{
			Action: "s3:GetObject", Target: iam.TargetObject, Bucket: bucket, Owner: account, Path: "a", First: now.Day(), Last: now.Day(),
			Samples: []iam.AccessSample{{Day: now.Day(), HasPath: true, Path: "a"}},
		})
	}
	revoked, denying, unrelated := user, role, role
	revoked.Inline = nil
	denying.Inline = []iam.InlinePolicy{role.Inline[0], inline("b", "Deny", "payroll")}
	unrelated.Inline = []iam.InlinePolicy{role.Inline[0], inline("b", "Deny", "photos")}
	for name, c := range map[string]struct {
		change   iam.Change
		findings int
	}{"revoked": {iam.Change{User: &revoked}, 1}, "denied": {iam.Change{Role: &denying}, 1}, "unrelated": {iam.Change{Role: &unrelated}, 0}} {
		changes, b := []iam.Change{c.change}, before.Edit()
		b.Add(changes)
		report := Run(Input{
			Account: account, Before: before, After: b.View(2), Changes: changes, Now: now, From: now.Day(), Summary: []iam.PrincipalAccess{access},
			UsedActions: func(iam.Ref) map[string]iam.Day { return nil }, IsCanceled: func() bool { return false },
		})
		if len(report.Findings) != c.findings || report.Unaffected != 2-c.findings || c.findings > 0 && report.Findings[0].Row.Bucket != "payroll" {
			t.Errorf("%s: got %+v, want %d findings about payroll and the other rows unaffected", name, report, c.findings)
		}
	}
}
