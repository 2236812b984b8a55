// Package newfield tests that a replicated field can be added to a record. It adds four fields to an overlay of the source, as
// ARCHITECTURE.md describes it, and runs the tests in testdata with that build and with the sidecar of the previous release.
package newfield

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/doorward/doorward/iam/wire"
	"github.com/doorward/doorward/internal/releases"
	"github.com/doorward/doorward/internal/tier"
)

// edit replaces the first match of a pattern in a file of the root module.
type edit struct{ path, pattern, replacement string }

// addField returns the two edits that add a string field at the next feature level.
func addField(record, name, use string) []edit {
	declaration := fmt.Sprintf(`field(%q, %d, aspect.Added, NotCopied, %s).encodedBy(func(c *Codec, r *iam.%s) { Text(c, &r.%[1]s) }),`, name, wire.FeatureLevel+1, use, record)
	return []edit{
		{"iam/entity.go", `(?s)(\ntype ` + record + ` struct \{.*?)\n\}`, "$1\n" + name + " string\n}"},
		{"iam/record/declarations.go", `(?s)(TypeFor\[iam\.` + record + `\]\(\): \{.*?)\n\t\},`, "$1\n" + declaration + "\n\t},"},
	}
}

func TestAReplicatedFieldCanBeAdded(t *testing.T) {
	tier.Long(t, tier.Fleet)
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	edits := []edit{
		{"iam/wire/version.go", `FeatureLevel uint16 = \d+`, fmt.Sprint("FeatureLevel uint16 = ", wire.FeatureLevel+1)},
		{"iam/aspect/aspect.go", `\n\tUndeclared `, "\nAdded\nUndeclared "},
		{"iam/aspect/aspect.go", `\nvar classes = .*\{`, "${0}\nAdded: Grant,"},
		{"api/effect/aspect.go", `\nconst \(`, "${0}\nAdded = aspect.Added"},
		{"api/guard/permission.go", `iam\.KindUser: \{\n`, "${0}effect.Added: always(\"iam:UpdateUser\"),\n"},
	}
	edits = append(edits, addField("User", "AddedSecret", "Hidden")...)
	edits = append(edits, addField("User", "AddedGrant", "Grants")...)
	edits = append(edits, addField("User", "AddedRestriction", "Restricts")...)
	edits = append(edits, addField("Bucket", "AddedGrant", "Grants")...)

	// The tests join an existing package, because an overlay cannot add a directory to run them in.
	overlay := writeOverlay(t, root, edits, map[string]string{"iam/aspect/added_test.go": "e2e/newfield/testdata/added_test.go"})
	test := exec.CommandContext(t.Context(), "go", "test", "-count=1", "-vet=off", "-overlay", overlay, "-v", "./iam/aspect", "-release", releases.Doorward(t))
	test.Dir = root
	out, err := test.CombinedOutput()
	if err != nil || !strings.Contains(string(out), "--- PASS: TestAReleasedSidecar") {
		t.Fatalf("%v\n%s", err, out)
	}
	t.Logf("%s", out)
}

// writeOverlay returns the file for go's -overlay flag. added maps new files to those that have their content.
func writeOverlay(t *testing.T, root string, edits []edit, added map[string]string) string {
	t.Helper()
	dir, replace := t.TempDir(), map[string]string{}
	for path, content := range added {
		replace[filepath.Join(root, path)] = filepath.Join(root, content)
	}
	for _, e := range edits {
		path, pattern := filepath.Join(root, e.path), regexp.MustCompile(e.pattern)
		from, isEdited := replace[path]
		if !isEdited {
			from = path
		}
		source, err := os.ReadFile(from)
		if err != nil || !pattern.Match(source) {
			t.Fatalf("%s has no %s: %v", e.path, e.pattern, err)
		}
		replace[path] = filepath.Join(dir, strings.ReplaceAll(e.path, "/", "-"))
		if err := os.WriteFile(replace[path], pattern.ReplaceAll(source, []byte(e.replacement)), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	text, _ := json.Marshal(map[string]any{"Replace": replace})
	overlay := filepath.Join(dir, "overlay.json")
	if err := os.WriteFile(overlay, text, 0o600); err != nil {
		t.Fatal(err)
	}
	return overlay
}
