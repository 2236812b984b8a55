package api

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/policy"
)

// TestTheManualSaysWhatEachPermissionIsWorth: each that a call here asks for.
func TestTheManualSaysWhatEachPermissionIsWorth(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../docs/reference/permissions.md")
	if err != nil {
		t.Fatal(err)
	}
	var named []string
	for line := range strings.Lines(string(page)) {
		if row := strings.Split(line, "|"); len(row) == 4 {
			for _, name := range regexp.MustCompile("`([^`]+)`").FindAllStringSubmatch(row[1], -1) {
				named = append(named, name[1])
			}
		}
	}
	needed := map[string]bool{}
	for _, a := range actions {
		if !a.unsigned {
			needed[a.permission()] = true
		}
	}
	for _, action := range policy.Actions() {
		if strings.HasPrefix(action, "doorward:") {
			needed[action] = true
		}
	}
	for permission := range needed {
		found := false
		for _, pattern := range named {
			match, err := filepath.Match(pattern, permission)
			found = found || match && err == nil
		}
		if !found {
			t.Errorf("docs/reference/permissions.md does not say what %s is worth", permission)
		}
	}
}
