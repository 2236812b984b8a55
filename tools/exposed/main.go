// Command exposed lists the members of the types that the given packages expose from other packages of
// their module, one per line. apidiff compares only the declarations of the packages themselves, but a
// caller also depends on the fields and methods of these types.
package main

import (
	"fmt"
	"go/types"
	"maps"
	"os"
	"slices"
	"strings"

	"golang.org/x/tools/go/packages"
)

func main() {
	loaded, err := packages.Load(&packages.Config{Mode: packages.NeedTypes | packages.NeedModule}, os.Args[1:]...)
	if err != nil || len(loaded) == 0 || packages.PrintErrors(loaded) > 0 {
		fmt.Fprintln(os.Stderr, "exposed: cannot load the packages:", os.Args[1:], err)
		os.Exit(1)
	}
	var roots []*types.Package
	for _, p := range loaded {
		roots = append(roots, p.Types)
	}
	for _, line := range listMembers(loaded[0].Module.Path, roots) {
		fmt.Println(line)
	}
}

// listMembers returns the sorted members of the module's types that are reachable from roots.
func listMembers(module string, roots []*types.Package) []string {
	w := walker{module: module, seen: map[types.Type]bool{}, members: map[string]bool{}}
	for _, p := range roots {
		w.roots = append(w.roots, p.Path())
	}
	for _, p := range roots {
		for _, name := range p.Scope().Names() {
			if o := p.Scope().Lookup(name); o.Exported() {
				w.visit(o.Type())
			}
		}
	}
	return slices.Sorted(maps.Keys(w.members))
}

type walker struct {
	module  string
	roots   []string
	seen    map[types.Type]bool
	members map[string]bool
}

func (w *walker) visit(t types.Type) {
	if w.seen[t] {
		return
	}
	w.seen[t] = true
	switch t := types.Unalias(t).(type) {
	case *types.Named:
		for argument := range t.TypeArgs().Types() {
			w.visit(argument)
		}
		if p := t.Obj().Pkg(); p != nil && strings.HasPrefix(p.Path(), w.module+"/") {
			w.visitNamed(t)
		}
	case *types.Signature:
		for _, v := range slices.Concat(slices.Collect(t.Params().Variables()), slices.Collect(t.Results().Variables())) {
			w.visit(v.Type())
		}
	case *types.Map:
		w.visit(t.Key())
		w.visit(t.Elem())
	case interface{ Elem() types.Type }:
		w.visit(t.Elem())
	case *types.Struct, *types.Interface:
		for _, member := range exportedMembers(t) {
			w.visit(member.Type())
		}
	}
}

func (w *walker) visitNamed(t *types.Named) {
	w.visit(t.Underlying())
	members := exportedMembers(t)
	for _, member := range members {
		w.visit(member.Type())
	}
	path := t.Obj().Pkg().Path()
	if slices.Contains(w.roots, path) {
		return
	}
	name := strings.TrimPrefix(path, w.module+"/") + "." + t.Obj().Name()
	// A new method of an interface breaks its implementations, so an interface is a single line.
	if _, isStruct := t.Underlying().(*types.Struct); !isStruct {
		w.members[name+" "+describe(t.Underlying())] = true
	}
	for _, member := range members {
		w.members[name+"."+member.Name()+" "+describe(member.Type())] = true
	}
}

// exportedMembers returns the exported fields and methods of t.
func exportedMembers(t types.Type) (members []types.Object) {
	if s, ok := t.Underlying().(*types.Struct); ok {
		for field := range s.Fields() {
			members = append(members, field)
		}
	}
	if !types.IsInterface(t) {
		t = types.NewPointer(t)
	}
	for method := range types.NewMethodSet(t).Methods() {
		members = append(members, method.Obj())
	}
	return slices.DeleteFunc(members, func(o types.Object) bool { return !o.Exported() })
}

// describe prints t without package names, because a type may move if it leaves an alias, and without
// the names of a function's parameters.
func describe(t types.Type) string {
	if s, ok := t.(*types.Signature); ok {
		t = types.NewSignatureType(nil, nil, nil, dropNames(s.Params()), dropNames(s.Results()), s.Variadic())
	}
	return types.TypeString(t, func(*types.Package) string { return "" })
}

func dropNames(list *types.Tuple) *types.Tuple {
	var unnamed []*types.Var
	for v := range list.Variables() {
		unnamed = append(unnamed, types.NewParam(v.Pos(), v.Pkg(), "", v.Type()))
	}
	return types.NewTuple(unnamed...)
}
