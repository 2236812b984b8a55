package archtest

import (
	"go/ast"
	"go/types"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/s3"
)

// listOperations are the files that may list the operations that store content, each with its reason.
var listOperations = map[string]string{
	"gateway/compat/backends.go": "what each server is known to support",
	"fileserver/operations.go":   "each operation has its own handler",
	"gateway/probe/tests.go":     "the probe sends each operation differently",
}

// A list outside the table would miss a new operation, which would then skip a check.
func TestCodeSelectsUploadsByTheirEffects(t *testing.T) {
	found := map[string]bool{}
	for _, f := range sources(t) {
		path := strings.TrimPrefix(filepath.ToSlash(f.path), "../../")
		for _, decl := range f.syntax.Decls {
			named := findStoringOperations(decl)
			if len(named) < 2 {
				continue
			}
			found[path] = true
			if listOperations[path] == "" {
				t.Errorf("%s lists %s: select them with Operation.Has and an effect of authz/s3/effect.go", path, strings.Join(named, ", "))
			}
		}
	}
	for path := range listOperations {
		if !found[path] {
			t.Errorf("%s has no list of operations: remove it from listOperations", path)
		}
	}
}

// findStoringOperations returns the operations that a declaration names, and that store content.
func findStoringOperations(decl ast.Decl) (named []string) {
	ast.Inspect(decl, func(n ast.Node) bool {
		if selector, ok := n.(*ast.SelectorExpr); ok {
			name, isOperation := strings.CutPrefix(types.ExprString(selector), "s3.Op")
			if o, _ := s3.ParseOperation(name); isOperation && o.Has(s3.Stores) && !slices.Contains(named, name) {
				named = append(named, name)
			}
		}
		return true
	})
	return named
}
