package api

import (
	"net/http"
	"strings"
	"testing"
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
