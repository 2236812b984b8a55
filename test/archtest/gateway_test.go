package archtest

import (
	"go/ast"
	"go/types"
	"testing"
)

// TestAGatewayDescribesRequestsAsTheSidecarDoes, by sidecar.FromHTTP: what a description of its own forgot would
// count as not there.
func TestAGatewayDescribesRequestsAsTheSidecarDoes(t *testing.T) {
	described := 0
	for _, f := range sources(t) {
		if !within(f.room, "gateway") {
			continue
		}
		ast.Inspect(f.syntax, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.CompositeLit:
				if n.Type != nil && types.ExprString(n.Type) == "sidecar.Request" {
					t.Errorf("%s: makes a sidecar.Request; sidecar.FromHTTP does that", f.path)
				}
			case *ast.SelectorExpr:
				if n.Sel.Name != "FromHTTP" {
					break
				}
				described++
				if types.ExprString(n) != "sidecar.FromHTTP" {
					t.Errorf("%s: uses %s; requests are described by sidecar.FromHTTP", f.path, types.ExprString(n))
				}
			}
			return true
		})
	}
	if described == 0 {
		t.Error("the gateway describes no request")
	}
}
