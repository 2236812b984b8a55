package api

import (
	"strings"
	"testing"

	"github.com/doorward/doorward/api/form"
	"github.com/doorward/doorward/iam"
)

func TestAnErrorHasItsReasonWhateverTheNames(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	const attached, versioned = "arn:aws:iam::000000000000:policy/versions", "arn:aws:iam::000000000000:policy/attached"
	document := allow("s3:GetObject", "*")
	tenant := w.withAccount("physics")
	w.must(w.root, "CreateUser", "UserName", "ann")
	w.must(w.root, "CreatePolicy", "PolicyName", "versions", "PolicyDocument", document)
	w.must(w.root, "AttachUserPolicy", "UserName", "ann", "PolicyArn", attached)
	w.must(w.root, "CreatePolicy", "PolicyName", "attached", "PolicyDocument", document)
	for range 4 {
		w.must(w.root, "CreatePolicyVersion", "PolicyArn", versioned, "PolicyDocument", document)
	}
	for want, a := range map[iam.Reason]answer{
		"":                          w.call(w.root, "DeletePolicy", "PolicyArn", attached),
		iam.ReasonPolicyHasVersions: w.call(w.root, "DeletePolicy", "PolicyArn", versioned),
		iam.ReasonVersionLimit:      w.call(w.root, "CreatePolicyVersion", "PolicyArn", versioned, "PolicyDocument", document),
		iam.ReasonNoSuchUser:        w.json(w.root, "GET", "/v1/users/group", ""),
		iam.ReasonNoSuchGroup:       w.call(w.root, "AddUserToGroup", "UserName", "ann", "GroupName", "user"),
		iam.ReasonNoSuchRole:        w.call(w.root, "GetRole", "RoleName", "ann"),
		iam.ReasonNoSuchAccount:     w.json(w.root, "GET", "/v1/accounts/chemistry", ""),
		iam.ReasonOperatorOnly:      w.json(tenant, "GET", "/v1/settings", ""),
		iam.ReasonUnknownField:      w.json(w.root, "POST", "/v1/users", `{"nmae":"bob"}`),
	} {
		if got := iam.Reason(a.header.Get(iam.ReasonHeader)); a.status < 400 || got != want {
			t.Errorf("the reason is %q, want %q: %d %s", got, want, a.status, a.body)
		}
	}
}

func TestAValidationErrorNamesItsPlace(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	const misspelled = "{\"Version\":\"2012-10-17\",\n\"Statement\":[{\"Effect\":\"line 9, column 9\"}]}"
	for want, a := range map[string]answer{
		"UserName ":          w.call(w.root, "CreateUser", "UserName", "path is invalid"),
		"Path ":              w.call(w.root, "CreateUser", "UserName", "ann", "Path", "/"+strings.Repeat("a", 600)+"/"),
		" 2:24":              w.call(w.root, "CreatePolicy", "PolicyName", "p", "PolicyDocument", misspelled),
		"PolicyDocument 2:2": w.call(w.root, "CreatePolicy", "PolicyName", "p", "PolicyDocument", "{\n \u201c}"),
		" ":                  w.call(w.root, "GetUser", "UserName", "nobody"),
	} {
		if got := a.header.Get(form.ParameterHeader) + " " + a.header.Get(form.PositionHeader); a.status < 400 || got != want {
			t.Errorf("the place is %q, want %q: %d %s", got, want, a.status, a.body)
		}
	}
	if a := w.json(w.root, "POST", "/v1/users", `{"name":"a b"}`); a.header.Get(form.ParameterHeader) != "UserName" {
		t.Errorf("/v1 names the parameter %q: %s", a.header.Get(form.ParameterHeader), a.body)
	}
}
