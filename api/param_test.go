package api

import (
	"strings"
	"testing"

	"github.com/doorward/doorward/api/form"
)

func TestParametersAreRefusedInTheWordsOfAWS(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("a", 2000)
	for _, row := range []struct {
		name, action string
		form         form.Values
		want         string // empty: accepted
	}{
		{"all that CreateUser takes", "CreateUser",
			form.Values{"UserName": "alice", "Path": "/eng/", "Tags.member.1.Key": "team", "Tags.member.1.Value": ""}, ""},
		{"an empty list is sent as its name", "CreateUser", form.Values{"UserName": "alice", "Tags": ""}, ""},
		{"a user without a name", "CreateUser", form.Values{},
			"ValidationError: 1 validation error detected: Value at 'userName' failed to satisfy constraint: Member must not be null"},
		{"several violations are one refusal", "CreateUser", form.Values{"UserName": long, "Tags.member.1.Key": "k"},
			"ValidationError: 2 validation errors detected: Value at 'userName' failed to satisfy constraint: Member must have length less than or equal to 64; " +
				"Value at 'tags.1.member.value' failed to satisfy constraint: Member must not be null"},
		{"a name with a slash", "CreateUser", form.Values{"UserName": "a/b"},
			"ValidationError: The specified value for userName is invalid. It must contain only alphanumeric characters and/or the following: +=,.@_-"},
		{"a name with letters outside of ASCII", "CreateUser", form.Values{"UserName": "zoë"},
			"ValidationError: The specified value for userName is invalid. It must contain only alphanumeric characters and/or the following: +=,.@_-"},
		{"a policy with typographic quotation marks", "CreatePolicy", form.Values{"PolicyName": "a", "PolicyDocument": "{\n “Version”: 1}"},
			"ValidationError: The specified value for policyDocument is invalid. It must contain only printable ASCII characters. At line 2, column 2, there is U+201C '“'."},
		{"a policy with a byte-order mark", "CreatePolicy", form.Values{"PolicyName": "a", "PolicyDocument": "\ufeff{}"},
			"ValidationError: The specified value for policyDocument is invalid. It must contain only printable ASCII characters. At line 1, column 1, there is U+FEFF."},
		{"a path without its last slash", "CreateUser", form.Values{"UserName": "a", "Path": "/eng"},
			"ValidationError: The specified value for path is invalid. It must begin and end with / and contain only alphanumeric characters and/or / characters."},
		{"tags that differ in case only", "CreateUser",
			form.Values{"UserName": "a", "Tags.member.1.Key": "k", "Tags.member.1.Value": "", "Tags.member.2.Key": "K", "Tags.member.2.Value": ""},
			"InvalidInput: Duplicate tag keys found. Please note that Tag keys are case insensitive."},
		{"a parameter of another action", "CreateUser", form.Values{"UserName": "a", "GroupName": "g"},
			"InvalidQueryParameter: The parameter GroupName is not supported by CreateUser."},
		{"a field that tags do not have", "CreateUser", form.Values{"UserName": "a", "Tags.member.1.Name": "k"},
			"InvalidQueryParameter: The parameter Tags.member.1.Name is not supported by CreateUser."},
		{"parameters of presigned requests belong to every action", "GetUser", form.Values{"X-Amz-Signature": "0", "x-amz-date": "0"}, ""},
		{"DeleteUser words a missing name otherwise", "DeleteUser", form.Values{},
			"MissingParameter: The request must contain the parameter UserName."},
		{"a page of none", "ListUsers", form.Values{"MaxItems": "0"},
			"ValidationError: 1 validation error detected: Value at 'maxItems' failed to satisfy constraint: Member must have value greater than or equal to 1"},
		{"a page that is no number", "ListUsers", form.Values{"MaxItems": "ten"}, "MalformedInput: "},
		{"a status that there is none of", "UpdateAccessKey", form.Values{"AccessKeyId": "AKIAIOSFODNN7EXAMPLE", "Status": "Off"},
			"ValidationError: 1 validation error detected: Value 'Off' at 'status' failed to satisfy constraint: Member must satisfy enum value set: [Active, Inactive]"},
		{"STS repeats the value", "AssumeRole", form.Values{"RoleSessionName": "a b"},
			`ValidationError: 1 validation error detected: Value 'a b' at 'roleSessionName' failed to satisfy constraint: Member must satisfy regular expression pattern: [\w+=,.@-]*`},
		{"what is not implemented is not passed over", "AssumeRole", form.Values{"TokenCode": "123456"},
			"InvalidQueryParameter: The parameter TokenCode is not supported by AssumeRole."},
		{"nested lists", "SimulateCustomPolicy",
			form.Values{"PolicyInputList.member.1": "{}", "ActionNames.member.1": "s3:GetObject", "ContextEntries.member.1.ContextKeyValues.member.1": "v"}, ""},
		{"a list inside a list that there is none of", "SimulateCustomPolicy",
			form.Values{"PolicyInputList.member.1": "{}", "ActionNames.member.1": "s3:GetObject", "ContextEntries.member.1.Values.member.1": "v"},
			"InvalidQueryParameter: The parameter ContextEntries.member.1.Values.member.1 is not supported by SimulateCustomPolicy."},
	} {
		t.Run(row.name, func(t *testing.T) {
			row.form["Action"] = row.action
			err := form.Validate(row.form, actions[row.action].params)
			if got := errorText(err); got != row.want {
				t.Errorf("got  %s\nwant %s", got, row.want)
			}
		})
	}
}

func errorText(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}

func TestADescriptionIsTextInAnyLanguage(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	const text = "Für 10 € – 日本語"
	w.must(w.root, "CreatePolicy", "PolicyName", "p", "PolicyDocument", allow("s3:*", "*"), "Description", text)
	w.mustJSON(w.user("alice"), "POST", "/v1/service-accounts", `{"description":"`+text+`"}`)
	w.want(w.call(w.root, "CreatePolicy", "PolicyName", "q", "PolicyDocument", allow("s3:*", "*"), "Description", "a\x1b[31m"), 400, "ValidationError")
	w.want(w.call(w.root, "CreateRole", "RoleName", "r", "AssumeRolePolicyDocument", trustRoot, "Description", text), 400, "ValidationError")
}
