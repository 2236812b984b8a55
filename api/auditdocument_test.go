package api

import (
	"fmt"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/form"
)

func TestAFileInPlaceOfAPolicyIsAuditedByItsSize(t *testing.T) {
	t.Parallel()
	w, dir := audited(t)
	alice := w.user("alice")
	for _, file := range []string{`{"secret": "Kx7q"}`, "alice:Kx7q\n", "“Kx7q”"} {
		for _, caller := range []credentials{w.root, alice} {
			for _, a := range actions {
				for _, p := range a.params {
					switch {
					case !strings.HasSuffix(p.Name, "Policy") && !strings.HasSuffix(p.Name, "Document") && !strings.HasSuffix(p.Name, "PolicyInputList"):
					case p.Kind == form.List:
						w.call(caller, a.name, p.Name+".member.1", file)
					default:
						w.call(caller, a.name, p.Name, file)
					}
				}
			}
		}
		w.json(w.root, "POST", "/v1/explain", fmt.Sprintf(`{"user":"alice","policies":[%q,%q],"bucket_policy":%[2]q}`, allow("s3:GetObjectTagging", "*"), file))
		w.json(w.root, "PATCH", "/v1/settings", fmt.Sprintf(`{"service_control_policies":[%q]}`, file))
	}
	w.call(w.root, "CreatePolicy", "PolicyName", "mistyped", "PolicyDocument", `{"Statement": {"Action" "sts:GetSessionToken"}}`)

	var all strings.Builder
	for _, r := range w.recorded(dir) {
		text := fmt.Sprintln(r.Action, r.Parameters)
		if strings.Contains(text, "Kx7q") {
			t.Errorf("recorded: %s", text)
		}
		all.WriteString(text)
	}
	for _, want := range []string{"PolicyDocument:(18 bytes, not a policy)", "bucket_policy:(11 bytes", "s3:GetObjectTagging", "sts:GetSessionToken"} {
		if !strings.Contains(all.String(), want) {
			t.Errorf("no record has %s", want)
		}
	}
}
