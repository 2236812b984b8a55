package cors

import (
	"net/http"
	"regexp"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestAWildcardMatchesAsARegularExpressionWould(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		pattern, text := rapid.StringMatching(`[ab*]{0,5}`).Draw(t, "pattern"), rapid.StringMatching(`[ab]{0,5}`).Draw(t, "text")
		if want := regexp.MustCompile("^" + strings.ReplaceAll(pattern, "*", ".*") + "$").MatchString(text); matches(pattern, text) != want {
			t.Fatalf("%q matches %q: %t", pattern, text, !want)
		}
	})
}

func FuzzRules(f *testing.F) {
	f.Add([]byte(`<CORSConfiguration><CORSRule><AllowedOrigin>https://*.a</AllowedOrigin><AllowedMethod>GET</AllowedMethod></CORSRule></CORSConfiguration>`), "https://b.a")
	f.Fuzz(func(t *testing.T, document []byte, origin string) {
		rules, _ := Parse(document)
		_ = rules.Validate() // stored rules apply without it
		q, response := Request{Origin: origin, Method: http.MethodGet}, http.Header{}
		if rule := rules.Find(q); rule != nil {
			rule.SetHeaders(response, q)
		}
		if response.Get("Access-Control-Allow-Origin") == "*" && origin != "*" && response.Get("Access-Control-Allow-Credentials") != "" {
			t.Errorf("every origin can send credentials: %v", response)
		}
	})
}
