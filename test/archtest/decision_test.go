package archtest

import (
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"maps"
	"os"
	"os/exec"
	"reflect"
	"strings"
	"testing"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/aspect"
	"github.com/doorward/doorward/iam/record"
)

// The packages that decide on requests: in sidecars and nodes, and in nodes alone.
var (
	sidecarDeciders = []string{"authz", "gateway", "sidecar"}
	nodeDeciders    = []string{"api/ancestry", "api/approval", "api/call", "api/guard", "api/session"}
)

// readForOtherPurposes are the fields that those packages read, but not for a decision.
var readForOtherPurposes = map[string]string{
	"AccessKey.Ancestry":    "a sidecar reports it to the access log",
	"AccessKey.LastUsed":    "a sidecar reports a key's use once a day",
	"AccessKey.Lineage":     "a call copies it into the keys that it issues",
	"AccessKey.Quarantined": "it only classifies or rejects a change of the key's status, which has its own effect",
	"AccessKey.SecretIndex": "the state machine derives it from changes of the secret and the status, which have their own effects",
	"Account.Name":          "the URL of the sign-in page has it",
	"Bucket.LogsReadsSince": "a sidecar reports it to the access log, whose search has a gap for an older sidecar",
	"Authority.Fingerprint": "a sidecar lists the authorities for its owner",
	"Enrolment.Kind":        "likewise, the removed nodes",
	"Session.Ancestry":      "a sidecar reports it to the access log, and uses it to end a running upload; it allows nothing",
	"Session.Origin":        "likewise",
	"User.Confirmed":        "a suspension clears it",
	"User.Suspension":       "it selects the error message for an inactive user, and whether a sign-in refreshes the claims",
	"User.DN":               "a node finds the credentials that a change affects",
}

// A declaration can be wrong. This test finds the fields that decisions read in the source.
func TestFieldsThatDecisionsReadAreDeclaredSo(t *testing.T) {
	program := loadProgram(t, append(sidecarDeciders, nodeDeciders...)...)
	inSidecars, inNodes := program.fieldsReadBy(sidecarDeciders), program.fieldsReadBy(nodeDeciders)
	if inSidecars["User.Status"] == "" || inSidecars["User.Path"] == "" || inNodes["ServiceAccount.Label"] == "" {
		t.Fatal("reads were not found, directly or through the methods of package iam")
	}
	maps.Copy(inNodes, inSidecars)
	for slot := range reflect.TypeFor[iam.Change]().Fields() {
		for _, d := range record.Declarations(slot.Type.Elem()) {
			name := slot.Type.Elem().Name() + "." + d.Name
			if readForOtherPurposes[name] != "" {
				continue
			}
			if at := inNodes[name]; at != "" && (d.Aspect == aspect.Details || d.Aspect == aspect.Bookkeeping) {
				t.Errorf("%s: a decision reads %s, so it needs an aspect of its own in iam/record/declarations.go", at, name)
			}
			if at := inSidecars[name]; at != "" && d.Sidecar != record.Grants && d.Sidecar != record.Restricts {
				t.Errorf("%s: sidecars read %s, so declare it with Grants or Restricts in iam/record/declarations.go", at, name)
			}
		}
	}
}

// program type-checks packages from their source, and their imports from the compiler's export data.
type program struct {
	t       *testing.T
	files   *token.FileSet
	sources map[string][]string // by import path
	imports types.Importer
	helpers map[string]*function // of package iam and its encodings, by their full names
}

// function lists what a function refers to, each with a position.
type function struct{ fields, calls map[string]string }

// loadProgram loads packages of the module and their dependencies.
func loadProgram(t *testing.T, packages ...string) *program {
	t.Helper()
	list := exec.Command("go", "list", "-deps", "-export", "-f", `{{.ImportPath}}	{{.Export}}{{range .GoFiles}}	{{$.Dir}}/{{.}}{{end}}`)
	for _, pkg := range packages {
		list.Args = append(list.Args, module+"/"+pkg)
	}
	list.Stderr = os.Stderr
	out, err := list.Output()
	if err != nil {
		t.Fatal(err)
	}
	p, exports := &program{t: t, files: token.NewFileSet(), sources: map[string][]string{}}, map[string]string{}
	for line := range strings.Lines(string(out)) {
		columns := strings.Split(strings.TrimSuffix(line, "\n"), "\t")
		exports[columns[0]], p.sources[columns[0]] = columns[1], columns[2:]
	}
	p.imports = importer.ForCompiler(p.files, "gc", func(path string) (io.ReadCloser, error) { return os.Open(exports[path]) })
	p.helpers = p.functionsOf("iam")
	maps.Copy(p.helpers, p.functionsOf("iam/released"))
	return p
}

// fieldsReadBy returns the fields, as TYPE.FIELD, that the packages use directly or through helpers, each with a position.
func (p *program) fieldsReadBy(packages []string) map[string]string {
	fields, visited := map[string]string{}, map[*function]bool{}
	var visit func(*function)
	visit = func(f *function) {
		if f == nil || visited[f] {
			return
		}
		visited[f] = true
		maps.Copy(fields, f.fields)
		for name := range f.calls {
			visit(p.helpers[name])
		}
	}
	for _, pkg := range packages {
		for _, f := range p.functionsOf(pkg) {
			visit(f)
		}
	}
	return fields
}

func (p *program) functionsOf(pkg string) map[string]*function {
	var syntax []*ast.File
	for _, path := range p.sources[module+"/"+pkg] {
		file, err := parser.ParseFile(p.files, path, nil, parser.SkipObjectResolution)
		if err != nil {
			p.t.Fatal(err)
		}
		syntax = append(syntax, file)
	}
	info := &types.Info{Defs: map[*ast.Ident]types.Object{}, Uses: map[*ast.Ident]types.Object{}, Selections: map[*ast.SelectorExpr]*types.Selection{}}
	if _, err := (&types.Config{Importer: p.imports}).Check(module+"/"+pkg, p.files, syntax, info); err != nil {
		p.t.Fatal(err)
	}
	all := map[string]*function{}
	for _, file := range syntax {
		for _, decl := range file.Decls {
			name := p.files.Position(decl.Pos()).String()
			if f, ok := decl.(*ast.FuncDecl); ok && f.Name.Name != "init" {
				name = info.Defs[f.Name].(*types.Func).FullName()
			}
			all[name] = p.inspect(decl, info)
		}
	}
	return all
}

func (p *program) inspect(decl ast.Decl, info *types.Info) *function {
	f := &function{map[string]string{}, map[string]string{}}
	ast.Inspect(decl, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.Ident:
			if callee, ok := info.Uses[n].(*types.Func); ok {
				f.calls[callee.FullName()] = p.files.Position(n.Pos()).String()
			}
		case *ast.CallExpr:
			if method := findCallWithoutAccount(n, info); method != nil {
				f.calls[method.FullName()+withoutAccount] = p.files.Position(n.Pos()).String()
			}
		case *ast.SelectorExpr:
			if s := info.Selections[n]; s != nil && s.Kind() == types.FieldVal {
				if owner, ok := strings.CutPrefix(strings.TrimPrefix(s.Recv().String(), "*"), module+"/iam."); ok {
					f.fields[owner+"."+n.Sel.Name] = p.files.Position(n.Pos()).String()
				}
			}
		}
		return true
	})
	return f
}
