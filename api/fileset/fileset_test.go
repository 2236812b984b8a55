package fileset

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"

	"github.com/doorward/doorward/api/portable"
	"github.com/doorward/doorward/internal/textfile/textfiletest"
)

func unset(string) string { return "" }

// folder writes files, by name, into a new directory.
func folder(t testing.TB, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		if err := os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

const reports = `# who reads the reports
format: doorward/1
policies:
  - name: reports
    document:
      Version: 2012-10-17 # without quotation marks it is a date in YAML
      Statement:
        - Effect: Allow
          Action: [s3:GetObject, "s3:ListBucket"]
          Resource: arn:aws:s3:::reports/*
          Condition:
            Bool: {aws:SecureTransport: true}
            NumericLessThanEquals: {"s3:max-keys": 10}
---
users:
  - name: "007"
    groups: [eng]
    posix: {uid: 1001, gid: 100}
`

func TestFilesOfEveryKindAreOneDocument(t *testing.T) {
	secret := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(secret, []byte("from a file\r\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	dir := folder(t, map[string]string{
		"reports.yaml":       reports,
		"groups/eng.yml":     "groups: [{name: eng, policies: [reports]}]",
		"users/alice.json":   "{\n // she left MinIO\n \"users\": [{\"name\": \"alice\", \"secret_key\": \"env:ALICE\", \"access_keys\": [{\"access_key_id\": \"KEY1\", \"secret_access_key\": \"file:" + secret + "\"}],}],\n}",
		"empty.yaml":         "# nothing yet\n",
		".github/flow.yaml":  "on: push",
		".gitlab-ci.yml":     "stages: []",
		"README.md":          "ours",
		"kustomization.yaml": "# resources\n",
	})
	got, err := Read(dir, func(name string) string { return map[string]string{"ALICE": "from a variable"}[name] }, silent)
	if err != nil {
		t.Fatal(err)
	}
	want := portable.Document{
		Format: portable.Format,
		Policies: []portable.Policy{{Name: "reports", Document: `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["s3:GetObject","s3:ListBucket"],` +
			`"Resource":"arn:aws:s3:::reports/*","Condition":{"Bool":{"aws:SecureTransport":true},"NumericLessThanEquals":{"s3:max-keys":10}}}]}`}},
		Groups: []portable.Group{{Name: "eng", Policies: []string{"reports"}}},
		Users: []portable.User{
			{Name: "007", Groups: []string{"eng"}, POSIX: portable.IDs(1001, 100)},
			{Name: "alice", Secret: "from a variable", Keys: []portable.Key{{ID: "KEY1", Secret: "from a file"}}},
		},
	}
	if d := cmp.Diff(want, got); d != "" {
		t.Error(d)
	}
	link := filepath.Join(t.TempDir(), "link")
	if err := os.Symlink(dir, link); err != nil {
		t.Fatal(err)
	}
	if one, err := Read(link, func(string) string { return "x" }, silent); err != nil || one.Len() != got.Len() {
		t.Errorf("through a link: %d, %v", one.Len(), err)
	}
}

func TestAFileInEveryFormIsRead(t *testing.T) {
	for name, saved := range textfiletest.Forms("users:\n  - name: alice\n    tags: [{key: office, value: Köln}]\n") {
		got, err := Read(folder(t, map[string]string{"users.yaml": string(saved)}), unset, silent)
		if err != nil || got.Users[0].Tags[0].Value != "Köln" {
			t.Errorf("%s: %+v, %v", name, got, err)
		}
	}
}

func TestTagsHaveAShortForm(t *testing.T) {
	got, err := Read(folder(t, map[string]string{"users.yaml": "users:\n  - name: alice\n    tags: {team: red, floor: 007}\n"}), unset, silent)
	if err != nil || len(got.Users) != 1 || !slices.Equal(got.Users[0].Tags, []portable.Tag{{Key: "team", Value: "red"}, {Key: "floor", Value: "007"}}) {
		t.Errorf("%+v, %v", got, err)
	}
}

func TestWhatIsWrongIsNamedWithItsPlace(t *testing.T) {
	for name, c := range map[string]struct{ file, in, want string }{
		"a name that is not known":       {"a.yaml", "users:\n  - name: alice\n    grups: [eng]\n", `a.yaml: line 3, column 5: "grups" is not known here`},
		"a policy from AWS's pages":      {"a.json", "{\"Version\": \"2012-10-17\", \"Statement\": []}", `a.json: it is a policy document without a name: write policies: [{name: NAME`},
		"the same in YAML":               {"a.yaml", "Version: 2012-10-17\nStatement:\n  - Effect: Allow\n", `a.yaml: it is a policy document without a name`},
		"a function of CloudFormation":   {"a.yaml", "policies:\n  - name: a\n    document:\n      Resource: !Sub \"${Bucket}/*\"\n", `a.yaml: line 4, column 17: !Sub is a function of another program`},
		"a list of one":                  {"a.yaml", "policies:\n  - name: a\n    document:\n      Resource: !Join [\"\", [a, b]]\n", `a.yaml: line 4, column 17: !Join is a function`},
		"the same in JSON":               {"a.json", "{\"users\": [\n {\"name\": \"alice\", \"grups\": []}]}", `a.json: line 2, column 20: "grups" is not known here`},
		"a list for a tag":               {"a.yaml", "users:\n  - name: alice\n    tags: {team: [red]}\n", "a.yaml: line 3, column 18: a tag value must be a string"},
		"a text for a list":              {"a.yaml", "users:\n  - name: alice\n    groups: eng\n", "a.yaml: line 3: users.groups has to be a list"},
		"a number for a name":            {"a.yaml", "# x\nusers:\n  - name: 12\n", "a.yaml: line 3: users.name has to be a string"},
		"a policy that is none":          {"a.yaml", "policies:\n  - name: p\n    document: 7\n", "a policy document must be a JSON object"},
		"an alias":                       {"a.yaml", "groups: &g [{name: a}]\nusers: *g\n", "line 2, column 8: an alias"},
		"a name twice":                   {"a.yaml", "users: []\nusers: []\n", `line 2, column 1: "users" appears twice`},
		"a list twice in JSON":           {"a.json", "{\"users\": [{\"name\": \"ann\"}],\n \"users\": [{\"name\": \"guest\"}]}", `a.json: line 2, column 2: "users" appears twice, first at line 1, column 2`},
		"a list with a capital, too":     {"a.yaml", "users: [{name: ann}]\nUsers: [{name: guest}]\n", `a.yaml: line 2, column 1: "Users" appears twice, first at line 1, column 1`},
		"a number with a fraction":       {"a.yaml", "roles:\n  - name: a\n    max_session: 7200.5\n", "line 3: roles.max_session has to be a whole number"},
		"one with zeros in front":        {"a.yaml", "users:\n  - name: a\n    posix: {uid: 0100, gid: 7}\n", "line 3: users.posix.uid has to be a whole number in the valid range, written in digits only, without quotation marks or leading zeros"},
		"one with zeros":                 {"a.yaml", "roles:\n  - name: a\n    max_session: 7200.0\n", "line 3: roles.max_session has to be a whole number"},
		"what is no YAML":                {"a.yaml", "users:\n\t- name: a\n", "line 2, column 1: there is a tab"},
		"what is no YAML either":         {"a.yaml", "users: [", "a.yaml: line 1"},
		"another format":                 {"a.yaml", "format: doorward/2\nusers: [{name: a}]\n", `only "doorward/1" is supported`},
		"nothing":                        {"a.yaml", "", "no identities found"},
		"no name":                        {"a.yaml", "users: [{path: /x/}]", "a user has no name"},
		"a user twice":                   {"a.yaml", "users: [{name: alice}, {name: Alice}]", "user Alice is also defined in"},
		"a secret in the repository":     {"a.yaml", "users: [{name: alice, secret_key: hunter22}]", "the secret of user alice is in plain text in the file"},
		"a variable that is not set":     {"a.yaml", "users: [{name: alice, secret_key: env:ALICE}]", "the variable ALICE is not set"},
		"a secret's file that is not":    {"a.yaml", "users: [{name: alice, secret_key: file:/none}]", "the secret of user alice: open /none"},
		"a service account's own secret": {"a.yaml", "service_accounts: [{access_key_id: K, parent: a, secret_access_key: hunter22}]", "the secret of service account K is in plain text"},
	} {
		_, err := Read(folder(t, map[string]string{c.file: c.in}), unset, silent)
		if err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "hunter22") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestWhatIsWrittenIsReadAsItWas makes identities with texts that YAML takes for something
// else.
func TestWhatIsWrittenIsReadAsItWas(t *testing.T) {
	text := rapid.OneOf(rapid.SampledFrom([]string{"yes", "null", "~", "0x1F", "1e3", "007", "2012-10-17", "a: b", "- a", "# a", " a ", "a\nb\n", "*", "&a", "!x", "<<", "=", "'", `"`, "\t", "é😀", "{a}", "[a]", "%", "@a", "`", "\\",
		`\U0001F4F7`, `\😀`, `\u041e`, "a\u202eb", "a\n\u200b", "\x7f", "\u0085", "\u2028", "\U000E0001", "\ufeff"}), rapid.StringMatching(`[ -~éЖ世😀\n]{1,12}`))
	name := rapid.StringMatching(`[a-zA-Z0-9_+=,.@-]{1,12}`)
	rapid.Check(t, func(r *rapid.T) {
		policy := func() portable.Text {
			type statement struct {
				Sid       string
				Condition map[string]map[string][]string
			}
			out, err := json.Marshal(statement{text.Draw(r, "sid"), map[string]map[string][]string{"StringLike": {text.Draw(r, "key"): {text.Draw(r, "value")}}}})
			if err != nil {
				r.Fatal(err)
			}
			return portable.Text(out)
		}
		want := portable.Document{Format: portable.Format}
		for _, n := range rapid.SliceOfNDistinct(name, 1, 4, strings.ToLower).Draw(r, "names") {
			want.Policies = append(want.Policies, portable.Policy{Name: n, Description: text.Draw(r, "description"), Document: policy()})
			want.Groups = append(want.Groups, portable.Group{Name: n, Policies: []string{n}, Inline: []portable.Inline{{Name: n, Document: policy()}}})
			want.Roles = append(want.Roles, portable.Role{Name: n, Trust: policy(), MaxSession: 7200})
			want.Users = append(want.Users, portable.User{Name: n, POSIX: portable.IDs(4294967295, 0), Tags: []portable.Tag{{Key: text.Draw(r, "key"), Value: text.Draw(r, "value")}}})
		}
		dir, err := os.MkdirTemp(t.TempDir(), "")
		if err != nil {
			r.Fatal(err)
		}
		if err := Write(dir, want); err != nil {
			r.Fatal(err)
		}
		got, err := Read(dir, unset, silent)
		if err != nil {
			r.Fatal(err)
		}
		byName := cmpopts.SortSlices(func(a, b any) bool { return nameOf(a) < nameOf(b) })
		if d := cmp.Diff(want, got, byName, cmp.Comparer(func(a, b portable.Text) bool { return sameJSON(a, b) })); d != "" {
			r.Fatal(d)
		}
	})
	d := portable.Document{Format: portable.Format, Users: []portable.User{{Name: "a", Inline: []portable.Inline{{Name: "p", Document: `{"<<":"<<"}`}}}, {Name: ".b"}}}
	dir, joined := filepath.Join(t.TempDir(), "new"), ""
	if err := Write(dir, d); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"a", "%2Eb"} {
		text, err := os.ReadFile(filepath.Join(dir, "users", name+".yaml"))
		if err != nil {
			t.Fatal(err)
		}
		joined += string(text)
	}
	if got, err := Read(folder(t, map[string]string{"all.yaml": joined}), unset, silent); err != nil || !cmp.Equal(got, d) {
		t.Errorf("the files in one: %+v, %v", got, err)
	}
	if err := Write(folder(t, map[string]string{"a": ""}), portable.Document{}); err == nil {
		t.Error("a directory that has something in it is written to")
	}
}

func nameOf(x any) string {
	switch x := x.(type) {
	case portable.Policy:
		return x.Name
	case portable.Group:
		return x.Name
	case portable.Role:
		return x.Name
	case portable.User:
		return x.Name
	}
	return ""
}

func sameJSON(a, b portable.Text) bool {
	var x, y any
	return json.Unmarshal([]byte(a), &x) == nil && json.Unmarshal([]byte(b), &y) == nil && cmp.Equal(x, y)
}

// FuzzTranslate holds that what YAML says becomes JSON, and that a place in it is one in the
// text.
func FuzzTranslate(f *testing.F) {
	f.Add([]byte(reports))
	f.Add([]byte("a: [0x1F, 1_0, .inf, ~, yes, 2001-01-01, !!binary aGk=, 'x']\n---\n? b\n: |\n  c\n"))
	f.Add([]byte("\r\r0"))
	lineBreaks := strings.NewReplacer("\r\n", "\n", "\r", "\n", "\u0085", "\n", "\u2028", "\n", "\u2029", "\n") // those of YAML 1.1
	f.Fuzz(func(t *testing.T, text []byte) {
		documents, err := translate(text)
		if err != nil {
			return
		}
		for _, d := range documents {
			if !json.Valid(d.json) {
				t.Errorf("%q became %q", text, d.json)
			}
			if at := d.position(len(d.json)); at.Line > strings.Count(lineBreaks.Replace(string(text)), "\n")+2 {
				t.Errorf("%q: %v", text, at)
			}
		}
	})
}

// TestWhatIsAddedToASecretIsRefused, since nobody sees it, and no signature would fit.
func TestWhatIsAddedToASecretIsRefused(t *testing.T) {
	for added, want := range map[string]string{"Correct-Horse-7 \n": "there is a space at its end", "Correct-Horse-7\nagain\n": "one line"} {
		set := folder(t, map[string]string{"secret": added})
		_, err := Read(naming(t, "file:"+filepath.Join(set, "secret")), unset, silent)
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "Horse") {
			t.Errorf("%q: %v", added, err)
		}
	}
}

// TestQuotationMarksAroundASecretStay, for it may have them, and are told of.
func TestQuotationMarksAroundASecretStay(t *testing.T) {
	const quoted = `"Correct-Horse-7"`
	file := filepath.Join(folder(t, map[string]string{"secret": quoted + "\r\n"}), "secret")
	for _, from := range []string{"file:" + file, "env:ANN"} {
		var told []string
		got, err := Read(naming(t, from), func(string) string { return quoted }, func(warning string) { told = append(told, warning) })
		if err != nil || got.Users[0].Secret != quoted {
			t.Errorf("%s: %+v, %v", from, got, err)
		}
		if len(told) != 1 || !strings.Contains(told[0], "user ann is enclosed in quotation marks") || strings.Contains(told[0], "Horse") {
			t.Errorf("%s: %q", from, told)
		}
	}
}

// naming returns a set with the user ann, whose secret is elsewhere.
func naming(t *testing.T, secret string) string {
	return folder(t, map[string]string{"ann.yaml": "users: [{name: ann, secret_key: \"" + secret + "\"}]"})
}

func silent(string) {}

func TestAFileThatAnEditorRenamedIsNamed(t *testing.T) {
	dir := folder(t, map[string]string{"bob.yaml": "users: [{name: bob}]", "users/ann.yaml.txt": "users: [{name: ann}]", "README.txt": "ours"})
	var told []string
	if _, err := Read(dir, unset, func(warning string) { told = append(told, warning) }); err != nil || len(told) != 1 || !strings.Contains(told[0], "users/ann.yaml.txt is not read") {
		t.Errorf("%q, %v", told, err)
	}
}
