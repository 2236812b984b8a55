package fileset

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestAFileWithTooManyValuesIsRejectedBeforeParsing(t *testing.T) {
	for name, value := range map[string]string{"list.json": "1,", "objects.json": "{},", "flow.yaml": "a,", "lines.yaml": "a\n", "nested.yaml": "- "} {
		path := filepath.Join(t.TempDir(), name)
		if err := os.WriteFile(path, []byte(strings.Repeat(value, maxValues+1)), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := Read(path, nil, nil); err == nil || !strings.Contains(err.Error(), "split it into several files") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestASecretInAVariableMustBeUTF8(t *testing.T) {
	dir := folder(t, map[string]string{"a.yaml": "users: [{name: ann, secret_key: env:SECRET}]"})
	for secret, isValid := range map[string]bool{"Pässword-1": true, "P\xe4ssword-1": false} {
		if _, err := Read(dir, func(string) string { return secret }, nil); err == nil != isValid {
			t.Errorf("%q: %v", secret, err)
		}
	}
}
