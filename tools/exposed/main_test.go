package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"slices"
	"testing"
)

type fixedImporter struct{ p *types.Package }

func (i fixedImporter) Import(string) (*types.Package, error) { return i.p, nil }

func compile(t *testing.T, path, source string, imported *types.Package) *types.Package {
	t.Helper()
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, "", source, 0)
	if err != nil {
		t.Fatal(err)
	}
	p, err := (&types.Config{Importer: fixedImporter{imported}}).Check(path, files, []*ast.File{file}, nil)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func TestOnlyReachableMembersOfOtherPackagesAreListed(t *testing.T) {
	inner := compile(t, "m/inner", `package inner
		type View struct { Size int; secret Hidden }
		func (*View) Find(name string) map[string][]Row { return nil }
		type Row interface { Key() string }
		type Hidden struct { Field int }
		type Unused struct { Field int }`, nil)
	root := compile(t, "m/root", `package root
		import "m/inner"
		type Config struct { Load func() *inner.View }
		func private(inner.Unused) {}`, inner)
	want := []string{
		"inner.Row interface{Key() string}",
		"inner.Row.Key func() string",
		"inner.View.Find func(string) map[string][]Row",
		"inner.View.Size int",
	}
	if got := listMembers("m", []*types.Package{root}); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
