package authz

import (
	"testing"

	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// TestExpiredPoliciesAllowNothing asks both engines about a user who has two policies until an instant, one of
// them by a group, and whom a third one, which lasts, allows a little.
func TestExpiredPoliciesAllowNothing(t *testing.T) {
	const end = iam.Time(1_800_000_000_000)
	managed := func(name, document string) iam.Change {
		return iam.Change{Policy: &iam.Policy{Account: iam.FirstAccount, Name: name, Path: "/", Versions: []iam.PolicyVersion{{Number: 1, Document: document}}, Default: 1}}
	}
	arn := func(name string) iam.ARN { return (&iam.Policy{Account: iam.FirstAccount, Name: name}).ARN() }
	u := &iam.User{
		Account: iam.FirstAccount, Name: "alice", ID: "AIDA", Status: iam.Active, Attached: []iam.ARN{arn("lasting")},
		AttachedUntil: []iam.Until[iam.ARN]{{Name: arn("reading"), Expires: end}}, GroupsUntil: []iam.Until[string]{{Name: "ops", Expires: end + 60_000}},
	}
	v := state.Empty().Apply(1, []iam.Change{
		managed("lasting", `{"Statement":{"Effect":"Allow","Action":"s3:ListBucket","Resource":"*"}}`),
		managed("reading", `{"Statement":[{"Effect":"Allow","Action":"s3:GetObject","Resource":"*"},{"Effect":"Deny","Action":"s3:ListBucket","Resource":"arn:aws:s3:::secret"}]}`),
		managed("writing", `{"Statement":{"Effect":"Allow","Action":["s3:PutObject","s3:GetObject"],"Resource":"*"}}`),
		// The group has its policy for longer than the group has alice.
		{Group: &iam.Group{Account: iam.FirstAccount, Name: "ops", AttachedUntil: []iam.Until[iam.ARN]{{Name: arn("writing"), Expires: end + 90_000}}}},
		{User: u},
	})
	who, ok := ResolveRef(v, u.Ref())
	if !ok {
		t.Fatal("alice is not there")
	}
	compiled := NewCompiler().Compile(who.Policies)
	for _, row := range []struct {
		at      iam.Time
		allowed string
	}{
		{end - 1, "s3:ListBucket s3:GetObject s3:PutObject "},
		{end, "s3:ListBucket s3:GetObject s3:PutObject "}, // by the group
		{end + 59_999, "s3:ListBucket s3:GetObject s3:PutObject "},
		{end + 60_000, "s3:ListBucket "},
		{end + 1e12, "s3:ListBucket "},
	} {
		var byReference, byEngine, atInstant string
		for _, action := range []string{"s3:ListBucket", "s3:GetObject", "s3:PutObject"} {
			ctx := new(Context)
			ctx.Set(policy.CurrentTime, row.at.ISO())
			r := &Request{Principal: who.Principal, Action: action, Resource: "arn:aws:s3:::photos", Context: ctx}
			if Reference(who.Policies, r).Allowed() {
				byReference += action + " "
			}
			if d := compiled.Decide(r, nil); d.Allowed() {
				byEngine += action + " "
			}
			timeless := &Request{Principal: who.Principal, Action: action, Resource: "arn:aws:s3:::photos", Context: new(Context)}
			if Reference(who.At(row.at).At(row.at).Policies, timeless).Allowed() { // twice is as once
				atInstant += action + " "
			}
			r.Resource = "arn:aws:s3:::secret"
			if action == "s3:ListBucket" && (Reference(who.Policies, r).Allowed() || Reference(who.At(row.at).Policies, r).Allowed()) {
				t.Errorf("at %s: what a policy denies is allowed since it has ended", row.at.ISO())
			}
		}
		if byReference != row.allowed || byEngine != row.allowed || atInstant != row.allowed {
			t.Errorf("at %s: allowed are %q, %q and %q; want %q", row.at.ISO(), byReference, byEngine, atInstant, row.allowed)
		}
	}
}
