package policy_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/authz/s3"
)

func TestADenyNeedsAValueThatAPrincipalCanHave(t *testing.T) {
	const iam = "arn:aws:iam::111122223333:"
	for _, row := range []struct {
		operator, key  string
		possible, dead []string
	}{
		{"ArnLike", "aws:PrincipalArn",
			[]string{iam + "root", iam + "user/a:b/ann", iam + "role/*", iam + "*", "arn:*:*:*:*:*", "arn:aws:sts::*:federated-user/José", "arn:aws:iam::${aws:PrincipalAccount}:user/?"},
			[]string{iam + "group/staff", iam + "user/", iam + "ann", "arn:aws:iam:us-east-1:111122223333:user/ann", "arn:aws:iam:::user/ann",
				"arn:aws:iam::ACCOUNT:root", "arn:aws:sts::*:role/ci", "arn:aws:iam::*", "111122223333"}},
		{"StringLike", "aws:PrincipalArn", []string{"*", "*/ci", "arn:aws:iam::*"}, []string{"ann*", "arn:aws:s3:::*"}},
		{"StringEqualsIgnoreCase", "aws:PrincipalArn", []string{"ARN:AWS:IAM::111122223333:USER/ANN"}, []string{iam + "GROUP/STAFF"}},
		{"StringLike", "aws:username", []string{"ann", "José O'Neil", "a*", "${aws:PrincipalTag/name}"}, []string{iam + "user/ann", "staff/ann", "*:user/*", ""}},
		{"StringLike", "aws:userid",
			[]string{"AIDAEXAMPLE", "AROAEXAMPLE:*", "AROA*", "*:ann", "111122223333", "111122223333:ann", "anonymous"},
			[]string{iam + "user/ann", "ann", "AROAEXAMPLE", "AIDAEXAMPLE:*", "AKIAEXAMPLE"}},
		{"ArnNotEquals", "aws:PrincipalArn", []string{iam + "group/staff"}, nil},
		{"StringEquals", "aws:PrincipalAccount", []string{"physics"}, nil},
	} {
		for _, value := range slices.Concat(row.possible, row.dead) {
			got := findIn(t, policy.Identity, fmt.Sprintf(`"Effect":"Deny","Action":"s3:*","Resource":"*","Condition":{%q:{%q:%q}}`, row.operator, row.key, value))
			if len(got) > 0 != slices.Contains(row.dead, value) {
				t.Errorf("%s %s %q: %v", row.operator, row.key, value, got)
			}
		}
	}
}

func TestAnAllowOnTheOtherARNOfABucketGetsAWarning(t *testing.T) {
	for permission, want := range map[string][2]bool{"GetBucket": {false, true}, "SearchAccessLog": {true, false}, "SetApprovers": {true, true}} {
		for i, resource := range []string{"@b", "arn:aws:doorward:::bucket/b"} {
			d := policy.ParseStored([]byte(wrap(`"Effect":"Allow","Action":"doorward:`+permission+`","Resource":"`+resource+`"`)), policy.Identity)
			if got := policy.Lint(d, s3.Carries); len(got) > 0 != want[i] {
				t.Errorf("%s on %s: %v", permission, resource, got)
			}
		}
	}
}
