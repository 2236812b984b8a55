package authz

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/policy"
)

const languagePage = "../docs/reference/policy-language.md"

var example = regexp.MustCompile("(?s)```json\n(.*?)```\n\n```text\n(.*?)```")

// TestExamplesOfThePoliciesPage decides every request of the examples in
// docs/policies.md, by both engines.
func TestExamplesOfThePoliciesPage(t *testing.T) {
	page, err := os.ReadFile("../docs/policies.md")
	if err != nil {
		t.Fatal(err)
	}
	asked := 0
	_, examples, _ := strings.Cut(string(page), "\n## Examples\n")
	for _, found := range example.FindAllStringSubmatch(examples, -1) {
		document, lines := found[1], found[2]
		if _, err := policy.Parse([]byte(document), policy.Identity); err != nil {
			t.Errorf("%v\n%s", err, document)
		}
		both := newEngines(Policies{Identity: PolicySet{{"example", document}}})
		for line := range strings.Lines(lines) {
			words := strings.Fields(line)
			r := &Request{Principal: userAlice(), Action: words[1], Resource: bucketARN + words[2], Context: &Context{}}
			for _, pair := range words[3:] {
				key, value, _ := strings.Cut(pair, "=")
				r.Context.SetNamed(key, value)
			}
			asked++
			if d, err := both.decide(r); err != nil || d.Effect.String() != words[0] {
				t.Errorf("%s: got %s, %v", strings.TrimSpace(line), d.Effect, err)
			}
		}
	}
	if blocks := strings.Count(examples, "```json"); asked < 15 || len(example.FindAllString(examples, -1)) != blocks {
		t.Errorf("only %d requests in %d examples were asked", asked, blocks)
	}
}

func TestTheLanguagePageNamesEveryOperatorAndKey(t *testing.T) {
	page, err := os.ReadFile(languagePage)
	if err != nil {
		t.Fatal(err)
	}
	mentioned := func(name string) {
		if !strings.Contains(string(page), "`"+name) {
			t.Errorf("%s does not name %s", languagePage, name)
		}
	}
	for c := policy.StringEquals; c <= policy.Null; c++ {
		mentioned(c.String() + "`")
	}
	for k := range policy.Keys {
		mentioned(k.String() + "`")
	}
	for f := range policy.TagFamilies {
		mentioned(f.Prefix())
	}
}
