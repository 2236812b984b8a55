package policy_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/authz/s3"
)

// findIn returns the ineffective restrictions of a statement, in which @ is the prefix of a bucket's ARN.
func findIn(t *testing.T, kind policy.Kind, statement string, stored ...string) []policy.Warning {
	t.Helper()
	d, err := policy.Parse([]byte(wrap(statement)), kind)
	if err != nil {
		t.Fatalf("%s: %v", statement, err)
	}
	return policy.FindIneffective(d, s3.Carries, stored...)
}

func wrap(statement string) string {
	return `{"Version":"2012-10-17","Statement":[{` + strings.ReplaceAll(statement, "@", "arn:aws:s3:::") + `}]}`
}

func TestUsualGuardrailsAreAccepted(t *testing.T) {
	const all, uploads = `"Action":"s3:*","Resource":["@b","@b/*"],`, `"Action":"s3:PutObject","Resource":"@b/*",`
	for name, elements := range map[string]string{
		"TLS":              all + `"Condition":{"Bool":{"aws:SecureTransport":"false"}}`,
		"its version":      all + `"Condition":{"NumericLessThan":{"s3:TlsVersion":"1.2"}}`,
		"encryption":       uploads + `"Condition":{"StringNotEquals":{"s3:x-amz-server-side-encryption":"aws:kms"}}`,
		"no encryption":    uploads + `"Condition":{"Null":{"s3:x-amz-server-side-encryption":"true"}}`,
		"no SSE-C":         uploads + `"Condition":{"Null":{"s3:x-amz-server-side-encryption-customer-algorithm":"false"}}`,
		"a VPC":            all + `"Condition":{"StringNotEquals":{"aws:SourceVpce":"vpce-1"}}`,
		"a perimeter":      all + `"Condition":{"StringNotEqualsIfExists":{"aws:SourceVpc":"vpc-1"},"NotIpAddressIfExists":{"aws:SourceIp":"10.0.0.0/8"},"BoolIfExists":{"aws:ViaAWSService":"false"}}`,
		"signature age":    all + `"Condition":{"NumericGreaterThan":{"s3:signatureAge":"600000"}}`,
		"presigned URLs":   all + `"Condition":{"StringEquals":{"s3:authType":"REST-QUERY-STRING"}}`,
		"other accounts":   all + `"Condition":{"StringNotEquals":{"aws:PrincipalAccount":"111122223333"}}`,
		"their buckets":    `"Action":"s3:*","Resource":"*","Condition":{"StringNotEquals":{"aws:ResourceAccount":"${aws:PrincipalAccount}"}}`,
		"an organization":  all + `"Condition":{"StringNotEquals":{"aws:PrincipalOrgID":"o-1"}}`,
		"confused deputy":  all + `"Condition":{"StringNotEqualsIfExists":{"aws:SourceOrgID":"o-1"},"Null":{"aws:SourceAccount":"false"},"Bool":{"aws:PrincipalIsAWSService":"true"}}`,
		"public ACLs":      `"Action":["s3:PutObject","s3:PutObjectAcl","s3:PutBucketAcl"],"Resource":["@b","@b/*"],"Condition":{"StringEquals":{"s3:x-amz-acl":"public-read"}}`,
		"MFA":              `"NotAction":"iam:*","Resource":"*","Condition":{"BoolIfExists":{"aws:MultiFactorAuthPresent":"false"}}`,
		"regions":          `"NotAction":["iam:*","route53:*"],"Resource":"*","Condition":{"StringNotEquals":{"aws:RequestedRegion":"eu-west-1"}}`,
		"a literal star":   uploads + `"Condition":{"StringEquals":{"s3:if-none-match":"*"}}`,
		"an escaped star":  `"Action":"s3:ListBucket","Resource":"@b","Condition":{"StringEquals":{"s3:prefix":"a${*}"}}`,
		"MinIO's actions":  `"Action":["s3:DeleteBucket","s3:ForceDeleteBucket","s3:ListenBucketNotification"],"Resource":"@b"`,
		"a bucket's tags":  `"Action":"s3:ListBucketMultipartUploads","Resource":"@b","Condition":{"StringEquals":{"aws:ResourceTag/class":"secret"}}`,
		"another service":  `"Action":"ec2:RunInstances","Resource":"*","Condition":{"StringEquals":{"aws:SourceVpc":"vpc-1","aws:RequestTag/a":"b*\u00a0"}}`,
		"its resource":     `"Action":["s3:GetObject","ec2:*"],"Resource":["@b/*","arn:aws:ec2:${ec2:Region}:*:instance/*"]`,
		"an odd file name": `"Action":"s3:GetObject","Resource":["@b/a\u200e.txt","@b/\u041e\u0442/*","@b/x ","@b/<a>:b","@b*:00"]`,
	} {
		if got := findIn(t, policy.Identity, `"Effect":"Deny",`+elements); got != nil {
			t.Errorf("%s: %v", name, got)
		}
	}
	for _, b := range append(policy.Builtins, policy.Managed...) {
		if got := policy.FindIneffective(policy.ParseStored([]byte(b.Document), policy.Identity), s3.Carries); got != nil {
			t.Errorf("%s: %v", b.Name, got)
		}
	}
}

func TestADeadEntryNeedsItsCorrection(t *testing.T) {
	const inActions, inResources = `"Action":[%s],"Resource":"@b/*"`, `"Action":"s3:GetObject","Resource":["@c/*",%s]`
	const inValues = `"Action":"s3:GetObject","Resource":"*","Condition":{"StringEquals":{"aws:PrincipalTag/team":[%s]}}`
	for _, row := range []struct{ elements, dead, other, correction string }{
		{inActions, `"s3:DeleteObjects"`, `"s3:PutObject"`, `"s3:DeleteObject"`},
		{inActions, `"s3:HeadObject"`, `"s3:PutObject"`, `"s3:Get*"`},
		{inActions, `"s3:GetObjetc"`, `"s3:PutObject"`, `"s3:getobject"`},
		{inResources, `"@b/"`, `"@b/x/*"`, `"@b/*"`},
		{inResources, `"@b/${Folder}/*"`, `"@b/x/*"`, `"@b/*"`},
		{inResources, `"@<bucket>/*"`, `"@b/*"`, `"*"`},
		{inResources, `"@s3://b/*"`, `"@b/*"`, `"*"`},
		{inResources, `"@b/x/* "`, `"@b/y/*"`, `"@b/x/*"`},
		{inResources, `"@b/x/*\u200b"`, `"@b/y/*"`, `"@b/x/*"`},
		{inResources, `"@my\u2013b/*"`, `"@b/*"`, `"@my-b/*"`},
		{inResources, `"@ph\u043etos/*"`, `"@b/*"`, `"*"`},
		{inActions + `,"Condition":{"StringEquals":{"s3:VersionId":"1"}}`, `"s3:GetObject"`, `"s3:PutObject"`, `"s3:GetObjectVersion"`},
		{inValues, `"Night\u00a0Shift"`, `"Days"`, `"Night Shift"`},
		{inValues, `"Nights\u200b\u00a0"`, `"Days"`, `"Nights"`},
	} {
		for beside, isRejected := range map[string]bool{row.other: true, row.correction: false} {
			elements := fmt.Sprintf(row.elements, row.dead+","+beside)
			if got := findIn(t, policy.Identity, `"Effect":"Deny",`+elements); len(got) > 0 != isRejected {
				t.Errorf("%s: %v", elements, got)
			}
		}
	}
}

func TestConditionsThatCannotMatchAreFound(t *testing.T) {
	for _, row := range []struct {
		condition       string
		inDeny, inAllow bool
	}{
		{`"StringEquals":{"s3:prefix":"secret/*"}`, true, false},
		{`"StringNotEquals":{"s3:prefix":"public/*"}`, false, false},
		{`"StringLike":{"s3:prefix":"${Folder}/*"}`, true, false},
		{`"StringEquals":{"aws:SourceIp":"10.0.0.0/8"}`, true, false},
		{`"StringEquals":{"aws:SourceIp":"10.0.0.1"}`, false, false},
		{`"StringNotEquals":{"aws:SourceIp":"10.0.0.0/8"}`, false, false},
		{`"StringEquals":{"aws:SourceVpc":"vpc-1"}`, true, false},
		{`"StringEquals":{"aws:PrincipalTag/team\u00a0":"a"}`, true, true},
		{`"StringEquals":{"aws:PrincipalTag/team":"a\u2009b"}`, true, false},
		{`"StringNotEquals":{"aws:PrincipalTag/team":"a\ufeff"}`, true, true},
		{`"StringEquals":{"aws:PrincipalTag/team":"Équipe de nuit"}`, false, false},
		{`"StringEquals":{"s3:prefix":"Annual\u00a0report/"}`, false, false},
		{`"StringNotEquals":{"s3:delimiter":"\u00a0"}`, false, false},
		{`"StringNotEquals":{"s3:x-amz-copy-source":"b/a\u00a0b"}`, false, false},
	} {
		for effect, want := range map[string]bool{"Deny": row.inDeny, "Allow": row.inAllow} {
			got := findIn(t, policy.Resource, `"Effect":"`+effect+`","Principal":"*","Action":"s3:*","Resource":"*","Condition":{`+row.condition+`}`)
			if len(got) > 0 != want {
				t.Errorf("%s with %s: %v", effect, row.condition, got)
			}
		}
	}
}

func TestTrustInEveryRepositoryIsFound(t *testing.T) {
	const github, assume = "token.actions.githubusercontent.com", "sts:AssumeRoleWithWebIdentity"
	for _, row := range []struct {
		effect, issuer, action, claim, value string
		want                                 bool
	}{
		{"Allow", github, assume, "aud", "sts.amazonaws.com", true},
		{"Allow", github + "/", "sts:*", "aud", "sts.amazonaws.com", true},
		{"Allow", github, assume, "sub", "repo:*", true},
		{"Allow", github, assume, "sub", "repo:acme/*", false},
		{"Allow", github, "sts:TagSession", "aud", "sts.amazonaws.com", false},
		{"Deny", github, assume, "aud", "sts.amazonaws.com", false},
		{"Allow", "gitlab.com", assume, "ref", "main", true},
		{"Allow", "gitlab.com", assume, "groups_direct", "acme/staff", false},
		{"Allow", "login.example.com", assume, "aud", "console", false},
	} {
		got := findIn(t, policy.Trust, fmt.Sprintf(`"Effect":%q,"Principal":{"Federated":"arn:aws:iam::000000000000:oidc-provider/%s"},"Action":%q,"Condition":{"StringLike":{"%[2]s:%[4]s":%[5]q}}`,
			row.effect, row.issuer, row.action, row.claim, row.value))
		if len(got) > 0 != row.want || row.want && !strings.Contains(policy.DescribeIneffective(got[0]), "every repository") {
			t.Errorf("%+v: %v", row, got)
		}
	}
}

func TestOnlyAStoredStatementIsExempt(t *testing.T) {
	const stored = `"Effect":"Deny","Principal":{"AWS":"111122223333"},"Action":["s3:GetObject","s3:PutObject"],"Resource":"@b",` +
		`"Condition":{"StringLike":{"aws:username":["a","b"]}}`
	for name, row := range map[string]struct {
		old, edited string
		isExempt    bool
	}{
		"a Sid":                {`"Effect"`, `"Sid":"New","Effect"`, true},
		"the order of actions": {`"s3:GetObject","s3:PutObject"`, `"s3:PutObject","s3:GetObject"`, true},
		"the order of values":  {`"a","b"`, `"b","a"`, true},
		"a principal":          {"1111", "4444", false},
		"its negation":         {`"Principal`, `"NotPrincipal`, false},
		"an action":            {"PutObject", "DeleteObject", false},
		"a resource":           {"@b", "@c", false},
		"a value":              {`"a"`, `"c"`, false},
		"an operator":          {"StringLike", "StringNotLike", false},
	} {
		if got := findIn(t, policy.Resource, strings.Replace(stored, row.old, row.edited, 1), "", wrap(stored)); len(got) == 0 != row.isExempt {
			t.Errorf("%s: %v", name, got)
		}
	}
	withVariable := wrap(`"Effect":"Deny","Action":"s3:*","Resource":"@b/${aws:username}/*"`)
	withoutVersion := policy.ParseStored([]byte(strings.Replace(withVariable, `"Version":"2012-10-17",`, "", 1)), policy.Identity)
	if len(policy.FindIneffective(withoutVersion, s3.Carries, withVariable)) == 0 {
		t.Error("a stored statement is exempt although it has stopped matching")
	}
}
