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
