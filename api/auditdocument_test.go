package api

import (
	"fmt"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/form"
	"github.com/doorward/doorward/iam"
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

// documentFields returns the names of the fields of a request that hold policies or their names.
func documentFields(t reflect.Type) (names []string) {
	for f := range t.Fields() {
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		if f.Anonymous {
			names = append(names, documentFields(f.Type)...)
		} else if policyWords.MatchString(name) && f.Type != reflect.TypeFor[iam.ARN]() && f.Type.Kind() != reflect.Uint32 {
			names = append(names, name)
		}
	}
	return names
}

func TestNoFieldForAPolicyAuditsAKeyFile(t *testing.T) {
	t.Parallel()
	w, dir := audited(t)
	file, fields := quote(`{"secret_access_key": "Kx7q"}`), 0
	for _, r := range v1Routes {
		method, path, _ := strings.Cut(regexp.MustCompile(`\{\w+\}`).ReplaceAllString(r.Pattern, "000000000000"), " ")
		for _, name := range documentFields(r.in) {
			for _, value := range []string{file, "[" + file + "]", "[[" + file + "]]"} {
				w.json(w.root, method, path, fmt.Sprintf(`{%q:%s}`, name, value))
			}
			fields++
		}
	}
	records := w.recorded(dir)
	for _, r := range records {
		if text := fmt.Sprintln(r.Action, r.Parameters); strings.Contains(text, "Kx7q") {
			t.Errorf("recorded: %s", text)
		}
	}
	if fields < 10 || len(records) < 3*fields {
		t.Errorf("%d fields, %d records", fields, len(records))
	}
}

func TestABodyWithASurplusBraceIsRejected(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for _, rest := range []string{"}", "]", " {}", ",", "x"} {
		w.want(w.json(w.root, "POST", "/v1/users", `{"name":"ann"}`+rest), 400, "InvalidInput")
	}
	w.mustJSON(w.root, "POST", "/v1/users", `{"name":"ann"}`+" \r\n")
}
