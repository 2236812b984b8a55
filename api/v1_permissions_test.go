package api

import (
	"fmt"
	"slices"
	"testing"
)

func TestPermissionsComeWithTheirSource(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	alice := w.user("alice", allow("s3:GetObject", "*"))
	w.must(w.root, "CreateGroup", "GroupName", "analysts")
	w.must(w.root, "PutGroupPolicy", "GroupName", "analysts", "PolicyName", "own", "PolicyDocument", allow("s3:ListBucket", "*"))
	w.must(w.root, "AttachGroupPolicy", "GroupName", "analysts", "PolicyArn", "arn:aws:iam::000000000000:policy/readonly")
	w.must(w.root, "AddUserToGroup", "GroupName", "analysts", "UserName", "alice")
	w.must(w.root, "AttachUserPolicy", "UserName", "alice", "PolicyArn", "arn:aws:iam::aws:policy/self-service")
	w.must(w.root, "PutUserPermissionsBoundary", "UserName", "alice", "PermissionsBoundary", "arn:aws:iam::000000000000:policy/readwrite")
	w.mustJSON(w.root, "PATCH", "/v1/settings", `{"guard_rails":[[`+quote(allow("*", "*"))+`]]}`)
	want := []string{
		"direct  self-service arn:aws:iam::aws:policy/self-service", "inline  p0 ",
		"group analysts readonly arn:aws:iam::000000000000:policy/readonly", "group analysts own ",
		"boundary  readwrite arn:aws:iam::000000000000:policy/readwrite", "service-control  level 1, policy 1 ",
	}
	for _, who := range []credentials{w.root, alice, sessionOf(w.must(alice, "AssumeRole", "RoleSessionName", "console"))} {
		var got []string
		for _, p := range w.mustJSON(who, "GET", "/v1/users/Alice/permissions", "")["permissions"].([]any) {
			p := p.(map[string]any)
			text := func(name string) string { s, _ := p[name].(string); return s }
			got = append(got, fmt.Sprint(text("source"), " ", text("group"), " ", text("policy"), " ", text("arn")))
		}
		if !slices.Equal(got, want) {
			t.Errorf("permissions\n%q\nwant\n%q", got, want)
		}
	}
	w.want(w.json(w.user("bob"), "GET", "/v1/users/alice/permissions", ""), 403, "AccessDenied")
	w.want(w.json(w.root, "GET", "/v1/users/nobody/permissions", ""), 404, "NoSuchEntity")
}
