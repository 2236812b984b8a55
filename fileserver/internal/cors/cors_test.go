package cors

import (
	"net/http"
	"reflect"
	"regexp"
	"slices"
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
	f.Add([]byte(`<CORSConfiguration><CORSRule><ID>a</ID><AllowedHeader/><MaxAgeSeconds>0</MaxAgeSeconds><AllowedOrigin>https://*.a</AllowedOrigin><AllowedMethod>GET</AllowedMethod></CORSRule></CORSConfiguration>`), "https://b.a")
	f.Fuzz(func(t *testing.T, document []byte, origin string) {
		rules, _ := Parse(document)
		if again, err := Parse(rules.Encode()); err != nil || !reflect.DeepEqual(again, rules) {
			t.Fatalf("%+v has become %+v, %v", rules, again, err)
		}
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

func TestARuleMustAllowTheOriginTheMethodAndEachHeader(t *testing.T) {
	rules := Rules{{AllowedOrigin: []string{"https://*.a"}, AllowedMethod: []string{"GET"}, AllowedHeader: []string{"X-Amz-*"}}}
	if rules.Find(Request{"https://b.a", "GET", []string{"x-amz-date"}}) == nil {
		t.Error("the rule does not allow its request")
	}
	for _, q := range []Request{{"https://b.c", "GET", nil}, {"https://b.a", "PUT", nil}, {"https://b.a", "GET", []string{"x-amz-date", "range"}}} {
		if rules.Find(q) != nil {
			t.Errorf("the rule allows %v", q)
		}
	}
}

func TestInvalidRulesAreRejected(t *testing.T) {
	origin, method := []string{"*"}, []string{"GET"}
	most := slices.Repeat(Rules{{AllowedOrigin: origin, AllowedMethod: method}}, maxRules)
	if err := most.Validate(); err != nil {
		t.Error(err)
	}
	for name, rules := range map[string]Rules{
		"none":              nil,
		"too many":          append(most, most[0]),
		"no origin":         {{AllowedMethod: method}},
		"no method":         {{AllowedOrigin: origin}},
		"two wildcards":     {{AllowedOrigin: []string{"*.*"}, AllowedMethod: method}},
		"an unknown method": {{AllowedOrigin: origin, AllowedMethod: []string{"PATCH"}}},
		"a line break":      {{AllowedOrigin: origin, AllowedMethod: method, ExposeHeader: []string{"a\nb"}}},
	} {
		if rules.Validate() == nil {
			t.Errorf("%s: accepted", name)
		}
	}
}
