package authz

import (
	"testing"

	"github.com/doorward/doorward/authz/policy"
)

// TestANeedIncludesTheVariablesOfAnOpenCondition requires that one more query can settle it.
func TestANeedIncludesTheVariablesOfAnOpenCondition(t *testing.T) {
	for _, operator := range []string{"StringEquals", "ArnLike"} {
		p := Policies{Identity: one(`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"s3:*","Resource":"*",
"Condition":{"` + operator + `":{"s3:ExistingObjectTag/owner":"arn:aws:iam::111122223333:user/${aws:RequestTag/owner}"}}}]}`)}
		r := &Request{
			Principal: Principal{Type: User, Account: "111122223333", ARN: "arn:aws:iam::111122223333:user/alice"},
			Action:    "s3:PutObjectTagging", Resource: "arn:aws:s3:::photos/a", Context: new(Context),
		}
		r.Context.Leave(ExistingObjectTags | RequestTags)
		if d, err := newEngines(p).decide(r); err != nil || d.Effect != Need || d.Missing != ExistingObjectTags|RequestTags {
			t.Errorf("%s: %v for %v, %v", operator, d.Effect, d.Missing, err)
		}
	}
}

// Such an Allow does not apply if the variable turns out to have no value, whatever the resource is.
func TestAnAllowWaitsForTheVariablesOfItsNotResource(t *testing.T) {
	const tagged, withDefault = `"arn:aws:s3:::teams/${s3:ExistingObjectTag/team}/*"`, `"arn:aws:s3:::teams/${s3:ExistingObjectTag/team, 'none'}/*"`
	for _, row := range []struct {
		name, effect, entries string
		want                  [3]Effect // with the tag open, absent and present
	}{
		{"another bucket", "Allow", tagged, [3]Effect{Need, Deny, Allow}},
		{"another service", "Allow", `"arn:aws:sns:::${s3:ExistingObjectTag/team}"`, [3]Effect{Need, Deny, Allow}},
		{"a default", "Allow", withDefault, [3]Effect{Allow, Allow, Allow}},
		{"another entry matches", "Allow", tagged + `,"arn:aws:s3:::photos/*"`, [3]Effect{Deny, Deny, Deny}},
		{"a Deny", "Deny", tagged, [3]Effect{Deny, Deny, Deny}},
	} {
		statements := `{"Effect":"` + row.effect + `","Action":"s3:*","NotResource":[` + row.entries + `]}`
		if row.effect == "Deny" {
			statements += `,{"Effect":"Allow","Action":"s3:*","Resource":"*"}`
		}
		engines := newEngines(Policies{Identity: one(`{"Version":"2012-10-17","Statement":[` + statements + `]}`)})
		var contexts [3]Context
		contexts[0].Leave(ExistingObjectTags)
		contexts[2].SetTags(policy.S3ExistingObjectTag, []Tag{{"team", "red"}})
		for i, want := range row.want {
			d, err := engines.decide(&Request{
				Principal: Principal{Type: User, Account: "111122223333", ARN: "arn:aws:iam::111122223333:user/alice"},
				Action:    "s3:GetObject", Resource: "arn:aws:s3:::photos/a", Context: &contexts[i],
			})
			if err != nil || d.Effect != want || want == Need && d.Missing != ExistingObjectTags {
				t.Errorf("%s, context %d: %+v, %v; want %v", row.name, i, d, err, want)
			}
		}
	}
}
