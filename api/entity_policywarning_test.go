package api

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/portable"
)

func warningsOf(t *testing.T, a answer) (warnings []string) {
	t.Helper()
	header := a.header.Get("X-Doorward-Warnings")
	if header == "" {
		return nil
	}
	if len(header) > maxWarnings {
		t.Errorf("the header has %d bytes", len(header))
	}
	if err := json.Unmarshal([]byte(header), &warnings); err != nil {
		t.Errorf("%s: %v", header, err)
	}
	return warnings
}

func TestWarningsComeWithTheAnswerWhenAPolicyIsSaved(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.must(w.root, "CreateUser", "UserName", "alice")
	w.must(w.root, "CreateGroup", "GroupName", "staff")
	misspelt := allow("s3:GetObjects", "*")
	const trust = `{"Statement":[{"Effect":"Allow","Principal":{"AWS":"000000000000"},"Action":"sts:AssumeRole"}]}`
	const reports = "arn:aws:iam::000000000000:policy/reports"
	for _, call := range [][]string{
		{"CreatePolicy", "PolicyName", "reports", "PolicyDocument", misspelt},
		{"CreatePolicyVersion", "PolicyArn", reports, "PolicyDocument", misspelt},
		{"PutUserPolicy", "UserName", "alice", "PolicyName", "p", "PolicyDocument", misspelt},
		{"PutGroupPolicy", "GroupName", "staff", "PolicyName", "p", "PolicyDocument", misspelt},
		{"CreateRole", "RoleName", "backup", "AssumeRolePolicyDocument", trust},
		{"UpdateAssumeRolePolicy", "RoleName", "backup", "PolicyDocument", trust},
		{"PutRolePolicy", "RoleName", "backup", "PolicyName", "p", "PolicyDocument", misspelt},
	} {
		got := warningsOf(t, w.must(w.root, call[0], call[1:]...))
		if text := strings.Join(got, "\n"); !strings.Contains(text, "did you mean s3:GetObject?") && !strings.Contains(text, "there is no Version") {
			t.Errorf("%s: warnings %q", call[0], got)
		}
	}
	if got := warningsOf(t, w.must(w.root, "PutUserPolicy", "UserName", "alice", "PolicyName", "p", "PolicyDocument", allow("s3:GetObject", "*"))); got != nil {
		t.Errorf("warnings about a good policy: %q", got)
	}
	rails := `{"guard_rails":[[` + quote(allow("*", "*")) + `,` + quote(misspelt) + `]]}`
	for i, want := range []int{2, 0} { // one that stays as it is says nothing new
		if got := warningsOf(t, w.json(w.root, "PATCH", "/v1/settings", rails)); len(got) != want {
			t.Errorf("saved %d times: warnings %q, want %d", i+1, got, want)
		}
	}
}

// TestWarningsComeWithEveryWayToSaveAPolicy has the ways that are no calls of the IAM API.
func TestWarningsComeWithEveryWayToSaveAPolicy(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	misspelt, alice := allow("s3:GetObjects", "*"), w.user("alice")
	w.s3(w.root, "PUT", "/photos", "")
	for name, got := range map[string]answer{
		"a service account": w.json(alice, "POST", "/v1/service-accounts", `{"policy":`+quote(misspelt)+`}`),
		"a bucket":          w.s3(w.root, "PUT", "/photos?policy", `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":"*","Action":"s3:GetObjects","Resource":"arn:aws:s3:::photos/*"}]}`),
		"a session":         w.call(alice, "AssumeRole", "Policy", misspelt),
		"an import":         w.json(w.root, "POST", "/v1/import", `{"format":"doorward/1","policies":[{"name":"p","document":`+misspelt+`}],"groups":[{"name":"g","inline_policies":[{"name":"i","document":`+misspelt+`}]}]}`),
	} {
		warned := strings.Join(warningsOf(t, got), "\n")
		if name == "an import" {
			warned = got.body
		}
		if want := "did you mean s3:GetObject?"; got.status >= 300 || !strings.Contains(warned, want) {
			t.Errorf("%s: %d %s, warnings %q", name, got.status, got.body, warned)
		}
	}
}

// TestATrustPolicyNamesSomebody: whoever gets the name later would get the role.
func TestATrustPolicyNamesSomebody(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.user("ann")
	trust := func(user string) string {
		return `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"AWS":"` + arnOf + user + `"},"Action":"sts:AssumeRole"}]}`
	}
	const nobody = "user/bob at line 1, column 75 is a user who does not exist"
	w.must(w.root, "CreateRole", "RoleName", "reader", "AssumeRolePolicyDocument", trust("ann"))
	for _, call := range [][]string{
		{"CreateRole", "RoleName", "writer", "AssumeRolePolicyDocument", trust("bob")},
		{"UpdateAssumeRolePolicy", "RoleName", "reader", "PolicyDocument", trust("bob")},
	} {
		a := w.call(w.root, call[0], call[1:]...)
		w.want(a, 400, "MalformedPolicyDocument")
		if !strings.Contains(a.message, "Invalid principal in policy") || !strings.Contains(a.message, nobody) {
			t.Errorf("%s says %s", call[0], a.message)
		}
	}
	checked := w.mustJSON(w.root, "POST", "/v1/policies/check", `{"kind":"trust","document":`+quote(trust("bob"))+`}`)
	if problem, _ := checked["problem"].(string); !strings.Contains(problem, nobody) {
		t.Errorf("the check says %v", checked)
	}
	d := portable.Document{Roles: []portable.Role{{Name: "imported", Trust: portable.Text(trust("bob"))}, {Name: "reader", Trust: portable.Text(trust("bob"))}}}
	if plan, a := w.imports(portable.Import{Document: d}); plan.Applied || !strings.Contains(a.message, nobody) {
		t.Errorf("an import says %s", a.body)
	}
	d.Users = []portable.User{{Name: "bob"}}
	if plan, a := w.imports(portable.Import{Document: d}); !plan.Applied {
		t.Errorf("an import that has the user says %s", a.body)
	}
}

// TestEveryPartOfAnImportKnowsWhomItTrusts: a large document is planned and imported in parts, here of one identity.
func TestEveryPartOfAnImportKnowsWhomItTrusts(t *testing.T) {
	t.Parallel()
	role := func(name, trusts string) portable.Role {
		return portable.Role{Name: name, Trust: portable.Text(trustIn(trusts))}
	}
	d := portable.Document{
		Roles: []portable.Role{
			role("first", home+"role/second"), role("second", "arn:aws:sts::000000000000:assumed-role/third/s1"), role("third", home+"user/eng/bob"), role("self", home+"role/self"),
		},
		Users: []portable.User{{Name: "bob", Path: "/eng/"}},
	}
	planned, index := newWorld(t), d.Index()
	done := newWorld(t)
	for _, step := range d.Steps(1, 1<<20) {
		if plan, a := planned.imports(portable.Import{Document: step, DryRun: true, Given: index.Given(&step)}); plan.Count(portable.Create) != 1 {
			t.Errorf("the plan of a part is %s", a.body)
		}
		if plan, a := done.imports(portable.Import{Document: step}); !plan.Applied {
			t.Errorf("a part is refused: %s", a.body)
		}
	}
	mutual := portable.Document{Roles: []portable.Role{role("left", home+"role/right"), role("right", home+"role/left"), role("apart", home+"role/left")}}
	for _, step := range mutual.Steps(1, 1<<20) {
		if plan, a := done.imports(portable.Import{Document: step}); !plan.Applied {
			t.Errorf("roles that trust each other are refused: %s", a.body)
		}
	}
	lost := portable.Document{Roles: []portable.Role{role("heir", home+"role/none"), role("child", home+"role/heir")}}
	if plan, a := done.imports(portable.Import{Document: lost, DryRun: true}); plan.Count(portable.Refuse) != 2 {
		t.Errorf("a role that trusts one which is refused: %s", a.body)
	}
}

func TestWarningsFitAHeader(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.must(w.root, "CreateUser", "UserName", "alice")
	var buckets []string
	for i := range 40 {
		buckets = append(buckets, fmt.Sprintf(`arn:aws:s3:::g\u00ebt\ud83d\ude00%d/`, i))
	}
	document := `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"s3:GetObject","Resource":["` + strings.Join(buckets, `","`) + `"]}]}`
	got := warningsOf(t, w.must(w.root, "PutUserPolicy", "UserName", "alice", "PolicyName", "p", "PolicyDocument", document))
	if len(got) < 2 || !strings.Contains(got[0], "gët😀0") || !strings.HasSuffix(got[len(got)-1], "more: see `doorward policy lint`") {
		t.Errorf("warnings %q", got)
	}
}
