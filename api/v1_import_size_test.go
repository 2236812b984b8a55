package api

import (
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/tier"
)

func TestAnImportHasABoundInMemory(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	w := newWorld(t)
	for name, row := range map[string]struct{ item, more string }{
		"identities":           {`{"name":"a"}`, ""},
		"those taken for done": {`{"name":"a"}`, `"given":{"format":"doorward/1","users":[USERS]},`},
		"empty objects":        {`{}`, ""},
	} {
		count := maxIdentities + 1
		if row.item == "{}" {
			count = maxObjects
		}
		users := strings.Repeat(row.item+",", count-1) + row.item
		body := `{"format":"doorward/1","dry_run":true,"users":[` + users + `]}`
		if row.more != "" {
			body = `{"format":"doorward/1","dry_run":true,` + strings.Replace(row.more, "USERS", users, 1) + `"users":[]}`
		}
		a := w.json(w.root, "POST", "/v1/import", body)
		w.want(a, 409, "LimitExceeded")
		if !strings.Contains(a.body, "at most 100000 identities") {
			t.Errorf("%s: %s", name, a.body)
		}
	}
}
