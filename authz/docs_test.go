package authz

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/policy"
)

const languagePage = "../docs/reference/policy-language.md"

var example = regexp.MustCompile("(?s)```json\n(.*?)```")

// TestExamplesOfThePoliciesPage decides requests under each example of docs/policies.md, by both engines.
// testdata/examples.txt has one paragraph of requests for each example.
func TestExamplesOfThePoliciesPage(t *testing.T) {
	page, err := os.ReadFile("../docs/policies.md")
	if err != nil {
		t.Fatal(err)
	}
	requests, err := os.ReadFile("testdata/examples.txt")
	if err != nil {
		t.Fatal(err)
	}
	paragraphs := strings.Split(string(requests), "\n\n")
	_, examples, _ := strings.Cut(string(page), "\n## Examples\n")
	documents := example.FindAllStringSubmatch(examples, -1)
	if len(documents) != len(paragraphs) {
		t.Fatalf("the page has %d examples, but there are requests for %d", len(documents), len(paragraphs))
	}
	for i, found := range documents {
		document, lines := found[1], paragraphs[i]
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
			if d, err := both.decide(r); err != nil || d.Effect.String() != words[0] {
				t.Errorf("%s: got %s, %v", strings.TrimSpace(line), d.Effect, err)
			}
		}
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
