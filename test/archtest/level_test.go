package archtest

import (
	"go/ast"
	"go/token"
	"go/types"
	"path/filepath"
	"strings"
	"testing"
)

// levelFile declares the feature levels that code compares a level with.
const levelFile = "iam/level.go"

// otherLevels are the numeric constants outside levelFile whose names end in Level, each with the reason.
var otherLevels = map[string]string{
	"iam/wire/version.go: FeatureLevel": "the newest level of the build, which the Makefile reads from that folder in every release",
	"iam/record/extension.go: maxLevel": "a bound on damaged input, not the level of a feature",
}

func TestFeatureLevelsAreDeclaredInOneFile(t *testing.T) {
	declared, excused := 0, map[string]bool{}
	for _, f := range sources(t) {
		path := strings.TrimPrefix(filepath.ToSlash(f.path), "../../")
		for _, name := range levelConstants(f.syntax) {
			switch place := path + ": " + name; {
			case path == levelFile:
				declared++
			case otherLevels[place] != "":
				excused[place] = true
			default:
				t.Errorf("%s is a feature level: declare it in %s", place, levelFile)
			}
		}
	}
	if declared == 0 {
		t.Errorf("%s declares no feature level", levelFile)
	}
	for place := range otherLevels {
		if !excused[place] {
			t.Errorf("%s does not exist: remove it from otherLevels", place)
		}
	}
}

func TestNoLevelIsComparedWithABareNumber(t *testing.T) {
	comparisons := 0
	for _, f := range sources(t) {
		ast.Inspect(f.syntax, func(n ast.Node) bool {
			e, ok := n.(*ast.BinaryExpr)
			if !ok || e.Op.Precedence() != token.EQL.Precedence() || !isLevel(e.X) && !isLevel(e.Y) {
				return true
			}
			comparisons++
			if isBareLevel(e.X) || isBareLevel(e.Y) {
				t.Errorf("%s: %s: use a constant of %s", f.path, types.ExprString(e), levelFile)
			}
			return true
		})
	}
	if comparisons == 0 {
		t.Error("no comparison with a level was found")
	}
}

// levelConstants returns the constants of a file, local ones included, whose names end in Level and whose values are no strings.
func levelConstants(file *ast.File) (names []string) {
	ast.Inspect(file, func(n ast.Node) bool {
		d, ok := n.(*ast.GenDecl)
		if !ok || d.Tok != token.CONST {
			return true
		}
		for _, spec := range d.Specs {
			v := spec.(*ast.ValueSpec)
			for i, value := range v.Values {
				if isLevel(v.Names[i]) && !strings.Contains(types.ExprString(value), `"`) {
					names = append(names, v.Names[i].Name)
				}
			}
		}
		return true
	})
	return names
}

// isLevel reports whether an expression is a name, a field or a call without arguments whose name ends in "level".
func isLevel(e ast.Expr) bool {
	return strings.HasSuffix(strings.ToLower(strings.TrimSuffix(types.ExprString(e), "()")), "level")
}

// isBareLevel reports whether an expression is a number that could be the level of a feature. Zero means no level, and every
// store has level 1.
func isBareLevel(e ast.Expr) bool {
	number, ok := e.(*ast.BasicLit)
	return ok && number.Kind == token.INT && number.Value != "0" && number.Value != "1"
}
