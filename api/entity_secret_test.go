package api

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/form"
	"github.com/doorward/doorward/api/portable"
)

// TestOneRuleForSecrets gives the same secrets on every way that takes one: user create and
// the console (POST and PUT of /v1), the AWS tools, imports and apply.
func TestOneRuleForSecrets(t *testing.T) {
	t.Parallel()
	ways := map[string]func(w *world, name, secret string) (answer, credentials){
		"user create": func(w *world, name, secret string) (answer, credentials) {
			return w.json(w.root, "POST", "/v1/users", secretFields("name", name, "secret_key", secret)), credentials{name, secret, ""}
		},
		"another secret": func(w *world, name, secret string) (answer, credentials) {
			w.mustJSON(w.root, "POST", "/v1/users", secretFields("name", name))
			return w.json(w.root, "PUT", "/v1/users/"+name+"/secret-key", secretFields("secret_key", secret)), credentials{name, secret, ""}
		},
		"ChangePassword": func(w *world, name, secret string) (answer, credentials) {
			w.mustJSON(w.root, "POST", "/v1/users", secretFields("name", name, "secret_key", "Correct-horse-9"))
			w.must(w.root, "AttachUserPolicy", "UserName", name, "PolicyArn", "arn:aws:iam::aws:policy/IAMUserChangePassword")
			return w.call(credentials{name, "Correct-horse-9", ""}, "ChangePassword", "OldPassword", "Correct-horse-9", "NewPassword", secret), credentials{name, secret, ""}
		},
		"a key from elsewhere": func(w *world, name, secret string) (answer, credentials) {
			w.mustJSON(w.root, "POST", "/v1/users", secretFields("name", name))
			return w.json(w.root, "POST", "/v1/users/"+name+"/access-keys", secretFields("access_key_id", "KEY"+name, "secret_access_key", secret)), credentials{"KEY" + name, secret, ""}
		},
	}
	for _, source := range []string{"minio:eu", portable.SetSource("site")} {
		ways["an import from "+source] = func(w *world, name, secret string) (answer, credentials) {
			_, a := w.imported(w.root, false, portable.Document{Source: source, Users: []portable.User{{Name: name, Secret: secret}}})
			return a, credentials{name, secret, ""}
		}
		ways["a service account from "+source] = func(w *world, name, secret string) (answer, credentials) {
			_, a := w.imported(w.root, false, portable.Document{Source: source, Users: []portable.User{{Name: name}},
				ServiceAccounts: []portable.ServiceAccount{{ID: "KEY" + name, Secret: secret, Parent: name}}})
			return a, credentials{"KEY" + name, secret, ""}
		}
	}
	for way, give := range ways {
		w := newWorld(t)
		for n, secret := range []string{"Correct horse 9", "Grüße für 2 €", "Aa9" + strings.Repeat("x", 200), "Aa9" + strings.Repeat("ü", (maxSecret-3)/2), `Aa9"<&>'\%+/=`} {
			a, c := give(w, fmt.Sprint("good", n), secret)
			if a.status != 200 {
				t.Errorf("%s refuses %q: %s", way, secret, a.body)
				continue
			}
			w.must(c, "GetCallerIdentity")
		}
		for n, secret := range []string{"Aa9" + strings.Repeat("x", maxSecret), "Correct\nhorse9", "Correct\x00horse9"} {
			if a, _ := give(w, fmt.Sprint("bad", n), secret); a.status != 400 {
				t.Errorf("%s takes %q: %d %s", way, secret, a.status, a.body)
			}
		}
	}
}

// secretFields returns names and values as a JSON object.
func secretFields(pairs ...string) string {
	o := map[string]string{}
	for i := 0; i < len(pairs); i += 2 {
		o[pairs[i]] = pairs[i+1]
	}
	text, _ := json.Marshal(o) // texts alone: it cannot fail
	return string(text)
}

// TestWhiteSpaceOfSessionPoliciesDoesNotCount has one at the limit, written over many lines.
func TestWhiteSpaceOfSessionPoliciesDoesNotCount(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	bob := w.user("bob")
	role := w.roleFor("deploy", arnOf+"bob", "")
	policyOf := func(size int) string {
		short := allow("s3:GetObject", "arn:aws:s3:::bucket/")
		full := strings.Replace(short, "bucket/", "bucket/"+strings.Repeat("x", size-len(short)), 1)
		return strings.ReplaceAll(full, ",", ","+strings.Repeat(" \n\t", 500))
	}
	ask := func(size int) answer {
		return w.call(bob, "AssumeRole", "RoleArn", role, "RoleSessionName", "session", "Policy", policyOf(size))
	}
	if a := ask(form.MaxSessionPolicy); a.text("PackedPolicySize") != "100" {
		t.Errorf("a policy at the limit: %s", a.body)
	}
	if a := ask(form.MaxSessionPolicy + 1); a.status != 400 {
		t.Errorf("a policy beyond the limit: %s", a.body)
	}
}
