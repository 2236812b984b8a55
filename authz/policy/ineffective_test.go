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

		"a hidden bucket":        `"Action":"s3:ListAllMyBuckets","Resource":["@b","@b/*"]`,
		"by a pattern":           `"Action":["s3:listall*","s3:GetObject"],"Resource":["@b","@b/*"]`,
		"an account's settings":  `"Action":["s3:PutBucketPublicAccessBlock","s3:PutAccountPublicAccessBlock"],"Resource":"@b"`,
		"AWS's own replication":  `"Action":["s3:PutBucketPolicy","s3:ObjectOwnerOverrideToBucketOwner"],"Resource":"@b"`,
		"an account's name":      `"Action":["iam:CreateUser","iam:UpdateAccountName","iam:*CloudFrontPublicKey"],"Resource":"*"`,
		"keys of instances":      `"Action":"*","Resource":"*","Condition":{"Null":{"ec2:SourceInstanceARN":"false"},"NotIpAddress":{"aws:SourceIp":"192.0.2.0/24"}}`,
		"keys of functions":      `"NotAction":"sqs:*","Resource":"*","Condition":{"ArnLike":{"lambda:SourceFunctionArn":"arn:aws:lambda:*:*:function:x"}}`,
		"shared resources":       `"Action":"*","Resource":"*","Condition":{"Bool":{"ram:RequestedAllowsExternalPrincipals":"true"}}`,
		"passing a role":         `"Action":"iam:PassRole","Resource":"*","Condition":{"StringEquals":{"iam:PassedToService":"ec2.amazonaws.com"}}`,
		"service credentials":    `"Action":"iam:*","Resource":"*","Condition":{"NumericGreaterThan":{"iam:ServiceSpecificCredentialAgeDays":"7"}}`,
		"outbound tokens":        `"Action":"sts:*","Resource":"*","Condition":{"ForAnyValue:StringNotEquals":{"sts:IdentityTokenAudience":"a"}}`,
		"the root user":          all + `"Condition":{"ArnLike":{"aws:PrincipalArn":"arn:aws:iam::*:root"}}`,
		"a role by its name":     all + `"Condition":{"StringLike":{"aws:PrincipalArn":["*/ci","${aws:PrincipalTag/arn}"]}}`,
		"all but a role":         all + `"Condition":{"ArnNotLike":{"aws:PrincipalArn":"arn:aws:sts::*:assumed-role/admin/*"}}`,
		"a federated user":       all + `"Condition":{"ArnLike":{"aws:PrincipalArn":"arn:aws:sts::*:federated-user/ann"}}`,
		"types of callers":       all + `"Condition":{"StringEquals":{"aws:PrincipalType":["Account","Anonymous","AssumedRole","FederatedUser","User"]}}`,
		"in any case":            all + `"Condition":{"StringEqualsIgnoreCase":{"aws:PrincipalType":"user"},"StringLike":{"s3:authType":["*QUERY*","POST"]}}`,
		"MinIO's anonymous type": all + `"Condition":{"StringEquals":{"s3:authType":"Anonymous"}}`,
		"unsigned requests":      all + `"Condition":{"Null":{"s3:authType":"true","aws:PrincipalArn":"true"}}`,
		"no spaces around a tag": uploads + `"Condition":{"StringLike":{"s3:RequestObjectTag/team":["* "," *"]}}`,
		"a bucket's log":         `"Action":["doorward:SearchAccessLog","doorward:ListUsage"],"Resource":"arn:aws:doorward:::bucket/b"`,
		"all of a bucket":        `"Action":["s3:*","doorward:*"],"Resource":["@b","@b/*"]`,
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
	const inAny, inReports = `"Action":[%s],"Resource":"*"`, `"Action":"doorward:SearchAccessLog","Resource":[%s]`
	inKey := func(key string) string {
		return `"Action":"s3:GetObject","Resource":"*","Condition":{"StringLike":{"` + key + `":[%s]}}`
	}
	const role, session = `"arn:aws:iam::000000000000:role/`, `"arn:aws:sts::000000000000:assumed-role/`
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
		{inValues, `" Nights "`, `"Days"`, `"Nights"`},
		{strings.Replace(inKey("iam:ResourceTag/team"), "s3:GetObject", "iam:*", 1), `"a "`, `"b"`, `"a"`},
		{inAny, `"s3:DeletePublicAccessBlock"`, `"s3:GetBucketPublicAccessBlock"`, `"s3:PutBucketPublicAccessBlock"`},
		{inAny, `"s3:DeleteBucketPublicAccessBlock"`, `"s3:GetBucketPublicAccessBlock"`, `"s3:PutBucketPublicAccessBlock"`},
		{inAny, `"s3:DeleteBucketReplication"`, `"s3:DeleteBucket"`, `"s3:PutReplicationConfiguration"`},
		{inAny, `"s3:DeleteObjects"`, `"iam:*"`, `"*"`},
		{inActions, `"s3api:GetObject"`, `"s3:PutObject"`, `"s3:GetObject"`},
		{inActions, `"s3api:HeadObject"`, `"s3:PutObject"`, `"s3:GetObject"`},
		{inAny, `"s3api:Get*"`, `"s3:GetObject"`, `"s3:*"`},
		{inKey("aws:PrincipalArn"), session + `ci/*"`, role + `cd"`, role + `jobs/ci"`},
		{inKey("aws:PrincipalArn"), session + `ci/job"`, session + `cd/ci"`, role + `*"`},
		{inKey("aws:PrincipalArn"), `"ci"`, role + `cd"`, role + `ci"`},
		{inKey("aws:PrincipalType"), `"Role"`, `"User"`, `"AssumedRole"`},
		{inKey("aws:PrincipalType"), `"user"`, `"FederatedUser"`, `"User"`},
		{inKey("aws:PrincipalType"), `"IAMUser"`, `"Account"`, `"User"`},
		{inKey("aws:PrincipalType"), `"Root"`, `"User"`, `"*"`},
		{inKey("s3:authType"), `"header"`, `"POST"`, `"REST-*"`},
		{inKey("aws:username"), `"arn:aws:iam::000000000000:user/ann"`, `"bob"`, `"ann"`},
		{inKey("aws:userid"), `"AROAEXAMPLE"`, `"AROAOTHER:*"`, `"AROAEXAMPLE:*"`},
		{inReports, `"@b/*"`, `"@b/x/*"`, `"arn:aws:doorward:::bucket/b"`},
		{inReports, `"@b/*"`, `"@*/*"`, `"@b"`},
		{`"Action":"doorward:SetApprovers","Resource":[%s]`, `"@b/*"`, `"@c/*"`, `"@b"`},
		{`"Action":"doorward:ListRefusedRequests","Resource":[%s]`, `"@b"`, `"arn:aws:doorward:::bucket/b"`, `"*"`},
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
		{`"StringEquals":{"jwt:groups":"guests"}`, true, false},
		{`"StringEquals":{"ldap:user":"ann"}`, true, false},
		{`"StringEquals":{"keycloak:groups":"guests"}`, true, false},
		{`"NumericLessThan":{"aws:TlsVersion":"1.2"}`, true, false},
		{`"StringEquals":{"iam:PassedToService":"s3.amazonaws.com"}`, true, false},
		{`"StringEquals":{"aws:PrincipalType":"user"}`, true, false},
		{`"StringEquals":{"aws:PrincipalType":"Use?"}`, true, false},
		{`"StringNotEquals":{"aws:PrincipalType":"Role"}`, false, false},
		{`"ArnEquals":{"aws:PrincipalArn":"ann"}`, true, false},
		{`"StringEquals":{"s3:prefix":"a "}`, false, false},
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

// trustWith returns a statement about the users of an issuer.
func trustWith(effect, issuer, operator, claim, value string) string {
	return fmt.Sprintf(`"Effect":%q,"Principal":{"Federated":"arn:aws:iam::000000000000:oidc-provider/%s"},"Action":"sts:AssumeRoleWithWebIdentity",`+
		`"Condition":{%q:{"%[2]s:%[4]s":%[5]q}}`, effect, issuer, operator, claim, value)
}

func TestOnlyTheSubjectIsInEveryToken(t *testing.T) {
	for _, row := range []struct {
		operator, claim, value string
		isRejected             bool
	}{
		{"ForAllValues:StringLike", "sub", "repo:acme/site:*", false},
		{"StringLikeIfExists", "sub", "repo:acme/site:*", false},
		{"ForAllValues:StringLike", "sub", "repo:*", true},
		{"ForAnyValue:StringNotLike", "sub", "repo:acme/site:*", true},
		{"ForAllValues:StringEquals", "repository", "acme/site", true},
	} {
		got := findIn(t, policy.Trust, trustWith("Allow", "token.actions.githubusercontent.com", row.operator, row.claim, row.value))
		if len(got) > 0 != row.isRejected {
			t.Errorf("%+v: %v", row, got)
		}
	}
}

func TestANestedClaimCannotRestrictAnAllow(t *testing.T) {
	for _, row := range []struct{ effect, operator, claim, rejection string }{
		{"Allow", "ForAllValues:StringNotEquals", "realm_access.roles", "admit every user"},
		{"Allow", "ForAllValues:StringEquals", "realm_access.roles", "admit every user"},
		{"Allow", "StringEqualsIfExists", "resource_access.console.roles", "admit every user"},
		{"Allow", "StringNotEquals", "realm_access.roles", "admit every user"},
		{"Allow", "ForAnyValue:StringEquals", "realm_access.roles", ""},
		{"Allow", "ForAllValues:StringNotEquals", "roles", ""},
		{"Deny", "ForAllValues:StringNotEquals", "realm_access.roles", ""},
		{"Deny", "ForAnyValue:StringEquals", "realm_access.roles", "A Deny cannot match"},
	} {
		statement := trustWith(row.effect, "login.example.com/realms/a", row.operator, row.claim, "guest")
		got := findIn(t, policy.Trust, statement)
		if len(got) > 0 != (row.rejection != "") || len(got) > 0 && !strings.Contains(policy.DescribeIneffective(got[0]), row.rejection) {
			t.Errorf("%+v: %v", row, got)
		}
		if got := findIn(t, policy.Trust, statement, wrap(statement)); len(got) > 0 {
			t.Errorf("%+v is rejected although it is stored: %v", row, got)
		}
	}
}

func TestAClaimKeyOfMinIOCannotRestrictAnAllow(t *testing.T) {
	for condition, isRejected := range map[string]bool{
		`"StringNotEquals":{"jwt:groups":"guests"}`:                                          true,
		`"ForAllValues:StringLike":{"LDAP:groups":"staff"}`:                                  true,
		`"StringEquals":{"jwt:groups":"staff"}`:                                              false, // it allows nothing
		`"ForAllValues:StringEquals":{"ldap:groups":"staff"},"Null":{"ldap:groups":"false"}`: false, // it allows nothing
		`"StringNotEquals":{"ldap:8443/realm:sub":"a"}`:                                      false, // a provider's host and port
	} {
		got := findIn(t, policy.Identity, `"Effect":"Allow","Action":"s3:GetObject","Resource":"*","Condition":{`+condition+`}`)
		if len(got) > 0 != isRejected {
			t.Errorf("%s: %v", condition, got)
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
