package api

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/portable"
	"github.com/doorward/doorward/iam"
)

// TestFilesTakeNothingFromWhatTheyOnlyJoin has a set of files about identities that a person made
// ask for each thing that takes something from them, and for its counterpart that gives.
func TestFilesTakeNothingFromWhatTheyOnlyJoin(t *testing.T) {
	t.Parallel()
	some, all := allow("s3:GetObject", "arn:aws:s3:::photos/*"), allow("s3:Get* s3:PutObject", "arn:aws:s3:::photos/*")
	both := strings.Replace(some, `}]`, `},{"Effect":"Deny","Action":"s3:PutObject","Resource":"*"}]`, 1)
	text := func(s string) portable.Text { return portable.Text(s) }
	user := func(u portable.User) portable.Document {
		u.Name = "hand"
		return portable.Document{Users: []portable.User{u}}
	}
	inline := func(document string) portable.Document {
		return user(portable.User{Inline: []portable.Inline{{Name: "p0", Document: text(document)}}})
	}
	role := func(trust string, lasts uint32) portable.Document {
		return portable.Document{Roles: []portable.Role{{Name: "deploy", Trust: text(trust), MaxSession: lasts}}}
	}
	policy := func(document string) portable.Document {
		return portable.Document{Policies: []portable.Policy{{Name: "photos", Document: text(document)}}}
	}
	for name, row := range map[string]struct {
		files portable.Document
		takes bool
	}{
		"a secret is replaced":          {user(portable.User{Secret: "Battery-Staple"}), true},
		"a further key":                 {user(portable.User{Keys: []portable.Key{{ID: "FURTHER", Secret: "battery-staple"}}}), false},
		"a key is disabled":             {user(portable.User{Keys: []portable.Key{{ID: "FIRST", Secret: "first-secret", Disabled: true}}}), true},
		"the user is disabled":          {user(portable.User{Disabled: true}), true},
		"a boundary is set":             {user(portable.User{Boundary: "readonly"}), true},
		"files get another owner":       {user(portable.User{POSIX: portable.IDs(7, 7)}), true},
		"a tag has another value":       {user(portable.User{Tags: []portable.Tag{{Key: "TEAM", Value: "blue"}}}), true},
		"a further tag":                 {user(portable.User{Tags: []portable.Tag{{Key: "site", Value: "eu"}}}), false},
		"a further policy":              {user(portable.User{Policies: []string{"readonly"}}), false},
		"a further policy that denies":  {user(portable.User{Policies: []string{"frozen"}}), true},
		"into a group that denies":      {user(portable.User{Groups: []string{"frozen"}}), true},
		"into a group":                  {user(portable.User{Groups: []string{"staff"}}), false},
		"an inline policy is narrowed":  {inline(some), true},
		"an inline policy is widened":   {inline(allow("s3:*", "*")), false},
		"a policy is narrowed":          {policy(some), true},
		"a policy is widened":           {policy(allow("s3:*", "arn:aws:s3:::photos/*")), false},
		"a policy allows and denies":    {policy(both), true},
		"a role trusts somebody else":   {role(trustIn(home+"user/bob"), 7200), true},
		"sessions of a role are longer": {role(trustIn(home+"user/hand"), 10800), false},
		"sessions of a role end sooner": {role(trustIn(home+"user/hand"), 3600), true},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.must(w.root, "CreateUser", "UserName", "bob")
			w.must(w.root, "CreateUser", "UserName", "hand", "Tags.member.1.Key", "team", "Tags.member.1.Value", "red")
			w.must(w.root, "PutUserPolicy", "UserName", "hand", "PolicyName", "p0", "PolicyDocument", all)
			w.mustJSON(w.root, "PATCH", "/v1/users/hand", `{"posix":{"uid":1,"gid":1}}`)
			w.mustJSON(w.root, "PUT", "/v1/users/hand/secret-key", `{"secret_key":"Correct-Horse-1"}`)
			w.mustJSON(w.root, "POST", "/v1/users/hand/access-keys", `{"access_key_id":"FIRST","secret_access_key":"first-secret"}`)
			w.mustJSON(w.root, "PATCH", "/v1/settings", `{"keys_per_user":5}`)
			w.must(w.root, "CreatePolicy", "PolicyName", "photos", "PolicyDocument", all)
			w.must(w.root, "CreatePolicy", "PolicyName", "frozen", "PolicyDocument", deny("s3:Put*", "*"))
			for _, group := range []string{"staff", "frozen"} {
				w.must(w.root, "CreateGroup", "GroupName", group)
			}
			w.must(w.root, "AttachGroupPolicy", "GroupName", "frozen", "PolicyArn", home+"policy/frozen")
			w.must(w.root, "CreateRole", "RoleName", "deploy", "AssumeRolePolicyDocument", trustIn(home+"user/hand"), "MaxSessionDuration", "7200")

			before := w.store.View().Sum()
			in := from(portable.SetSource("team"), row.files)
			in.Exact, in.Prune = true, true
			plan, a := w.imports(in)
			if !row.takes {
				if !plan.Applied {
					t.Errorf("refused: %s", a.body)
				}
				return
			}
			w.want(a, 409, "EntityAlreadyExists")
			if !strings.Contains(a.message, "--adopt '") || w.store.View().Sum() != before {
				t.Errorf("taken, or no remedy told: %s", a.message)
			}
			in.Adopt = []string{"*/*"}
			if plan, a := w.imports(in); !plan.Applied {
				t.Errorf("adopted: %s", a.body)
			}
		})
	}
}

// TestToAdoptIsWorthToCreateAndDelete puts identities of others into a set that somebody else prunes.
func TestToAdoptIsWorthToCreateAndDelete(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.must(w.root, "CreateUser", "UserName", "victim", "Path", "/team/")
	w.must(w.root, "CreateGroup", "GroupName", "victims")
	w.must(w.root, "CreatePolicy", "PolicyName", "victim", "PolicyDocument", allow("s3:*", "*"))
	w.must(w.root, "CreateRole", "RoleName", "victim", "AssumeRolePolicyDocument", trustRoot)
	all := map[string]portable.Document{
		"User":   {Users: []portable.User{{Name: "victim"}}},
		"Group":  {Groups: []portable.Group{{Name: "victims"}}},
		"Policy": {Policies: []portable.Policy{{Name: "victim", Document: portable.Text(allow("s3:*", "*"))}}},
		"Role":   {Roles: []portable.Role{{Name: "victim", Trust: portable.Text(trustRoot)}}},
	}
	const rest = "doorward:Import iam:Get* iam:UpdateAssumeRolePolicy iam:CreatePolicyVersion "
	for kind, d := range all {
		for name, row := range map[string]struct {
			rights string
			may    bool
		}{
			"reader":  {allow(rest, "*"), false},
			"creator": {allow(rest+"iam:Create"+kind, "*"), false},
			"at-root": {allow(rest+"iam:Create"+kind+" iam:Delete"+kind, home+strings.ToLower(kind)+"/other/*"), false},
			"both":    {allow(rest+"iam:Create"+kind+" iam:Delete"+kind, "*"), true},
		} {
			in := portable.Import{DryRun: true, Adopt: []string{"*/*"}, Document: d}
			in.Format, in.Source = portable.Format, portable.SetSource("pipeline")
			body, err := json.Marshal(in)
			if err != nil {
				t.Fatal(err)
			}
			by := w.user(name+kind, row.rights, allow("doorward:Import", "*"))
			var plan portable.Plan
			if a := w.json(by, "POST", "/v1/import", string(body)); json.Unmarshal([]byte(a.body), &plan) != nil || len(plan.Items) != 1 {
				t.Fatalf("%s of a %s: %s", name, kind, a.body)
			}
			if may := plan.Items[0].Action == portable.Update; may != row.may || !may && !strings.HasPrefix(plan.Items[0].Reason, string(iam.AccessDenied)) {
				t.Errorf("%s of a %s: %+v", name, kind, plan.Items[0])
			}
		}
	}
}
