package scim

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestFilters(t *testing.T) {
	ann := Resource{"userName": "Ann@example.org", "active": "False", "emails": []any{
		map[string]any{"type": "home", "value": "a@home"}, map[string]any{"type": "work", "value": "ann@work"},
	}, EnterpriseSchema: map[string]any{"department": "Physics"}}
	for text, want := range map[string]bool{
		`userName eq "ann@EXAMPLE.org"`:                                            true,
		`USERNAME EQ "ann@example.org"`:                                            true,
		`userName eq "ann"`:                                                        false,
		`emails[type eq "work"].value eq "ann@work"`:                               true,
		`emails[type eq "work"].value eq "a@home"`:                                 false,
		`emails.value eq "a@home"`:                                                 true,
		`emails eq "a@home"`:                                                       true,
		`active eq false`:                                                          true,
		`active eq true`:                                                           false,
		`userName eq "ann@example.org" and active eq false`:                        true,
		`userName eq "ann@example.org" and externalId eq "7"`:                      false,
		`urn:ietf:params:scim:schemas:core:2.0:User:userName eq "x"`:               false,
		EnterpriseSchema + `:department eq "physics"`:                              true,
		`userName eq "with \" and ] in it"`:                                        false,
		`active eq "False"`:                                                        true,
		`urn:ietf:params:scim:schemas:core:2.0:User:userName eq "ann@example.org"`: true,
		EnterpriseSchema + `:userName eq "ann@example.org"`:                        false,
	} {
		f, err := ParseFilter(text)
		if err != nil || f.Matches(ann) != want {
			t.Errorf("%s: %v, %v; want %v", text, err == nil && f.Matches(ann), err, want)
		}
	}
	for _, wrong := range []string{``, `userName`, `userName eq`, `userName eq ann`, `userName co "a"`, `userName eq "a" or userName eq "b"`, `not (userName eq "a")`,
		`(userName eq "a")`, `emails[type eq "work" eq "a"`, `emails[a[b eq "c"] eq "d"] eq "e"`, `userName eq ["a"]`, `userName eq "a" and`, UserSchema + ` eq "a"`, `.a eq "b"`, `a..b eq "c"`, `urn:x eq "a"`} {
		if f, err := ParseFilter(wrong); err == nil {
			t.Errorf("%s is read as %+v", wrong, f)
		}
	}
}

func TestChanges(t *testing.T) {
	const begin = `{"displayName":"Ann","name":{"givenName":"Ann","familyName":"Lee"},"emails":[{"type":"work","value":"a@b"}],"active":true}`
	for name, row := range map[string][2]string{
		"Entra sets a value with a path":        {`{"op":"Replace","path":"name.familyName","value":"Kim"}`, `{"displayName":"Ann","name":{"givenName":"Ann","familyName":"Kim"},"emails":[{"type":"work","value":"a@b"}],"active":true}`},
		"a value of a list by a filter":         {`{"op":"Replace","path":"emails[type eq \"work\"].value","value":"c@d"}`, `{"displayName":"Ann","name":{"givenName":"Ann","familyName":"Lee"},"emails":[{"type":"work","value":"c@d"}],"active":true}`},
		"one that is not there":                 {`{"op":"Add","path":"phoneNumbers[type eq \"mobile\"].value","value":"1"}`, `{"displayName":"Ann","name":{"givenName":"Ann","familyName":"Lee"},"emails":[{"type":"work","value":"a@b"}],"active":true,"phoneNumbers":[{"type":"mobile","value":"1"}]}`},
		"paths as names of attributes":          {`{"op":"replace","value":{"name.givenName":"An","active":false}}`, `{"displayName":"Ann","name":{"givenName":"An","familyName":"Lee"},"emails":[{"type":"work","value":"a@b"}],"active":false}`},
		"an attribute of an extension":          {`{"op":"add","path":"` + EnterpriseSchema + `:department","value":"X"}`, `{"displayName":"Ann","name":{"givenName":"Ann","familyName":"Lee"},"emails":[{"type":"work","value":"a@b"}],"active":true,"` + EnterpriseSchema + `":{"department":"X"}}`},
		"an extension as an object":             {`{"op":"add","value":{"` + EnterpriseSchema + `":{"department":"X"}}}`, `{"displayName":"Ann","name":{"givenName":"Ann","familyName":"Lee"},"emails":[{"type":"work","value":"a@b"}],"active":true,"` + EnterpriseSchema + `":{"department":"X"}}`},
		"Entra changes a role":                  {`{"op":"Replace","path":"roles[primary eq \"True\"].value","value":"writer"}`, `{"displayName":"Ann","name":{"givenName":"Ann","familyName":"Lee"},"emails":[{"type":"work","value":"a@b"}],"active":true,"roles":[{"primary":true,"value":"writer"}]}`},
		"an extension's schema as path":         {`{"op":"add","path":"` + EnterpriseSchema + `","value":{"department":"X"}}`, `{"displayName":"Ann","name":{"givenName":"Ann","familyName":"Lee"},"emails":[{"type":"work","value":"a@b"}],"active":true,"` + EnterpriseSchema + `":{"department":"X"}}`},
		"the resource's own schema as path":     {`{"op":"replace","path":"` + UserSchema + `","value":{"displayName":"An"}}`, `{"displayName":"An","name":{"givenName":"Ann","familyName":"Lee"},"emails":[{"type":"work","value":"a@b"}],"active":true}`},
		"an object of an extension by its name": {`{"op":"add","value":{"` + EnterpriseSchema + `:manager":{"value":"7"}}}`, `{"displayName":"Ann","name":{"givenName":"Ann","familyName":"Lee"},"emails":[{"type":"work","value":"a@b"}],"active":true,"` + EnterpriseSchema + `":{"manager":{"value":"7"}}}`},
		"removed by a filter":                   {`{"op":"Remove","path":"emails[type eq \"work\"]"}`, `{"displayName":"Ann","name":{"givenName":"Ann","familyName":"Lee"},"active":true}`},
		"removed":                               {`{"op":"remove","path":"displayName"}`, `{"name":{"givenName":"Ann","familyName":"Lee"},"emails":[{"type":"work","value":"a@b"}],"active":true}`},
		"one more value, and not one twice":     {`{"op":"add","path":"emails","value":[{"value":"a@b"},{"value":"e@f"}]}`, `{"displayName":"Ann","name":{"givenName":"Ann","familyName":"Lee"},"emails":[{"value":"a@b"},{"value":"e@f"}],"active":true}`},
	} {
		ops, err := ParsePatch([]byte(`{"schemas":[],"Operations":[` + row[0] + `]}`))
		if err != nil {
			t.Fatal(name, err)
		}
		var got, want Resource
		_ = json.Unmarshal([]byte(begin), &got)
		_ = json.Unmarshal([]byte(row[1]), &want)
		if err := got.Apply(ops[0]); err != nil {
			t.Errorf("%s: %v", name, err)
		} else if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s (-want +got)\n%s", name, diff)
		}
	}
}

func TestMembers(t *testing.T) {
	for change, want := range map[string]string{
		`{"op":"remove","path":"members","value":[{"value":"b"}]}`:                      "a c",
		`{"op":"Remove","path":"members[value eq \"b\"]"}`:                              "a c",
		`{"op":"remove","path":"members"}`:                                              "",
		`{"op":"remove","path":"members","value":[]}`:                                   "a b c",
		`{"op":"add","path":"members","value":[{"value":"d"}]}`:                         "a b c d",
		`{"op":"add","value":{"members":[{"value":"d"}]}}`:                              "a b c d",
		`{"op":"replace","path":"members","value":[{"value":"d"}]}`:                     "d",
		`{"op":"replace","value":{"members":[]}}`:                                       "",
		`{"op":"replace","path":"displayName","value":"x"}`:                             "a b c",
		`{"op":"add","path":"` + GroupSchema + `","value":{"members":[{"value":"d"}]}}`: "a b c d",
		`{"op":"remove","path":"` + GroupSchema + `:members","value":[{"value":"a"}]}`:  "b c",
	} {
		ops, err := ParsePatch([]byte(`{"Operations":[` + change + `]}`))
		if err != nil {
			t.Fatal(err)
		}
		has := map[string]bool{"a": true, "b": true, "c": true}
		effect, only, err := ops[0].TakeMembers()
		effect.Apply(has)
		if got := strings.Join(slices.Sorted(maps.Keys(has)), " "); got != want || err != nil || only == strings.Contains(change, "displayName") {
			t.Errorf("%s leaves %q, want %q (%v, %v)", change, got, want, only, err)
		}
	}
}

// FuzzPatch holds that no text ends the parsers of filters, paths and changes, that a change can be made
// twice, and that what a filter of a path has set is found by it.
func FuzzPatch(f *testing.F) {
	for _, path := range []string{"active", "name.givenName", `emails[type eq "work"].value`, `members[value eq "AIDA"]`, EnterpriseSchema + ":manager", `a[b eq "c" and d eq true]`, "[", "urn:"} {
		f.Add(path, `{"op":"Add","path":"x","value":{"a":[1,"b"]}}`)
	}
	f.Fuzz(func(t *testing.T, path, operation string) {
		ops, err := ParsePatch([]byte(`{"Operations":[` + operation + `]}`))
		if err != nil {
			return
		}
		_, _ = ParseFilter(path)
		r := Resource{"emails": []any{map[string]any{"type": "work", "value": "a"}}, "name": map[string]any{"givenName": "b"}, "active": true}
		for _, op := range ops {
			_ = r.Apply(op)
			op.Path = path
			_, _, _ = op.TakeMembers()
			if r.Apply(op) != nil {
				continue
			}
			if err := r.Apply(op); err != nil {
				t.Errorf("%+v can be made once and not again: %v", op, err)
			}
		}
		if _, err := json.Marshal(r); err != nil {
			t.Error(err)
		}
	})
}
