package api

import (
	"strings"
	"testing"
)

// TestAnExplicitDenyHidesInLists: whom nobody may ask about by name is in no list about everybody either.
func TestAnExplicitDenyHidesInLists(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	ceo := w.user("ceo", allow("s3:* sts:*", "*"))
	w.mustJSON(ceo, "POST", "/v1/service-accounts", `{"access_key_id":"CEOSOWN","secret_access_key":"Battery-Staple"}`)
	w.must(ceo, "GetSessionToken")
	w.mustJSON(w.user("dan", allow("s3:* sts:*", "*")), "POST", "/v1/service-accounts", `{"access_key_id":"DANSOWN","secret_access_key":"Battery-Staple"}`)
	auditor := w.user("auditor", allow("*", "*"))
	denied := w.user("denied", allow("*", "*"), deny("iam:* doorward:*", "arn:aws:iam::*:user/ceo"))
	for path, told := range map[string]string{
		"/v1/service-accounts?all=true": `"CEOSOWN"`,
		"/v1/sessions":                  `user/ceo"`,
		"/v1/access-keys":               `"user":"ceo"`,
		"/v1/access?resource=photos":    `"ceo"`,
		"/v1/users?search=ceo":          `"status"`,
	} {
		if a := w.json(auditor, "GET", path, ""); !strings.Contains(a.body, told) {
			t.Errorf("%s does not tell the auditor %s: %s", path, told, a.body)
		}
		if a := w.json(denied, "GET", path, ""); strings.Contains(a.body, told) {
			t.Errorf("%s tells %s in spite of a Deny: %s", path, told, a.body)
		}
	}
}
