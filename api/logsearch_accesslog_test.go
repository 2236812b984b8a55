package api

import (
	"strings"
	"testing"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

func TestASearchNamesTheLogsThatItDoesNotRead(t *testing.T) {
	t.Parallel()
	w := newTrafficWorld(t)
	notes := func(by credentials, query string) string {
		return strings.Join(decodeAnswer[v1.AccessLogPage](t, w.json(by, "GET", "/v1/access-log?"+query, "")).Notes, " ")
	}
	if got := notes(w.root, "bucket=lab"); got != "" {
		t.Errorf("without tenants: %s", got)
	}
	physics, chemistry := w.withAccount("physics"), w.withAccount("chemistry")
	id := string(w.accountOf(physics))
	w.propose(iam.PutBucket{Bucket: iam.Bucket{Name: "lab", Account: iam.AccountID(id)}})
	for query, want := range map[string]string{
		"bucket=lab": "--account " + id, "access_key=" + physics.id: "--account " + id, "bucket=deleted": "other accounts", "user=nobody": "does not exist", "type=denied": "doorward denied",
	} {
		if got := notes(w.root, query); !strings.Contains(got, want) {
			t.Errorf("%s: %q lacks %q", query, got, want)
		}
	}
	for parameter, exists := range map[string]string{"bucket=": "lab", "access_key=": physics.id} { // another tenant learns nothing
		if got, other := notes(chemistry, parameter+exists), notes(chemistry, parameter+"unknown"); strings.ReplaceAll(got, exists, "unknown") != other {
			t.Errorf("%q differs from %q", got, other)
		}
	}
}
