package archtest

import (
	"go/ast"
	"path/filepath"
	"slices"
	"testing"
)

// matrix holds the answers of every interface against the reference engine. Only tests import it.
const matrix = "sidecar/internal/matrix"

// asker is the file of package sidecar that puts questions to the policy engine. Whatever asks beside it
// describes a request in a way of its own, and what it forgets counts as "not there".
const asker = "ask.go"

// A question is made with names of package authz, and put with methods.
var (
	questions = []string{"Request", "Reference", "ReferenceBy", "NewReader"}
	putting   = []string{"Decide", "DecideTo", "Weigh"}
)

func TestOneFileOfASidecarAsksThePolicyEngine(t *testing.T) {
	asks := 0
	for _, f := range sources(t) {
		if !within(f.room, "sidecar") || f.room == matrix {
			continue
		}
		ast.Inspect(f.syntax, func(n ast.Node) bool {
			s, is := n.(*ast.SelectorExpr)
			if !is {
				return true
			}
			pkg, named := s.X.(*ast.Ident)
			switch {
			case !slices.Contains(putting, s.Sel.Name) && !(named && pkg.Name == "authz" && slices.Contains(questions, s.Sel.Name)):
			case f.room == "sidecar" && filepath.Base(f.path) == asker:
				asks++
			default:
				t.Errorf("%s: uses %s; questions to the policy engine are made in sidecar/%s alone", f.path, s.Sel.Name, asker)
			}
			return true
		})
	}
	if asks == 0 {
		t.Errorf("sidecar/%s asks nothing", asker)
	}
}
