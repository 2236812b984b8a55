package api

import (
	"strings"
	"testing"

	"github.com/doorward/doorward/api/form"
	"github.com/doorward/doorward/iam"
)

func TestSessionPoliciesAreStoredWithEscapes(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	catalog := w.user("catalog", allow("*", "*"))
	policyFor := func(table string) string {
		return strings.Replace(allow("s3:GetObject", "arn:aws:s3:::lake/TABLE/*"), "TABLE", table, 1)
	}
	room := (form.MaxSessionPolicy - form.PolicyLength(policyFor(""))) / len(`\ud83d\ude00`)
	for table, want := range map[string]string{
		"sprzedaż":                `sprzeda\u017c`,
		"订单":                      `\u8ba2\u5355`,
		"café\u0085":              "café\u0085",
		strings.Repeat("😀", room): strings.Repeat(`\ud83d\ude00`, room),
	} {
		for _, response := range []answer{
			w.must(catalog, "AssumeRole", "Policy", policyFor(table)),
			w.must(catalog, "GetFederationToken", "Name", "engine", "Policy", policyFor(table)),
		} {
			session, _ := w.store.View().Session(iam.AccessKeyID(sessionOf(response).id))
			if session.Policies[0] != policyFor(want) {
				t.Errorf("the stored policy is %s, want %s", session.Policies[0], policyFor(want))
			}
		}
	}
	for _, table := range []string{`\ż`, "\xff", "\x01", strings.Repeat("😀", room+1)} {
		if response := w.call(catalog, "AssumeRole", "Policy", policyFor(table)); response.status != 400 {
			t.Errorf("%q: status %d, want 400", table, response.status)
		}
	}
}
