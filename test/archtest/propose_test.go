package archtest

import (
	"go/ast"
	"go/types"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// unguarded are the functions that propose a command to the store directly, each with the reason. Only the first passes package
// guard. A handler uses call.Call.Propose or call.Plan instead.
var unguarded = map[string]string{
	"api/call.proposeOnce":        "the guard has authorized the command",
	"api/call.Run":                "the leader's follow-up steps, which revoke access or resume SSO users",
	"api/ldapsync.proposeAsStore": "the leader's check of LDAP users",
	"store.addBuiltins":           "the leader adds the built-in policies of a new release",
	"api/audit.Append":            "audit records, which change no record of the state",
	"api/audit.send":              "likewise",
}

// belowTheAPI are the packages that implement the store, or drive one without an API. They propose the cluster's own commands.
var belowTheAPI = []string{"cluster", "raft", "bench"}

func TestOnlyListedFunctionsBypassTheGuard(t *testing.T) {
	seen := map[string]bool{}
	for _, f := range sources(t) {
		if slices.ContainsFunc(belowTheAPI, func(room string) bool { return within(f.room, room) }) {
			continue
		}
		for _, decl := range f.syntax.Decls {
			name := filepath.ToSlash(f.room) + "."
			if function, ok := decl.(*ast.FuncDecl); ok {
				name += function.Name.Name
			}
			ast.Inspect(decl, func(n ast.Node) bool {
				if proposesDirectly(n) {
					seen[name] = true
					if unguarded[name] == "" {
						t.Errorf("%s: %s proposes a command that package guard has not authorized", f.path, name)
					}
				}
				return true
			})
		}
	}
	for name := range unguarded {
		if !seen[name] {
			t.Errorf("%s proposes nothing any more: remove it from the list", name)
		}
	}
}

// proposesDirectly recognizes Store.Propose and Store.ProposeIn. The methods of call.Call with such names take no context.
func proposesDirectly(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.SelectorExpr:
		return n.Sel.Name == "ProposeIn" || n.Sel.Name == "Propose" && strings.HasSuffix(strings.ToLower(types.ExprString(n.X)), "store")
	case *ast.CallExpr:
		method, ok := n.Fun.(*ast.SelectorExpr)
		return ok && method.Sel.Name == "Propose" && len(n.Args) > 1
	}
	return false
}
