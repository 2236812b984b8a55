package policy

import (
	"bytes"
	"encoding/json"
	"testing"

	"pgregory.net/rapid"
)

func allowKey(key string) string {
	resource, _ := json.Marshal("arn:aws:s3:::lake/" + key)
	return `{"Statement":{"Effect":"Allow","Action":"s3:GetObject","Resource":` + string(resource) + `}}`
}

// checkEscape parses the escaped text as an identity policy, which has the characters that every release accepts.
func checkEscape(t rapid.TB, text string, session *Document) {
	escaped, err := Parse([]byte(Escape(text)), Identity)
	if err != nil || !bytes.Equal(Print(escaped), Print(session)) {
		t.Fatalf("%q becomes %q: %v", text, Escape(text), err)
	}
}

func TestSessionPoliciesNameAnyKey(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		text := allowKey(rapid.String().Draw(t, "key") + "/*")
		session, err := Parse([]byte(text), Session)
		if err != nil {
			t.Fatal(err)
		}
		checkEscape(t, text, session)
	})
}

func FuzzEscapeKeepsTheMeaning(f *testing.F) {
	for _, text := range []string{allowKey("sprzedaż"), allowKey(`\订单😀`), "\ufeff" + allowKey("a"), allowKey("a") + "\u2003"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if session, err := Parse([]byte(text), Session); err == nil {
			checkEscape(t, text, session)
		}
	})
}
