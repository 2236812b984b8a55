package api

import (
	"fmt"
	"strings"
	"testing"
)

func TestPoliciesAreListedWithWhatIsWrong(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.user("alice")
	for name, document := range map[string]string{
		"good": allow("s3:GetObject", "arn:aws:s3:::photos/*"), "misspelt": allow("s3:GetObjects", "arn:aws:s3:::photos/*"),
		"half": strings.Replace(allow("s3:GetObjects", "*"), `[{`, `[{"Effect":"Allow","Action":"s3:GetObject","Resource":"arn:aws:s3:::photos/*"},{`, 1),
	} {
		w.must(w.root, "CreatePolicy", "PolicyName", name, "PolicyDocument", document)
	}
	w.must(w.root, "AttachUserPolicy", "UserName", "alice", "PolicyArn", "arn:aws:iam::"+string(account)+":policy/good")
	w.must(w.root, "PutUserPermissionsBoundary", "UserName", "alice", "PermissionsBoundary", "arn:aws:iam::"+string(account)+":policy/good")
	said := map[string]string{}
	for _, p := range w.mustJSON(w.root, "GET", "/v1/policies?MaxItems=1000", "")["policies"].([]any) {
		p := p.(map[string]any)
		said[p["policy"].(string)] = fmt.Sprintf("%v holders, %v warnings, idle %v, built in %v, %v of %v", p["holders"], p["warnings"], p["idle"], p["builtin"], p["version"], p["versions"])
	}
	for name, want := range map[string]string{
		"good":          "2 holders, 0 warnings, idle false, built in false, v1 of 1",
		"misspelt":      "0 holders, 2 warnings, idle true, built in false, v1 of 1",
		"half":          "0 holders, 2 warnings, idle false, built in false, v1 of 1",
		"administrator": "0 holders, 0 warnings, idle false, built in true, v1 of 1",
	} {
		if said[name] != want {
			t.Errorf("%s: %s, want %s", name, said[name], want)
		}
	}
	w.shows("policies", "policy", map[string]string{"custom": "[good half misspelt]", "warnings": "[half misspelt]", "idle": "[half misspelt]"})
}
