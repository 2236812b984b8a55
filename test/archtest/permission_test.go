package archtest

import (
	"go/ast"
	"regexp"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/policy"
)

func TestThePermissionsInUseAreThoseDeclared(t *testing.T) {
	literal, used := regexp.MustCompile(`^"(doorward:[A-Z]\w*)"$`), map[string]bool{}
	for _, f := range sources(t) {
		if !within(f.room, "api") && !within(f.room, "gateway") {
			continue
		}
		ast.Inspect(f.syntax, func(n ast.Node) bool {
			if text, ok := n.(*ast.BasicLit); ok && literal.MatchString(text.Value) {
				permission := strings.Trim(text.Value, `"`)
				used[permission] = true
				if policy.ScopeOf(permission) == policy.Undeclared {
					t.Errorf("%s: add %s to authz/policy/permission.go, with OperatorScope if it affects more than the caller's account, and otherwise with AccountScope", f.path, permission)
				}
			}
			return true
		})
	}
	for _, permission := range policy.Actions() {
		if strings.HasPrefix(permission, "doorward:") && !used[permission] {
			t.Errorf("no call needs %s: remove it from authz/policy/permission.go", permission)
		}
	}
}
