package console

import (
	"go/ast"
	"go/parser"
	"go/token"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

type effect map[string]any

func TestEffectsAreWordedInTheUsersTerms(t *testing.T) {
	t.Parallel()
	wantWordings(t, "describeEffect", map[string]effect{
		"created bucket photos":                   {"of": "bucket/photos", "change": "added"},
		"deleted policy reports":                  {"of": "policy/reports", "change": "removed"},
		"disabled user bob":                       {"of": "user/bob", "change": "changed", "what": "status", "after": "Inactive"},
		"changed the POSIX IDs of user bob":       {"of": "user/bob", "change": "changed", "what": "posix"},
		"added user bob to group designers":       {"of": "user/bob", "change": "added", "what": "group", "name": "designers"},
		"attached policy nightly to user nightly": {"of": "user/nightly", "change": "added", "what": "policy", "name": "arn:aws:iam::1:policy/nightly"},
		"allowed zoe to read photos/2026/":        {"of": "user/zoe", "change": "added", "what": "inline policy", "name": "grant-read@photos+2026+"},
		"saved policy SUBJECT of group NAME":      {"of": "group/NAME", "change": "changed", "what": "inline policy", "name": "SUBJECT"},
		"deleted access key AKIA1 of user bob":    {"of": "user/bob", "change": "removed", "what": "access key", "name": "AKIA1"},
		"set the secret key of user bob":          {"of": "user/bob", "change": "added", "what": "access key", "name": "bob"},
		"renamed user bob to rob":                 {"of": "user/rob", "change": "changed", "what": "name", "before": "arn:aws:iam::1:user/bob", "after": "arn:aws:iam::1:user/rob"},
		"froze bucket photos":                     {"of": "bucket/photos", "change": "changed", "what": "frozen", "before": "false", "after": "true"},
		"turned on read logging for bucket docs":  {"of": "bucket/docs", "change": "changed", "what": "read logging", "before": "off", "after": "on"},
		"changed the limits of bucket photos":     {"of": "bucket/photos", "change": "changed", "what": "limits", "before": "storage 5, objects 3", "after": "storage 5"},
		"changed the setting “Maximum staleness”": {"of": "settings", "change": "changed", "what": "max_staleness"},
		"changed the newer field of user bob":     {"of": "user/bob", "change": "changed", "what": "newer_field"},
	})
}

func TestEveryKindOfEffectHasAWording(t *testing.T) {
	t.Parallel()
	var effects []effect
	add := func(of, what string) {
		for _, change := range []string{"added", "removed", "changed"} {
			effects = append(effects, effect{"of": of, "change": change, "what": what, "name": "part", "before": "old", "after": "new"})
		}
	}
	for table := iam.TableUsers; table <= iam.LastTable; table++ {
		if state.HasHistory(table) {
			add(table.Noun()+"/name", "")
		}
	}
	for _, what := range listChangedParts(t) {
		add("user/name", what)
	}
	for _, tag := range stringsIn(t, findDeclaration(t, "../api/v1/store.go", "Settings")) {
		add("settings", strings.Split(tag, `"`)[1])
	}
	for i, text := range applyInNode(t, "findWording", effects) {
		if !isSentence(text) {
			t.Errorf("effects.js has no wording for %v: %q", effects[i], text)
		}
	}
}

// listChangedParts returns each value that the history can have for [v1.Effect.What], except the names of settings.
func listChangedParts(t *testing.T) []string {
	const source = "../api/history/show.go"
	parts := stringsIn(t, findDeclaration(t, source, "aspectNames"))
	for _, field := range stringsIn(t, findDeclaration(t, source, "detailFields")) {
		parts = append(parts, strings.ToLower(regexp.MustCompile(`([a-z])([A-Z])`).ReplaceAllString(field, "${1}_$2")))
	}
	parts = append(parts, noteArguments(t, findDeclaration(t, source, "diffFields"), 1)...)
	for _, prefix := range noteArguments(t, findDeclaration(t, source, "showCredential"), 0) {
		parts = append(parts, prefix+"access key", prefix+"service account", prefix+"link")
	}
	for _, sample := range []string{"inline policy", "client_ids", "S3 server", "expiration of link"} {
		if !slices.Contains(parts, sample) {
			t.Fatalf("this test no longer understands %s: %q is not among %q", source, sample, parts)
		}
	}
	return append(parts, "bucket policy")
}

// findDeclaration returns the function, variable or type of a Go file that has a name.
func findDeclaration(t *testing.T, path, name string) ast.Node {
	t.Helper()
	file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	for node := range ast.Preorder(file) {
		var declared *ast.Ident
		switch node := node.(type) {
		case *ast.FuncDecl:
			declared = node.Name
		case *ast.TypeSpec:
			declared = node.Name
		case *ast.ValueSpec:
			declared = node.Names[0]
		}
		if declared != nil && declared.Name == name {
			return node
		}
	}
	t.Fatalf("%s does not declare %s", path, name)
	return nil
}

// stringsIn returns the string literals of a node, including the tags of fields.
func stringsIn(t *testing.T, root ast.Node) (texts []string) {
	t.Helper()
	for node := range ast.Preorder(root) {
		if literal, ok := node.(*ast.BasicLit); ok && literal.Kind == token.STRING {
			text, err := strconv.Unquote(literal.Value)
			if err != nil {
				t.Fatal(err)
			}
			texts = append(texts, text)
		}
	}
	return texts
}

// noteArguments returns the string literals that the calls of note have as one argument.
func noteArguments(t *testing.T, function ast.Node, argument int) (texts []string) {
	t.Helper()
	for node := range ast.Preorder(function) {
		if call, ok := node.(*ast.CallExpr); ok {
			if name, ok := call.Fun.(*ast.Ident); ok && name.Name == "note" {
				texts = append(texts, stringsIn(t, call.Args[argument])...)
			}
		}
	}
	return texts
}
