package policy_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/authz/s3"
)

// in puts statements into a document of the current version.
func in(statements ...string) string {
	return `{"Version":"2012-10-17","Statement":[` + strings.Join(statements, ",") + `]}`
}

// allow is a statement that allows an action on a resource under conditions.
func allow(action, resource string, condition ...string) string {
	return statement("Allow", `"Action":`+action+`,"Resource":`+resource, condition...)
}

func deny(action, resource string, condition ...string) string {
	return statement("Deny", `"Action":`+action+`,"Resource":`+resource, condition...)
}

func statement(effect, elements string, condition ...string) string {
	s := `{"Effect":"` + effect + `",` + elements
	if len(condition) > 0 {
		s += `,"Condition":{` + strings.Join(condition, ",") + `}`
	}
	return s + `}`
}

const (
	bucket  = `"arn:aws:s3:::reports"`
	objects = `"arn:aws:s3:::reports/*"`
	idp     = "arn:aws:iam::111122223333:oidc-provider/idp.example.com"
	idps    = `"Principal":{"Federated":"` + idp + `"},"Action":"sts:AssumeRoleWithWebIdentity"`
	githubs = `"Principal":{"Federated":"arn:aws:iam::111122223333:oidc-provider/token.actions.githubusercontent.com"},"Action":"sts:AssumeRoleWithWebIdentity"`
)

func TestLint(t *testing.T) {
	for _, row := range []struct {
		name     string
		kind     policy.Kind
		document string
		want     []string // "check: part of the line"; none if there is nothing to say
	}{
		{"a plain statement is fine", policy.Identity, in(allow(`"s3:GetObject"`, objects)), nil},
		{"a document without a version has no variables", policy.Identity, `{"Statement":[` + allow(`"s3:GetObject"`, `"arn:aws:s3:::home/${aws:username}/*"`) + `]}`, []string{
			`version: Version, line 1, column 1: there is no Version, so the document is read as of 2008-10-17, which has no variables; "Version": "2012-10-17"`,
			`variable: statement 1, Resource, line 1, column 68: ${aws:username} is plain text here`,
		}},
		{"a variable in a condition of an old document is plain text", policy.Identity, `{"Version":"2008-10-17","Statement":[` + allow(`"s3:ListBucket"`, bucket, `"StringLike":{"s3:prefix":"${aws:username}/*"}`) + `]}`, []string{
			`variable: statement 1, Condition.StringLike, line 1, column 154: ${aws:username} is plain text here`,
		}},
		{"a placeholder in a condition key", policy.Identity,
			in(`{"Effect":"Deny","Action":"s3:GetObject","Resource":"*","Condition":{"StringEquals":{"s3:ExistingObjectTag/<key>":"a","aws:PrincipalTag/${TagKey}":"b"}}}`), []string{
				`unknown-key: statement 1, Condition.StringEquals, line 1, column 123: no request carries the key "s3:ExistingObjectTag/<key>", which contains a placeholder, so the Deny never applies; replace the placeholder with its value, such as the name of a tag`,
				`unknown-key: statement 1, Condition.StringEquals, line 1, column 156: no request carries the key "aws:PrincipalTag/${TagKey}", which contains a placeholder, so the Deny never applies; replace the placeholder with its value, such as the name of a tag`}},
		{"a placeholder of a template matches nothing", policy.Identity, in(deny(`"s3:GetObject"`, `"arn:aws:s3:::${BucketName}/*"`)), []string{
			`variable: statement 1, Resource, line 1, column 90: no request has a value for ${BucketName}, so this text matches nothing; use a condition key such as ${aws:username}, or replace the template placeholder`,
		}},
		{"a misspelt variable matches nothing", policy.Identity, in(allow(`"s3:ListBucket"`, bucket, `"StringLike":{"s3:prefix":"${aws:usrname}/*"}`)), []string{
			`variable: statement 1, Condition.StringLike, line 1, column 154: no request has a value for ${aws:usrname}`,
		}},
		{"a variable may be a tag or have a default", policy.Identity,
			in(allow(`"s3:GetObject"`, `["arn:aws:s3:::${aws:PrincipalTag/team}/*","arn:aws:s3:::a/${home, 'x'}/*"]`)), nil},
		{"of the claims of a token, only sub stays with its session", policy.Identity, in(deny(`"s3:*"`, `["arn:aws:s3:::home/${ldap:username}/*","arn:aws:s3:::b/${idp.example.com:sub}/${idp.example.com:email}/*"]`)), []string{
			`no request has a value for ${ldap:username}, so this text matches nothing`, `no request has a value for ${idp.example.com:email}, so this text matches nothing`,
		}},
		{"an operation taken for an action is told its action", policy.Identity, in(allow(`["s3:HeadObject","s3:GetObject"]`, objects)), []string{
			`unknown-action: statement 1, Action, line 1, column 66: the action "s3:HeadObject" matches nothing; s3:GetObject is the action that the operation HeadObject needs`,
		}},
		{"a statement whose actions all match nothing never applies", policy.Identity, in(deny(`"s3:DeleteObjekt"`, objects)), []string{
			`never-applies: statement 1, Action, line 1, column 55: no action of this statement matches anything, so the Deny never applies`,
			`unknown-action: statement 1, Action, line 1, column 64: the action "s3:DeleteObjekt" matches nothing`,
		}},
		{"IAM and STS have known actions too", policy.Identity, in(allow(`["iam:CreateUsr","sts:AssumeRoles","iam:Get*"]`, `"*"`)), []string{
			`"iam:CreateUsr" matches nothing`, `"sts:AssumeRoles" matches nothing`,
		}},
		{"actions of other services are not looked at", policy.Identity, in(allow(`["kms:Decrypt","s3-object-lambda:Get*"]`, `"*"`)), nil},
		{"NotAction of everything never applies", policy.Identity, in(statement("Deny", `"NotAction":"*","Resource":"*"`)), []string{
			`never-applies: statement 1, NotAction, line 1, column 55: NotAction excludes every action, so the Deny never applies`,
		}},
		{"an object action on a bucket matches nothing", policy.Identity, in(allow(`"s3:GetObject"`, bucket)), []string{
			`action-resource: statement 1, Action, line 1, column 65: "s3:GetObject" acts on an object, but no resource of this statement is of that type; add objects such as "arn:aws:s3:::reports/*"`,
		}},
		{"a bucket action on objects matches nothing", policy.Identity, in(deny(`["s3:ListBucket","s3:*"]`, objects)), []string{
			`"s3:ListBucket" acts on a bucket, but no resource of this statement is of that type; remove the action, or add a bucket such as "arn:aws:s3:::reports"; ` +
				`to deny listing only a folder, use another statement with a condition on s3:prefix`,
			`redundant: statement 1, Action, line 1, column 65: "s3:ListBucket" is covered by "s3:*"`,
		}},
		{"a family of object actions on a bucket matches nothing", policy.Identity, in(allow(`"s3:GetObject*"`, bucket)), []string{`"s3:GetObject*" acts on an object`}},
		{"bucket and objects serve both kinds of action", policy.Identity, in(allow(`["s3:GetObject","s3:ListBucket"]`, `[`+bucket+`,`+objects+`]`)), nil},
		{"one pattern can name a bucket and its objects", policy.Identity, in(allow(`["s3:GetObject","s3:ListBucket"]`, `"arn:aws:s3:::reports*"`)), nil},
		{"a variable can hold a slash", policy.Identity, in(allow(`"s3:GetObject"`, `"arn:aws:s3:::${aws:username}"`)), nil},
		{"listing all buckets asks for every resource", policy.Identity, in(allow(`"s3:ListAllMyBuckets"`, bucket)), []string{`"s3:ListAllMyBuckets" acts on the account, but no resource of this statement is of that type; add "*"`}},
		{"listing all buckets may be written with an ARN", policy.Identity, in(allow(`"s3:ListAllMyBuckets"`, `"arn:aws:s3:::*"`)), nil},
		{"a bucket that no action acts on is left over", policy.Identity, in(allow(`"s3:GetObject"`, `[`+bucket+`,`+objects+`]`)), []string{
			`resource: statement 1, Resource, line 1, column 92: "arn:aws:s3:::reports" is a bucket, but no action of this statement acts on that type`,
		}},
		{"objects that no action acts on are left over", policy.Identity, in(allow(`"s3:ListBucket"`, `[`+bucket+`,`+objects+`]`)), []string{`"arn:aws:s3:::reports/*" is an object, but no action of this statement acts on that type`}},
		{"resources of other services are not left over", policy.Identity, in(allow(`["s3:GetObject","kms:Decrypt"]`, `[`+objects+`,"arn:aws:kms:eu-west-1:111122223333:key/1"]`)), nil},
		{"an object has a key", policy.Identity, in(allow(`"s3:GetObject"`, `"arn:aws:s3:::reports/"`)), []string{`resource: statement 1, Resource, line 1, column 91: no object has an empty key, so "arn:aws:s3:::reports/" matches nothing; "arn:aws:s3:::reports/*"`}},
		{"a key is in a bucket", policy.Identity, in(allow(`"s3:GetObject"`, `"arn:aws:s3:::/reports"`)), []string{`"arn:aws:s3:::/reports" names no bucket`}},
		{"an access point's ARN has an account", policy.Identity, in(allow(`"s3:GetObject"`, `"arn:aws:s3:eu-west-1:111122223333:accesspoint/x/object/*"`)), nil},
		{"NotResource of everything never applies", policy.Identity, in(statement("Deny", `"Action":"s3:*","NotResource":"*"`)), []string{`never-applies: statement 1, NotResource, line 1, column 71: NotResource excludes every resource, so the Deny never applies`}},
		{"a key that only listing carries keeps an Allow of reading from applying", policy.Identity, in(allow(`"s3:GetObject"`, objects, `"StringLike":{"s3:prefix":"home/*"}`)), []string{
			`key-of-action: statement 1, Condition.StringLike, line 1, column 143: requests for s3:GetObject never carry s3:prefix, so the Allow never applies to them; use a separate statement for s3:ListBucket and s3:ListBucketVersions, which carry the key`,
		}},
		{"a negated condition on such a key always holds", policy.Identity, in(deny(`"s3:DeleteObject"`, objects, `"StringNotEquals":{"s3:x-amz-server-side-encryption":"AES256"}`)), []string{`never carry s3:x-amz-server-side-encryption, so the condition always holds for them; use a separate statement for s3:BypassGovernanceRetention, s3:PutObject, s3:ReplicateObject and s3:UpdateObjectEncryption, which carry the key`}},
		{"a key that many actions carry names some of them", policy.Identity, in(allow(`"s3:PutObject"`, objects, `"StringEquals":{"s3:VersionId":"1"}`)), []string{`, s3:GetObjectVersionAcl and others, which carry the key`}},
		{"a key that one action carries names it", policy.Identity, in(allow(`"s3:PutObject"`, objects, `"StringEquals":{"s3:locationconstraint":"x"}`)), []string{`use a separate statement for s3:CreateBucket, which carries the key`}},
		{"a key of replication between regions is in no request", policy.Identity, in(allow(`"s3:PutObject"`, objects, `"StringEquals":{"s3:destinationRegion":"x"}`)), []string{`requests carry the key "s3:destinationRegion" only in AWS, so the Allow never applies`}},
		{"every action and actions of other services may carry a key", policy.Identity, in(allow(`"*"`, objects, `"StringEquals":{"s3:prefix":"x"}`), allow(`"kms:Decrypt"`, `"*"`, `"StringEquals":{"s3:prefix":"x"}`)), nil},
		{"bucket tags are not evaluated", policy.Identity, in(allow(`"s3:GetObject"`, objects, `"StringEquals":{"s3:BucketTag/team":"x"}`)), []string{`bucket tags are not evaluated here: for S3, no request carries the key "s3:BucketTag/team", so the Allow never applies`}},
		{"IfExists and Null are taken for intent", policy.Identity, in(deny(`"s3:*"`, `"*"`, `"StringNotLikeIfExists":{"s3:prefix":"home/*"},"Null":{"s3:x-amz-acl":"false"}`)), nil},
		{"an action that carries the key is fine", policy.Identity, in(allow(`"s3:ListBucket"`, bucket, `"StringLike":{"s3:prefix":"home/*"}`)), nil},
		{"a tag of a stored object goes with reading it", policy.Identity, in(allow(`"s3:PutObject"`, objects, `"StringEquals":{"s3:ExistingObjectTag/team":"a"}`)), []string{`requests for s3:PutObject never carry s3:ExistingObjectTag/team`}},
		{"every request carries the keys of its signature", policy.Identity, in(allow(`"s3:DeleteBucket"`, bucket, `"NumericLessThan":{"s3:signatureAge":"600000"}`)), nil},
		{"a key that does not exist keeps an Allow from applying", policy.Identity, in(allow(`"s3:GetObject"`, objects, `"IpAddress":{"aws:SourceIP4":"10.0.0.0/8"}`)), []string{`unknown-key: statement 1, Condition.IpAddress, line 1, column 142: no request carries the key "aws:SourceIP4", so the Allow never applies`}},
		{"a negated condition on a key that does not exist always holds", policy.Identity, in(deny(`"s3:GetObject"`, objects, `"StringNotEquals":{"aws:PrincipalOrg":"o-1"}`)), []string{`no request carries the key "aws:PrincipalOrg", so the condition always holds`}},
		{"a key of MinIO's sessions keeps a Deny from applying", policy.Identity, in(deny(`"*"`, `"*"`, `"ForAnyValue:StringEquals":{"jwt:groups":"guests"}`)), []string{`no request carries the key "jwt:groups", so the Deny never applies`}},
		{"a key of another service is in no request for S3", policy.Resource, in(statement("Deny", `"Principal":"*","NotAction":"s3:GetObject","Resource":`+objects, `"StringEquals":{"ldap:user":"ann"}`)), []string{`no request carries the key "ldap:user", so the Deny never applies`}},
		{"keys of other services are not looked at beside their actions", policy.Identity, in(allow(`["kms:Encrypt","kms:Decrypt"]`, `"*"`, `"StringEquals":{"kms:ViaService":"s3.eu-west-1.amazonaws.com"}`)), nil},
		{"keys of other services are missing from S3 requests of the same statement", policy.Identity, in(allow(`["s3:GetObject","kms:Decrypt"]`, `"*"`, `"StringEquals":{"kms:ViaService":"s3.eu-west-1.amazonaws.com"}`)), []string{`no request carries the key "kms:ViaService", so the Allow never applies`}},
		{"calls of IAM and STS carry keys of their own", policy.Identity, in(
			allow(`"iam:AttachUserPolicy"`, `"*"`, `"ArnEquals":{"iam:PolicyARN":"arn:aws:iam::aws:policy/readonly"}`, `"StringEquals":{"iam:ResourceTag/team":"a"}`),
			allow(`"sts:AssumeRole"`, `"*"`, `"StringEquals":{"sts:SourceIdentity":"ann"}`, `"NumericLessThan":{"sts:DurationSeconds":"3600"}`)), nil},
		{"a trust policy asks for claims by the name of their provider", policy.Trust, in(statement("Deny", `"Principal":"*","Action":"sts:AssumeRoleWithWebIdentity"`, `"StringEquals":{"idp.example.com:groups":"guests","jwt:groups":"guests"}`)), []string{`no request carries the key "jwt:groups", so the Deny never applies`}},
		{"addresses are not strings", policy.Identity, in(allow(`"s3:GetObject"`, objects, `"StringLike":{"aws:SourceIp":"10.*"}`)), []string{`key-type: statement 1, Condition.StringLike, line 1, column 129: StringLike cannot compare the values of aws:SourceIp; use IpAddress or NotIpAddress`}},
		{"strings are not numbers", policy.Identity, in(allow(`"s3:ListBucket"`, bucket, `"NumericEquals":{"s3:prefix":"1"}`)), []string{`NumericEquals cannot compare the values of s3:prefix; use StringEquals or StringLike`}},
		{"numbers are not dates", policy.Identity, in(allow(`"s3:ListBucket"`, bucket, `"DateEquals":{"s3:max-keys":"1"}`)), []string{`DateEquals cannot compare the values of s3:max-keys; use NumericEquals`}},
		{"dates are not strings", policy.Identity, in(allow(`"s3:ListBucket"`, bucket, `"StringEquals":{"aws:CurrentTime":"2024"}`)), []string{`StringEquals cannot compare the values of aws:CurrentTime; use DateLessThan`}},
		{"booleans are not numbers", policy.Identity, in(allow(`"s3:ListBucket"`, bucket, `"NumericEquals":{"aws:SecureTransport":"1"}`)), []string{`NumericEquals cannot compare the values of aws:SecureTransport; use Bool`}},
		{"ARNs are not addresses", policy.Identity, in(allow(`"s3:ListBucket"`, bucket, `"IpAddress":{"aws:PrincipalArn":"10.0.0.1"}`)), []string{`IpAddress cannot compare the values of aws:PrincipalArn; use ArnLike`}},
		{"a key with several values asks for a set operator", policy.Identity, in(allow(`"s3:PutObject"`, objects, `"StringEquals":{"s3:RequestObjectTagKeys":"x"}`), deny(`"s3:PutObjectTagging"`, objects, `"StringEquals":{"s3:RequestObjectTagKeys":"x"}`)), []string{
			`set-operator: statement 1, Condition.StringEquals, line 1, column 129: s3:RequestObjectTagKeys can have several values, so the Allow never applies; ForAnyValue:StringEquals or ForAllValues:StringEquals`,
			`s3:RequestObjectTagKeys can have several values, and the behavior in AWS is undefined`,
		}},
		{"ForAllValues holds without the key", policy.Identity, in(allow(`"s3:PutObjectTagging"`, objects, `"ForAllValues:StringEquals":{"s3:RequestObjectTagKeys":["a"]}`)), []string{`for-all-values: statement 1, Condition.ForAllValues:StringEquals, line 1, column 136: ForAllValues holds for a request without s3:RequestObjectTagKeys too; add "Null": {"s3:RequestObjectTagKeys": "false"}`}},
		{"ForAllValues with a guard is fine", policy.Identity, in(allow(`"s3:PutObjectTagging"`, objects, `"ForAllValues:StringEquals":{"s3:RequestObjectTagKeys":["a"]},"Null":{"s3:requestobjecttagkeys":"false"}`)), nil},
		{"StringEquals takes wildcards literally", policy.Identity, in(allow(`"s3:ListBucket"`, bucket, `"StringEquals":{"s3:prefix":["","home/*"]}`)), []string{`wildcard: statement 1, Condition.StringEquals, line 1, column 160: StringEquals takes the * in "home/*" literally; StringLike`}},
		{"StringNotEquals takes wildcards literally", policy.Identity, in(deny(`"s3:ListBucket"`, bucket, `"StringNotEquals":{"s3:prefix":"home/*"}`)), []string{`literally; StringNotLike`}},
		{"a year is a number of seconds", policy.Identity, in(allow(`"s3:GetObject"`, objects, `"DateLessThan":{"aws:CurrentTime":"2030"}`)), []string{
			`seconds: statement 1, Condition.DateLessThan, line 1, column 163: "2030" is read as seconds since 1970, which is in the year 1970; use a time such as 2030-01-01T00:00:00Z`}},
		{"so is a date without hyphens", policy.Trust, in(statement("Allow", `"Action":"sts:AssumeRole","Principal":{"AWS":"arn:aws:iam::111122223333:user/ann"}`, `"DateGreaterThan":{"aws:CurrentTime":"20300101"}`)), []string{`in the year 1970`}},
		{"and a number of milliseconds", policy.Identity, in(deny(`"s3:GetObject"`, objects, `"NumericGreaterThan":{"aws:EpochTime":"1893456000000"}`)), []string{`in the year 61971`}},
		{"seconds of our time are meant", policy.Identity, in(allow(`"s3:GetObject"`, objects, `"DateLessThan":{"aws:EpochTime":"1893456000"}`, `"DateGreaterThan":{"aws:CurrentTime":"2025-01-01"}`)), nil},
		{"an escaped wildcard is meant literally", policy.Identity, in(allow(`"s3:ListBucket"`, bucket, `"StringEquals":{"s3:prefix":"${*}"}`)), nil},
		{"a Deny without MFA is for sessions alone", policy.Identity, in(deny(`"s3:*"`, `"*"`, `"Bool":{"aws:MultiFactorAuthPresent":"false"}`)), []string{`mfa: statement 1, Condition.Bool, line 1, column 99: no caller has multi-factor authentication unless an identity provider is trusted for it, so the Deny applies only to sessions, and not to access keys of users; remove the condition`}},
		{"AWS's own policy that forces MFA locks everybody out", policy.Identity, in(statement("Deny", `"NotAction":["iam:GetUser","sts:GetSessionToken"],"Resource":"*"`, `"BoolIfExists":{"aws:MultiFactorAuthPresent":"false"}`)), []string{`mfa: statement 1, Condition.BoolIfExists, line 1, column 133: no caller has multi-factor authentication unless an identity provider is trusted for it, so the condition always holds`}},
		{"an Allow with MFA allows nothing", policy.Identity, in(allow(`"s3:*"`, `"*"`, `"Bool":{"aws:multifactorauthpresent":"true"}`)), []string{`mfa: statement 1, Condition.Bool, line 1, column 100: no caller has multi-factor authentication unless an identity provider is trusted for it, so the Allow never applies`}},
		{"an Allow with MFA by IfExists is for access keys", policy.Identity, in(allow(`"s3:*"`, `"*"`, `"BoolIfExists":{"aws:MultiFactorAuthPresent":"true"}`)), []string{`so the Allow applies only to access keys of users, and not to sessions`}},
		{"MFA in the last hour keeps a Deny from applying", policy.Identity, in(deny(`"s3:*"`, `"*"`, `"NumericGreaterThan":{"aws:MultiFactorAuthAge":"3600"}`)), []string{`unknown-key: statement 1, Condition.NumericGreaterThan, line 1, column 121: requests carry the key "aws:MultiFactorAuthAge" only in AWS, so the Deny never applies; use a key that requests carry here, such as aws:SourceIp`}},
		{"organisations are in AWS alone", policy.Identity, in(deny(`"s3:*"`, `"*"`, `"StringEquals":{"aws:PrincipalOrgID":"o-1"}`), deny(`"iam:*"`, `"*"`, `"StringNotEquals":{"aws:SourceVpc":"vpc-1"}`)), []string{
			`unknown-key: statement 1, Condition.StringEquals, line 1, column 115: requests carry the key "aws:PrincipalOrgID" only in AWS, so the Deny never applies`,
			`requests carry the key "aws:SourceVpc" only in AWS, so the condition always holds`,
		}},
		{"a variable that requests have in AWS alone", policy.Identity, in(allow(`"s3:GetObject"`, `"arn:aws:s3:::home/${aws:PrincipalOrgID}/*"`)), []string{`no request has a value for ${aws:PrincipalOrgID}`}},
		{"new buckets have neither capitals nor blanks", policy.Identity, in(allow(`"s3:GetObject"`, `["arn:aws:s3:::Photos/*","arn:aws:s3:::my photos/*","arn:aws:s3:::photos/A b/*","arn:aws:s3:::${aws:PrincipalTag/Team}-x/*"]`)), []string{
			`resource: statement 1, Resource, line 1, column 92: "arn:aws:s3:::Photos/*" has a space or uppercase letters in the bucket name, which only very old buckets have; use the exact name of the bucket`, `"arn:aws:s3:::my photos/*" has a space`,
		}},
		{"an address of everybody narrows nothing", policy.Resource, in(statement("Allow", `"Principal":"*","Action":"s3:GetObject","Resource":`+objects, `"IpAddress":{"aws:SourceIp":"0.0.0.0/0"},"ArnLike":{"aws:PrincipalArn":"arn:aws:iam::*:*"},"StringLike":{"aws:userid":"*"}`)), []string{`public: `}},
		{"a role for every subject of a provider", policy.Trust, in(statement("Allow", `"Principal":{"Federated":"`+idp+`"},"Action":"sts:AssumeRoleWithWebIdentity"`, `"StringLike":{"idp.example.com:sub":["team:a","*"]}`)), []string{`federated: `}},
		{"a role for every repository of GitHub", policy.Trust, in(
			statement("Allow", githubs, `"StringLike":{"token.actions.githubusercontent.com:sub":"*"}`),
			statement("Allow", githubs, `"StringLike":{"token.actions.githubusercontent.com:sub":"repo:*"}`),
			statement("Allow", githubs, `"StringLike":{"token.actions.githubusercontent.com:sub":"repo:*/app:ref:refs/heads/main"}`)), []string{`federated: statement 1`, `federated: statement 2`, `federated: statement 3`}},
		{"a role for the repositories of one owner", policy.Trust, in(statement("Allow", githubs, `"StringLike":{"token.actions.githubusercontent.com:sub":"repo:acme/*"}`)), nil},
		{"a key cannot be missing and compared", policy.Identity, in(deny(`"s3:*"`, `"*"`, `"Null":{"aws:TokenIssueTime":"true"},"DateLessThan":{"aws:TokenIssueTime":"2024-01-01"}`)), []string{`never-applies: statement 1, Condition, line 1, column 99: Null requires aws:TokenIssueTime to be missing and DateLessThan requires it to be present, so the Deny never applies`}},
		{"a key may be missing or compared", policy.Identity, in(deny(`"s3:*"`, `"*"`, `"Null":{"aws:TokenIssueTime":"true"},"DateLessThanIfExists":{"aws:TokenIssueTime":"2024-01-01"}`)), nil},
		{"Allow with NotAction is broad", policy.Identity, in(statement("Allow", `"NotAction":"iam:*","Resource":"*"`)), []string{`broad-allow: statement 1, NotAction, line 1, column 56: Allow with NotAction allows every other action of every service`}},
		{"Allow with NotResource is broad", policy.Identity, in(statement("Allow", `"Action":"s3:*","NotResource":`+objects)), []string{`broad-allow: statement 1, NotResource`}},
		{"a boundary is broad by nature", policy.Boundary, in(statement("Allow", `"NotAction":"iam:*","Resource":"*"`)), nil},
		{"Deny with NotPrincipal hits more than it seems to", policy.Resource, in(statement("Deny", `"NotPrincipal":{"AWS":"arn:aws:iam::111122223333:user/a"},"Action":"s3:*","Resource":"*"`)), []string{`not-principal: statement 1, NotPrincipal, line 1, column 55: Deny with NotPrincipal also denies the listed principals`}},
		{"NotPrincipal of everyone never applies", policy.Resource, in(statement("Deny", `"NotPrincipal":"*","Action":"s3:*","Resource":"*"`)), []string{`never-applies: statement 1, NotPrincipal, line 1, column 55: NotPrincipal excludes everyone, so the Deny never applies`, `not-principal`}},
		{"a bucket policy for everyone is public", policy.Resource, in(statement("Allow", `"Principal":"*","Action":"s3:GetObject","Resource":`+objects)), []string{`public: statement 1, Principal, line 1, column 56: this allows access by everyone, including anonymous callers; name the principals, or add a condition on the caller, such as aws:PrincipalAccount or aws:SourceIp`}},
		{"everyone over TLS is still everyone", policy.Resource, in(statement("Allow", `"Principal":{"AWS":"*"},"Action":"s3:GetObject","Resource":`+objects, `"Bool":{"aws:SecureTransport":"true"},"StringNotEquals":{"aws:PrincipalAccount":"444455556666"}`)), []string{`public: `}},
		{"a bucket policy for an office is not public", policy.Resource, in(statement("Allow", `"Principal":"*","Action":"s3:GetObject","Resource":`+objects, `"IpAddress":{"aws:SourceIp":"203.0.113.0/24"}`)), nil},
		{"a role for one subject of a provider is fine", policy.Trust, in(statement("Allow", `"Principal":{"Federated":"`+idp+`"},"Action":"sts:AssumeRoleWith*"`, `"StringLike":{"IDP.example.com:sub":"repo:acme/*"}`)), nil},
		{"a role for every token of a provider", policy.Trust, in(statement("Allow", `"Principal":{"Federated":"`+idp+`"},"Action":"sts:AssumeRoleWithWebIdentity"`, `"StringNotEquals":{"idp.example.com:sub":"a"},"StringEquals":{"idp.example.com:aud":"app"},"StringEqualsIfExists":{"idp.example.com:email":"b"},"Null":{"idp.example.com:sub":"false"}`)), []string{`federated: statement 1, Principal.Federated, line 1, column 81: this allows any caller with a token from idp.example.com for one of its clients; add a condition on idp.example.com:sub`}},
		{"a role for a group of a provider is fine", policy.Trust, in(statement("Allow", idps, `"ForAnyValue:StringEquals":{"idp.example.com:groups":"/staff"}`)), nil},
		{"claims that every user has select no caller", policy.Trust, in(statement("Allow", idps, `"StringEquals":{"idp.example.com:email_verified":"true","idp.example.com:amr":"mfa","other.example.com:groups":"a"}`)), []string{`allows any caller`}},
		{"a role for one owner at GitHub is fine", policy.Trust, in(statement("Allow", githubs, `"StringLike":{"token.actions.githubusercontent.com:repository":"acme/*"}`)), nil},
		{"anyone at GitHub can name a branch and a repository", policy.Trust, in(statement("Allow", githubs, `"StringLike":{"token.actions.githubusercontent.com:ref":"refs/heads/main","token.actions.githubusercontent.com:repository":"*/app"}`)), []string{`allows any caller`}},
		{"a negated condition on realm roles excludes no user", policy.Trust, in(statement("Allow", idps, `"StringEquals":{"idp.example.com:sub":"a"},"StringNotEquals":{"idp.example.com:realm_access.roles":"guest"}`)), []string{`nested claims are ignored: no request carries the key "idp.example.com:realm_access.roles", so the condition always holds`}},
		{"a Deny on client roles denies no user", policy.Trust, in(statement("Deny", idps, `"ForAnyValue:StringEquals":{"idp.example.com:resource_access.app.roles":"guest"}`)), []string{`so the Deny never applies; map the roles to a top-level claim`}},
		{"a provider that SAML would ask for", policy.Trust, in(statement("Allow", `"Principal":{"Federated":"arn:aws:iam::111122223333:saml-provider/adfs"},"Action":"sts:AssumeRoleWithWebIdentity"`)), []string{`"arn:aws:iam::111122223333:saml-provider/adfs" issues no OpenID Connect tokens, and AssumeRoleWithSAML is not supported, so it matches no caller`}},
		{"a provider that assumes roles as users do", policy.Trust, in(statement("Allow", `"Principal":{"Federated":"`+idp+`"},"Action":"sts:AssumeRole"`, `"StringEquals":{"idp.example.com:sub":"a"}`)), []string{`never-applies: statement 1, Action, line 1, column 140: callers with a provider's token use sts:AssumeRoleWithWebIdentity, so the Allow never applies`}},
		{"a provider left everything but its call", policy.Trust, in(statement("Allow", `"Principal":{"Federated":"`+idp+`"},"NotAction":"sts:AssumeRoleWithWebIdentity"`, `"StringEquals":{"idp.example.com:sub":"a"}`)), []string{`broad-allow`, `never-applies`}},
		{"users beside a provider", policy.Trust, in(statement("Allow", `"Principal":{"AWS":"111122223333","Federated":"`+idp+`"},"Action":"sts:AssumeRole"`, `"StringEquals":{"idp.example.com:sub":"a"}`)), nil},
		{"a Deny for a provider", policy.Trust, in(statement("Deny", `"Principal":{"Federated":"`+idp+`"},"Action":"sts:*"`)), nil},
		{"a provider in a bucket policy", policy.Resource, in(statement("Allow", `"Principal":{"Federated":"`+idp+`"},"Action":"s3:GetObject","Resource":`+objects)), []string{`federated: statement 1, Principal.Federated, line 1, column 81: requests are signed by sessions and not by a provider, so "` + idp + `" matches no caller; name the role`}},
		{"a trust policy for everyone lets in other accounts", policy.Trust, in(statement("Allow", `"Principal":"*","Action":"sts:AssumeRole"`)), []string{`public: statement 1, Principal, line 1, column 56: this allows every caller of every account to assume the role`}},
		{"a trust policy for a user is fine", policy.Trust, in(statement("Allow", `"Principal":{"AWS":"arn:aws:iam::111122223333:user/a"},"Action":"sts:AssumeRole"`)), nil},
		{"an entry that another one covers is redundant", policy.Identity, in(allow(`["s3:GetObject","s3:get*","s3:GET*"]`, `[`+objects+`,"arn:aws:s3:::reports/2024/*"]`)), []string{
			`redundant: statement 1, Action, line 1, column 66: "s3:GetObject" is covered by "s3:get*"`,
			`redundant: statement 1, Action, line 1, column 91: "s3:GET*" is covered by "s3:get*"`,
			`redundant: statement 1, Resource, line 1, column 139: "arn:aws:s3:::reports/2024/*" is covered by "arn:aws:s3:::reports/*"`,
		}},
		{"a statement that another one covers is redundant", policy.Identity, in(allow(`"s3:GetObject"`, objects, `"Bool":{"aws:SecureTransport":"true"}`), allow(`"s3:*"`, `"*"`)), []string{`redundant: statement 1, Statement, line 1, column 38: statement 2 covers this Allow; remove it`}},
		{"of two equal statements the second is redundant", policy.Identity, in(allow(`"s3:GetObject"`, objects), allow(`"s3:GetObject"`, objects)), []string{`redundant: statement 2, Statement`}},
		{"a statement with a further condition is redundant", policy.Identity, in(allow(`"s3:GetObject"`, objects, `"Bool":{"aws:SecureTransport":"true"}`), allow(`"s3:GetObject"`, objects, `"Bool":{"aws:securetransport":"true"},"IpAddress":{"aws:SourceIp":"10.0.0.0/8"}`)), []string{`redundant: statement 2, Statement, line 1, column 169: statement 1 covers this Allow`}},
		{"a statement with another condition is not", policy.Identity, in(allow(`"s3:GetObject"`, objects, `"IpAddress":{"aws:SourceIp":"192.0.2.0/24"}`), allow(`"s3:GetObject"`, objects, `"IpAddress":{"aws:SourceIp":"10.0.0.0/8"}`)), nil},
		{"statements with NotPrincipal are not compared", policy.Resource, in(statement("Deny", `"NotPrincipal":{"AWS":"111122223333"},"Action":"s3:*","Resource":"*"`), statement("Deny", `"NotPrincipal":{"AWS":"111122223333"},"Action":"s3:*","Resource":"*"`)), []string{`not-principal: statement 1`, `not-principal: statement 2`}},
		{"an Allow that a Deny covers is taken back", policy.Identity, in(allow(`"s3:GetObject"`, objects), deny(`"s3:Get*"`, `"*"`)), []string{`taken-back: statement 1, Statement, line 1, column 38: statement 2 denies everything that this Allow allows`}},
		{"a Deny under conditions takes nothing back", policy.Identity, in(allow(`"s3:GetObject"`, objects), deny(`"s3:Get*"`, `"*"`, `"Bool":{"aws:SecureTransport":"false"}`)), nil},
		{"a statement about everyone does not replace one about a user", policy.Resource, in(statement("Allow", `"Principal":{"AWS":"arn:aws:iam::111122223333:user/a"},"Action":"s3:GetObject","Resource":`+objects), statement("Allow", `"Principal":"*","Action":"s3:GetObject","Resource":`+objects, `"IpAddress":{"aws:SourceIp":"10.0.0.0/8"}`)), nil},
		{"a Deny for everyone takes back an Allow for a user", policy.Resource, in(statement("Allow", `"Principal":{"AWS":"arn:aws:iam::111122223333:user/a"},"Action":"s3:GetObject","Resource":`+objects), statement("Deny", `"Principal":"*","Action":"s3:GetObject","Resource":`+objects)), []string{`taken-back`}},
		{"NotAction is covered by an equal one only", policy.Boundary, in(statement("Allow", `"NotAction":"iam:*","Resource":"*"`), statement("Allow", `"NotAction":"iam:*","Resource":`+objects), statement("Allow", `"NotAction":"sts:*","Resource":`+objects)), []string{`redundant: statement 2, Statement`}},
		{"short ARNs are compared as text", policy.Identity, in(allow(`"s3:*"`, `["arn:aws:s3","arn:aws:s3:::a"]`)), nil},
	} {
		t.Run(row.name, func(t *testing.T) {
			d, err := policy.Parse([]byte(row.document), row.kind)
			if err != nil {
				t.Fatal(err)
			}
			var got []string
			for _, w := range policy.Lint(d, s3.Carries) {
				got = append(got, w.Check+": "+w.String())
			}
			missed := len(got) != len(row.want)
			for i := range min(len(got), len(row.want)) {
				missed = missed || !strings.Contains(got[i], row.want[i])
			}
			if missed {
				t.Errorf("%s\ngot  %s\nwant %s", row.document, strings.Join(got, "\n     "), strings.Join(row.want, "\n     "))
			}
		})
	}
}

func TestBuiltinPoliciesHaveNoWarnings(t *testing.T) {
	for _, b := range slices.Concat(policy.Builtins, policy.Managed) {
		for _, kind := range []policy.Kind{policy.Identity, policy.Session, policy.Boundary, policy.ServiceControl} {
			d, err := policy.Parse([]byte(b.Document), kind)
			if err != nil {
				t.Fatal(err)
			}
			if got := policy.Lint(d, s3.Carries); len(got) > 0 {
				t.Errorf("%s as %s policy: %v", b.Name, kind, got)
			}
		}
	}
}

func TestLintNeedsNeitherAReadableDocumentNorATableOfKeys(t *testing.T) {
	if policy.Lint(policy.ParseStored([]byte(`[]`), policy.Identity), nil)[0].Check != "version" {
		t.Error("what cannot be read has no version")
	}
	unreadable := policy.ParseStored([]byte(in(`{"Effect":"Allow","Action":"s3:Nothing","Resource":"*","Unless":{}}`)), policy.Identity)
	if got := policy.Lint(unreadable, s3.Carries); len(got) > 0 {
		t.Errorf("a statement that cannot be read: %v", got)
	}
	d, err := policy.Parse([]byte(in(allow(`"s3:GetObject"`, objects, `"StringLike":{"s3:prefix":"home/*"}`))), policy.Identity)
	if err != nil {
		t.Fatal(err)
	}
	if got := policy.Lint(d, nil); len(got) > 0 {
		t.Errorf("without a table of keys: %v", got)
	}
}

// TestCoveredEntriesMatchNothingMore holds that an entry which is called redundant
// matches nothing that the entry which covers it does not.
func TestCoveredEntriesMatchNothingMore(t *testing.T) {
	piece := rapid.SampledFrom([]string{"a", "b", "*", "?", "/", "é", "${*}", "${aws:username}"})
	text := rapid.Custom(func(t *rapid.T) string { return strings.Join(rapid.SliceOfN(piece, 0, 5).Draw(t, "pieces"), "") })
	found := regexp.MustCompile(`^statement 1, Resource, .*: ("[^"]*") is covered by ("[^"]*")`)
	covered := 0
	rapid.Check(t, func(t *rapid.T) {
		p, q := "arn:aws:s3:::x"+text.Draw(t, "p"), "arn:aws:s3:::x"+text.Draw(t, "q")
		d, err := policy.Parse(fmt.Appendf(nil, `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"kms:X","Resource":[%q,%q]}]}`, p, q), policy.Identity)
		if err != nil {
			t.Skip(err)
		}
		for _, w := range policy.Lint(d, s3.Carries) {
			m := found.FindStringSubmatch(w.String())
			if m == nil {
				continue
			}
			covered++
			narrow, wide := q, p
			if m[1] == fmt.Sprintf("%q", p) && p != q {
				narrow, wide = p, q
			}
			if example := instance(t, narrow); !expression(wide).MatchString(example) {
				t.Fatalf("%s, but %q is an instance of %q", w, example, narrow)
			}
		}
	})
	if covered == 0 {
		t.Error("no entry covered another")
	}
}

// instance makes a text that a pattern matches.
func instance(t *rapid.T, pattern string) string {
	var b strings.Builder
	for _, part := range policy.ParsePattern(pattern, true, true) {
		switch part.Kind {
		case policy.Literal:
			b.WriteString(part.Text)
		case policy.Variable:
			b.WriteString("\x00" + part.Text)
		default:
			n := 1
			if part.Kind == policy.Any {
				n = rapid.IntRange(0, 3).Draw(t, "n")
			}
			for range n {
				b.WriteRune(rapid.SampledFrom([]rune("ab/é*")).Draw(t, "rune"))
			}
		}
	}
	return b.String()
}

func expression(pattern string) *regexp.Regexp {
	b := strings.Builder{}
	for _, part := range policy.ParsePattern(pattern, true, true) {
		switch part.Kind {
		case policy.Literal:
			b.WriteString(regexp.QuoteMeta(part.Text))
		case policy.Variable:
			b.WriteString(regexp.QuoteMeta("\x00" + part.Text))
		case policy.Any:
			b.WriteString("(?s:.*)")
		default:
			b.WriteString("(?s:.)")
		}
	}
	return regexp.MustCompile("^(?:" + b.String() + ")$")
}

// FuzzLint holds that no document makes lint fail, and that warnings are in the
// order of the text.
func FuzzLint(f *testing.F) {
	f.Add(in(allow(`"s3:GetObject"`, bucket, `"Null":{"s3:prefix":"true"}`)), uint8(0))
	f.Add(in(statement("Deny", `"NotPrincipal":"*","NotAction":"*","NotResource":"*"`)), uint8(3))
	f.Add(`{"Statement":[1]}`, uint8(1))
	f.Fuzz(func(t *testing.T, document string, kind uint8) {
		d := policy.ParseStored([]byte(document), policy.Kind(kind%6))
		got := policy.Lint(d, s3.Carries)
		if !slices.IsSortedFunc(got, func(a, b policy.Warning) int {
			if a.Pos.Line != b.Pos.Line {
				return a.Pos.Line - b.Pos.Line
			}
			return a.Pos.Column - b.Pos.Column
		}) {
			t.Errorf("out of order: %v", got)
		}
	})
}
