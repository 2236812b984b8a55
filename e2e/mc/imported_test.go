package mc

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"

	"github.com/minio/pkg/v3/policy"
)

// TestScriptsAfterAnImport plays testdata/imported.txt. MinIO's own library encodes the exported policies, as in a real export.
func TestScriptsAfterAnImport(t *testing.T) {
	policies := map[string]any{
		"append-only": readPolicy(t, "testdata/append-only.json"),
		"no-keys":     readPolicy(t, "testdata/no-keys.json"),
		"writeonly":   readPolicy(t, "testdata/no-keys.json"),
	}
	for _, p := range policy.DefaultPolicies {
		if p.Name == "readwrite" {
			policies[p.Name] = p.Definition
		}
	}
	type object = map[string]any
	site := t.TempDir()
	for name, content := range map[string]any{
		"policies":       policies,
		"users":          object{"alice": object{"secretKey": "Alice-secret-1"}, "bob": object{"secretKey": "Bob-secret-22"}},
		"user_mappings":  object{"alice": object{"policy": "append-only,no-keys"}, "bob": object{"policy": "readwrite,writeonly"}},
		"svcaccts":       object{"APPKEY": object{"parent": "bob", "secretKey": "App-secret-333", "sessionPolicy": policies["append-only"]}},
		"groups":         object{},
		"group_mappings": object{},
	} {
		text, err := json.Marshal(content)
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(site, name+".json"), text, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	s := startDoorward(t, startS3(t)...)
	play(t, s, s.Gateway, "testdata/imported.txt", "$SITE", site)
}

func readPolicy(t *testing.T, path string) *policy.Policy {
	t.Helper()
	file, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	p, err := policy.ParseConfig(file)
	if err != nil {
		t.Fatal(err)
	}
	return p
}
