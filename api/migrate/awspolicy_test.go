package migrate

import (
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/policy"
)

func TestDeniesByAbsentKeysAreReported(t *testing.T) {
	for condition, want := range map[string]struct{ rejected, deniesAll bool }{
		`"StringEquals":{"s3:BucketTag/class":"secret"}`:         {rejected: true},
		`"StringEquals":{"aws:ResourceTag/class":"secret"}`:      {rejected: true},
		`"StringNotEquals":{"aws:ResourceTag/class":"public"}`:   {deniesAll: true},
		`"StringNotEquals":{"s3:DataAccessPointAccount":"1"}`:    {deniesAll: true},
		`"StringEquals":{"s3:AccessPointNetworkOrigin":"VPC"}`:   {}, // a direct request is not denied in AWS either
		`"StringEquals":{"s3:ExistingObjectTag/class":"secret"}`: {},
	} {
		text := `{"Version":"2012-10-17","Statement":{"Effect":"Deny","Action":"s3:GetObject","Resource":"*","Condition":{` + condition + `}}}`
		err, keys := deniesHere(policy.ParseStored([]byte(text), policy.Identity)), alwaysDenies(text, policy.Identity)
		if (err != nil) != want.rejected || len(keys) > 0 != want.deniesAll {
			t.Errorf("%s: %v, %q, want %+v", condition, err, keys, want)
		}
	}
}

func TestARestrictionOnAUniqueIDIsUnsupported(t *testing.T) {
	for _, row := range []struct {
		effect, operator, value string
		isRejected              bool
	}{
		{"Deny", "StringEquals", "AIDAEXAMPLE0000000003", true},
		{"Deny", "StringNotLike", "AROAEXAMPLE0000000003:*", true},
		{"Allow", "StringNotEquals", "AIDAEXAMPLE0000000003", true},
		{"Allow", "StringEquals", "AIDAEXAMPLE0000000003", false},
		{"Deny", "StringLike", "AROA*", false},
	} {
		text := documentOf(withCondition(statementOf(row.effect, "s3:GetObject", "*"), `"`+row.operator+`":{"aws:userid":"`+row.value+`"}`))
		if _, _, err := awsPolicy(text); (err != nil) != row.isRejected {
			t.Errorf("%+v: %v", row, err)
		}
	}
}

func TestTheAccountIsReplacedOnlyInConditionsOnAccounts(t *testing.T) {
	numbers := strings.NewReplacer("OLD", "111122223333", "NEW", "000000000000")
	for condition, want := range map[string]string{
		`"aws:PrincipalAccount":"OLD"`:                              `"aws:PrincipalAccount":"NEW"`,
		`"AWS:resourceaccount":["444455556666","a]","OLD"]`:         `"AWS:resourceaccount":["444455556666","a]","NEW"]`,
		`"s3:ResourceAccount":OLD,"s3:prefix":"OLD"`:                `"s3:ResourceAccount":"NEW","s3:prefix":"OLD"`,
		`"aws:PrincipalArn":["*:OLD:user/*","*/cdk-OLD-*"]`:         `"aws:PrincipalArn":["*:NEW:user/*","*/cdk-OLD-*"]`,
		`"aws:userid":["OLD:guest","AROA*:OLD"]`:                    `"aws:userid":["NEW:guest","AROA*:OLD"]`,
		`"aws:PrincipalAccount":"OLD","sts:ExternalId":"OLD"`:       `"aws:PrincipalAccount":"NEW","sts:ExternalId":"OLD"`,
		`"aws:PrincipalTag/a":"OLD","aws:PrincipalAccount":[1,OLD]`: `"aws:PrincipalTag/a":"OLD","aws:PrincipalAccount":[1,"NEW"]`,
	} {
		wrap := func(c string) string {
			return numbers.Replace(documentOf(withCondition(statementOf("Deny", "s3:*", "@OLD/OLD"), `"StringEquals":{`+c+`}`)))
		}
		from := &fromAWS{account: "000000000000"}
		if got := from.moved("policy", "p", "arn:aws:iam::111122223333:policy/p", policy.Identity, document(wrap(condition))); got != wrap(want) {
			t.Errorf("%s: %s", condition, got)
		}
	}
}
