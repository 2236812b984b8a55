package oidc

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"
)

func TestSession(t *testing.T) {
	for _, row := range []struct {
		name, claims string
		want         Session
		wrong        string
	}{
		{"no tags", `{"sub":"a"}`, Session{}, ""},
		{"one object", `{"https://aws.amazon.com/tags":{"principal_tags":{"Project":["Automation"],"Cost":["9"]},"transitive_tag_keys":["Project"]}}`,
			Session{Tags: []Tag{{"Cost", "9"}, {"Project", "Automation"}}, Transitive: []string{"Project"}}, ""},
		{"flat claims", `{"https://aws.amazon.com/tags/principal_tags/Project":"Automation","https://aws.amazon.com/tags/transitive_tag_keys":"Project"}`,
			Session{Tags: []Tag{{"Project", "Automation"}}, Transitive: []string{"Project"}}, ""},
		{"a source identity", `{"https://aws.amazon.com/source_identity":"ann"}`, Session{SourceIdentity: "ann"}, ""},
		{"a tag without a value", `{"https://aws.amazon.com/tags":{"principal_tags":{"a":[""]}}}`, Session{Tags: []Tag{{"a", ""}}}, ""},
		{"a tag with two values", `{"https://aws.amazon.com/tags":{"principal_tags":{"a":["b","c"]}}}`, Session{}, "does not have a single string"},
		{"a tag that is a number", `{"https://aws.amazon.com/tags/principal_tags/a":7}`, Session{}, "does not have a single string"},
		{"tags that are a text", `{"https://aws.amazon.com/tags":"a=b"}`, Session{}, "is not of the form"},
		{"tags in a list", `{"https://aws.amazon.com/tags":{"principal_tags":["a"]}}`, Session{}, "is not of the form"},
		{"transitive keys that are none", `{"https://aws.amazon.com/tags":{"transitive_tag_keys":{"a":1}}}`, Session{}, "transitive tag keys"},
		{"two source identities", `{"https://aws.amazon.com/source_identity":["a","b"]}`, Session{}, "is not a single string"},
		{"an empty source identity", `{"https://aws.amazon.com/source_identity":""}`, Session{}, "is not a single string"},
		{"tags that were too long", `{"_claim_names":{"https://aws.amazon.com/tags":"x"}}`, Session{}, "left out"},
	} {
		var token Token
		if err := json.Unmarshal([]byte(row.claims), &token.Claims); err != nil {
			t.Fatal(err)
		}
		got, err := token.Session()
		if row.wrong != "" {
			if err == nil || !strings.Contains(err.Error(), row.wrong) {
				t.Errorf("%s: %+v, %v", row.name, got, err)
			}
		} else if err != nil || !reflect.DeepEqual(got, row.want) {
			t.Errorf("%s: %+v, %v", row.name, got, err)
		}
	}
}
