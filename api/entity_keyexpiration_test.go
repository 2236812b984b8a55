package api

import (
	"strings"
	"testing"
)

func TestAccessKeysReportTheirOwnExpiration(t *testing.T) {
	t.Parallel()
	const own = "2098-01-01T00:00:00Z"
	w := newWorld(t)
	w.user("alice")
	w.mustJSON(w.root, "POST", "/v1/users/alice/access-keys", `{"expires":"`+own+`"}`)
	paths := []string{"/v1/access-keys", "/v1/users/alice/access-keys"}
	for _, path := range paths {
		if body := w.json(w.root, "GET", path, "").body; strings.Contains(body, "fixed_expires") {
			t.Errorf("without key_max_age, %s returns %s", path, body)
		}
	}
	w.mustJSON(w.root, "PATCH", "/v1/settings", maxAgeOfADay)
	for _, path := range paths {
		body := w.json(w.root, "GET", path, "").body
		for _, want := range []string{`"fixed_expires":""`, `"fixed_expires":"` + own + `"`} {
			if strings.Count(body, want) != 1 {
				t.Errorf("%s returns %s, want one key with %s", path, body, want)
			}
		}
	}
}
