package portable

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

const statement = `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"s3:*","Resource":"arn:aws:s3:::a<b>&c/*"}]}`

// whole has a policy document in every place that there is one.
var whole = Document{
	Format:   Format,
	Policies: []Policy{{Name: "p", Path: "/x/", Document: statement, Tags: []Tag{{"k", "v"}}}},
	Groups:   []Group{{Name: "g", Policies: []string{"p"}, Inline: []Inline{{Name: "own", Document: statement}}}},
	Roles:    []Role{{Name: "r", Trust: statement, MaxSession: 3600, Inline: []Inline{{Name: "own", Document: statement}}}},
	Users:    []User{{Name: "u", POSIX: IDs(1, 2), Groups: []string{"g"}, Inline: []Inline{{Name: "own", Document: statement}}, Keys: []Key{{ID: "K"}}}},
	ServiceAccounts: []ServiceAccount{
		{ID: "S", Secret: "s", Parent: "u", Policy: statement}, {ID: "T", Secret: "t", Parent: "u"},
	},
}

// TestAFileHasPoliciesAsObjects holds that a file says what the document says, and
// has no JSON within a string.
func TestAFileHasPoliciesAsObjects(t *testing.T) {
	file, err := whole.File()
	if err != nil {
		t.Fatal(err)
	}
	if strings.Contains(string(file), `\"`) || strings.Count(string(file), `"Effect": "Allow"`) != 6 || !strings.Contains(string(file), "a<b>&c") {
		t.Errorf("%s", file)
	}
	var back Document
	if err := json.Unmarshal(file, &back); err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(whole, back); d != "" {
		t.Error(d)
	}
}

// TestReleasedFormsAreRead holds that exports with documents in strings open whole:
// the API still speaks that form.
func TestReleasedFormsAreRead(t *testing.T) {
	const released = `{"format":"doorward/1","policies":[{"name":"p","path":"/","document":"{\"Version\":\"2012-10-17\"}"}],
		"groups":[{"name":"g","inline_policies":[{"name":"own","document":"{ }"}]}],"roles":[{"name":"r","trust_policy":"{}","max_session":3600}]}`
	want := Document{
		Format:   Format,
		Policies: []Policy{{Name: "p", Path: "/", Document: `{"Version":"2012-10-17"}`}},
		Groups:   []Group{{Name: "g", Inline: []Inline{{Name: "own", Document: "{ }"}}}},
		Roles:    []Role{{Name: "r", Trust: "{}", MaxSession: 3600}},
	}
	var got Document
	if err := json.Unmarshal([]byte(released), &got); err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(want, got); d != "" {
		t.Error(d)
	}
	request, err := json.Marshal(got)
	if err != nil || !strings.Contains(string(request), `"document":"{\"Version\":\"2012-10-17\"}"`) {
		t.Errorf("a request: %s, %v", request, err)
	}
	for _, wrong := range []string{`7`, `[]`, `true`} {
		if err := json.Unmarshal([]byte(`{"policies":[{"name":"p","document":`+wrong+`}]}`), &got); err == nil {
			t.Errorf("a policy %s is read", wrong)
		}
	}
}
