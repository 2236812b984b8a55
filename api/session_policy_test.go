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

func TestSessionPoliciesAreStoredWithoutPadding(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	nobody := w.user("nobody")
	withSpaces := func(n int) string {
		return strings.Replace(allow("s3:GetObject", "arn:aws:s3:::lake/KEY"), "KEY", `\" \\`+strings.Repeat(" ", n-1), 1)
	}
	want := withSpaces(form.MaxSessionPolicy)
	padded := strings.ReplaceAll(want, ",", ",\r\n\t"+strings.Repeat(" ", 10_000))
	key := sessionOf(w.must(nobody, "AssumeRole", "Policy", padded)).id
	session, _ := w.store.View().Session(iam.AccessKeyID(key))
	if session.Policies[0] != want {
		t.Errorf("the stored policy has %d bytes, want %d", len(session.Policies[0]), len(want))
	}
	for _, text := range []string{withSpaces(form.MaxSessionPolicy + 1), "not JSON" + withSpaces(450_000)} {
		w.want(w.call(nobody, "AssumeRole", "Policy", text), 400, "ValidationError")
	}
}
