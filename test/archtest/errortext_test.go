package archtest

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// readErrorText lists the files that search the text of an error, each with its source. Doorward's own errors have an iam.Reason.
var readErrorText = map[string]string{
	"api/idp/provider.go":            "net and crypto/tls, to quote them",
	"api/notify/post.go":             "net/http",
	"cluster/gossip.go":              "the previous error, to log it only once",
	"cluster/peer/proposals.go":      "net/rpc",
	"cluster/pki/files.go":           "crypto/tls",
	"cluster/takeover/order.go":      "the previous error, to log it only once",
	"cmd/doorward/setup/units.go":    "the output of `doorward join`, which runs as another user",
	"gateway/response.go":            "net/http",
	"gateway/backend_keyrejected.go": "S3 servers",
	"iam/released/reason.go":         "released builds of Doorward",
	"raft/logfiles.go":               "raft-boltdb",
	"raft/stablestore.go":            "raft-boltdb",
}

var (
	searchesText   = regexp.MustCompile(`^strings\.(Contains|HasPrefix|HasSuffix|Index|EqualFold|Cut)|\.(MatchString|FindString)`)
	isErrorText    = regexp.MustCompile(`\.Error\(\)|\.Message\b|^fmt\.Sprint\(err\)$`)
	mayBeErrorText = regexp.MustCompile(`^(string\()?(message|said)\)?$`)
)

func TestNoCodeDecidesByTheTextOfDoorwardsErrors(t *testing.T) {
	for _, f := range sources(t) {
		path := strings.TrimPrefix(filepath.ToSlash(f.path), "../../")
		if readErrorText[path] != "" || path == "cluster/gossip/gossip.go" { // whose messages are not errors
			continue
		}
		for _, decl := range f.syntax.Decls {
			for _, found := range findTextComparisons(decl) {
				t.Errorf("%s: %s: give the error an iam.Reason, and compare that", path, found)
			}
		}
	}
}

func TestEachComparisonOfErrorTextIsFound(t *testing.T) {
	for body, want := range map[string]int{
		`_ = strings.Contains(err.Error(), "x")`:                1,
		`_ = strings.Contains(fmt.Sprint(err), "x")`:            1,
		`_ = err.Error() == "x"`:                                1,
		`_ = "x" != e.Message`:                                  1,
		`_ = err.Error() == notFound`:                           1,
		`switch e.Message {}`:                                   1,
		`text := err.Error(); _ = strings.HasPrefix(text, "x")`: 1,
		`_ = e.Message == ""`:                                   0,
		`text := name; _ = text == "x"`:                         0,
	} {
		file, err := parser.ParseFile(token.NewFileSet(), "", "package p; func f() {"+body+"}", 0)
		if err != nil {
			t.Fatal(err)
		}
		if found := findTextComparisons(file); len(found) != want {
			t.Errorf("%s: found %q, want %d", body, found, want)
		}
	}
}

// findTextComparisons returns the expressions that search or compare the text of an error, or a variable that holds it.
func findTextComparisons(code ast.Node) (found []string) {
	variables := map[string]bool{}
	isText := func(e ast.Expr) bool {
		return e != nil && (isErrorText.MatchString(types.ExprString(e)) || variables[types.ExprString(e)])
	}
	isCompared := func(text, with ast.Expr) bool {
		if literal, ok := with.(*ast.BasicLit); ok {
			return isText(text) && literal.Value != `""`
		}
		_, isName := with.(*ast.Ident)
		return isName && isErrorText.MatchString(types.ExprString(text)) // a variable is compared with the previous error, to log it once
	}
	ast.Inspect(code, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.AssignStmt:
			for i, value := range n.Rhs {
				if text := types.ExprString(value); strings.HasSuffix(text, ".Error()") || strings.HasSuffix(text, ".Message") {
					variables[types.ExprString(n.Lhs[i])] = true
				}
			}
		case *ast.CallExpr:
			if len(n.Args) > 0 && searchesText.MatchString(types.ExprString(n.Fun)) && (isText(n.Args[0]) || mayBeErrorText.MatchString(types.ExprString(n.Args[0]))) {
				found = append(found, types.ExprString(n))
			}
		case *ast.BinaryExpr:
			if (n.Op == token.EQL || n.Op == token.NEQ) && (isCompared(n.X, n.Y) || isCompared(n.Y, n.X)) {
				found = append(found, types.ExprString(n))
			}
		case *ast.SwitchStmt:
			if isText(n.Tag) {
				found = append(found, "switch "+types.ExprString(n.Tag))
			}
		}
		return true
	})
	return found
}
