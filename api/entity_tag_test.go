package api

import (
	"strings"
	"testing"

	"github.com/doorward/doorward/api/portable"
)

// TestCreateWithTagsNeedsTagPermission: whoever may create something, but not tag it, would otherwise give it the tags
// by which policies allow.
func TestCreateWithTagsNeedsTagPermission(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	creates := w.user("creates", allow("iam:* doorward:Import", "*"), deny("iam:Tag*", "*"))
	red := strings.Replace(allow("iam:Tag*", "*"), `"Resource"`, `"Condition":{"StringEquals":{"aws:RequestTag/team":"red"},"ForAllValues:StringEquals":{"aws:TagKeys":"team"}},"Resource"`, 1)
	onlyRed := w.user("only-red", allow("iam:Create* doorward:Import", "*"), red)
	tag := func(key, value string) []string {
		return []string{"Tags.member.1.Key", key, "Tags.member.1.Value", value}
	}
	for name, pairs := range map[string][]string{
		"CreateUser":                  {"UserName", "NEW"},
		"CreateRole":                  {"RoleName", "NEW", "AssumeRolePolicyDocument", trustRoot},
		"CreatePolicy":                {"PolicyName", "NEW", "PolicyDocument", allow("s3:*", "*")},
		"CreateInstanceProfile":       {"InstanceProfileName", "NEW"},
		"CreateOpenIDConnectProvider": {"Url", "https://NEW.example.com", "ThumbprintList.member.1", strings.Repeat("a", 40)},
	} {
		t.Run(name, func(t *testing.T) {
			call := func(who credentials, called string, more []string) answer {
				named := append([]string{}, pairs...)
				named[1] = strings.Replace(named[1], "NEW", called, 1)
				return w.call(who, name, append(named, more...)...)
			}
			w.want(call(creates, "one", tag("team", "red")), 403, "AccessDenied")
			w.want(call(creates, "one", nil), 200, "")
			w.want(call(onlyRed, "two", tag("team", "blue")), 403, "AccessDenied")
			w.want(call(onlyRed, "two", tag("job", "red")), 403, "AccessDenied")
			w.want(call(onlyRed, "two", tag("team", "red")), 200, "")
		})
	}
	t.Run("POST /v1/users", func(t *testing.T) {
		body := func(team string) string { return `{"name":"three","tags":[{"key":"team","value":"` + team + `"}]}` }
		w.want(w.json(creates, "POST", "/v1/users", body("red")), 403, "AccessDenied")
		w.want(w.json(onlyRed, "POST", "/v1/users", body("blue")), 403, "AccessDenied")
		w.want(w.json(onlyRed, "POST", "/v1/users", body("red")), 200, "")
	})
	t.Run("import", func(t *testing.T) {
		tags := []portable.Tag{{Key: "team", Value: "red"}}
		d := portable.Document{
			Users:    []portable.User{{Name: "four", Tags: tags}},
			Roles:    []portable.Role{{Name: "four", Tags: tags, Trust: trustRoot}},
			Policies: []portable.Policy{{Name: "four", Tags: tags, Document: portable.Text(allow("s3:*", "*"))}},
		}
		for _, row := range []struct {
			who     credentials
			refused int
		}{{creates, 3}, {onlyRed, 0}} {
			plan, a := w.imported(row.who, true, d)
			w.want(a, 200, "")
			if plan.Count(portable.Refuse) != row.refused {
				t.Errorf("%d refused, want %d: %v", plan.Count(portable.Refuse), row.refused, planned(plan))
			}
		}
	})
}
