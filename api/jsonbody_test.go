package api

import (
	"net/http"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/portable"
)

func TestAnInvalidBodyIsRejectedWithItsPlaceAndWithoutItsValues(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for body, want := range map[string]string{
		`{"name": "ann", "secret_key": "a\uZZZZ"}`: "line 1, column 34: a backslash in a string has to be written twice",
		`{"name": "ann", "NAME": "ZZZZ"}`:          "line 1, column 17: \\\"NAME\\\" appears twice",
		`{"name": ["ZZZZ"]}`:                       "The value of name cannot be this array.",
		`"ZZZZ"`:                                   "The value of the request body cannot be this string.",
		`{"name": "ann"} "ZZZZ"`:                   "line 1, column 17: text follows the end",
		" ":                                        "The request has no body",
	} {
		a := w.json(w.root, "POST", "/v1/users", body)
		if a.status != http.StatusBadRequest || !strings.Contains(string(a.body), want) || strings.Contains(string(a.body), "ZZ") {
			t.Errorf("%s: %d %s", body, a.status, a.body)
		}
	}
}

func TestABodyCanHaveNamesInAnotherLetterCase(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.mustJSON(w.root, "POST", "/v1/users", `{"NAME": "ann"}`)
	w.must(w.root, "GetUser", "UserName", "ann")
}

func TestASecretThatIsNotUnicodeIsRejected(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.user("ann")
	for _, secret := range []string{"P\xe4ssword-1", `P\udce4ssword-1`} {
		for path, body := range map[string]string{
			"/v1/users":  `{"name":"bob","secret_key":"` + secret + `"}`,
			"/v1/import": `{"format":"` + portable.Format + `","users":[{"name":"ann","secret_key":"` + secret + `"}]}`,
		} {
			if a := w.json(w.root, "POST", path, body); a.status != 400 || !strings.Contains(a.message, "UTF-8") || strings.Contains(a.body, "ssword") {
				t.Errorf("%s with %q: %d %s", path, secret, a.status, a.body)
			}
		}
	}
	w.mustJSON(w.root, "PUT", "/v1/users/ann/secret-key", `{"secret_key":"Pässword-\ud83d\ude00"}`)
	w.must(credentials{id: "ann", secret: "Pässword-😀"}, "GetCallerIdentity")
}
