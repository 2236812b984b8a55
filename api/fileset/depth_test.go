package fileset

import (
	"strings"
	"testing"
)

func TestDeeplyNestedFilesAreRejected(t *testing.T) {
	nested := `{"users":` + strings.Repeat("[", 1_000_000)
	for name, want := range map[string]string{"deep.json": "line 1, column 109: lists and objects are nested", "deep.yaml": "exceeded max depth"} {
		if _, err := Read(folder(t, map[string]string{name: nested}), unset, silent); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
