// Command apicheck prints the incompatible changes of a module's exported API since some earlier versions. .ci/api decides which of them
// are accepted.
//
//	apicheck DIR [OLD-DIR...]
//
// The line of an incompatible change begins with "- ". A line that begins with "+ " has an exported name that the last OLD-DIR lacks.
//
// It fails if a version does not compile for GOOS and GOARCH. It does what the apidiff command does, but reads the types from source.
// That command compiles each version, which takes a minute.
package main

import (
	"errors"
	"fmt"
	"go/token"
	"go/types"
	"maps"
	"os"
	"slices"
	"strings"

	"golang.org/x/exp/apidiff"
	"golang.org/x/tools/go/packages"
)

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "apicheck:", err)
		os.Exit(1)
	}
}

func run(dirs []string) error {
	if len(dirs) == 0 {
		return errors.New("no directory; usage: apicheck DIR [OLD-DIR...]")
	}
	now, err := load(dirs[0])
	if err != nil {
		return err
	}
	for i, dir := range dirs[1:] {
		old, err := load(dir)
		if err != nil {
			return err
		}
		if err := apidiff.ModuleChanges(old, now).TextIncompatible(os.Stdout, false); err != nil {
			return err
		}
		if i == len(dirs[1:])-1 {
			printAdded(old, now)
			printLostMembers(old, now)
		}
	}
	return nil
}

// printAdded prints the names that only the newer version exports.
func printAdded(old, now *apidiff.Module) {
	released := exported(old)
	for _, name := range slices.Sorted(maps.Keys(exported(now))) {
		if !released[name] {
			fmt.Println("+", name)
		}
	}
}

// printLostMembers prints the fields and methods that a type no longer has. apidiff does not look into one that has become an alias.
func printLostMembers(old, now *apidiff.Module) {
	byPath := map[string]*types.Package{}
	for _, p := range now.Packages {
		byPath[strings.TrimPrefix(p.Path(), now.Path+"/")] = p
	}
	for _, name := range slices.Sorted(maps.Keys(exported(old))) {
		path, rest, _ := strings.Cut(name, ".")
		typeName, member, isMember := strings.Cut(rest, ".")
		p := byPath[path]
		if !isMember || p == nil {
			continue
		}
		if t, ok := p.Scope().Lookup(typeName).(*types.TypeName); ok && t.IsAlias() {
			if found, _, _ := types.LookupFieldOrMethod(t.Type(), true, p, member); found == nil {
				fmt.Printf("- ./%s: removed\n", name)
			}
		}
	}
}

// exported returns the names that another module can use, such as "slot.Set" and "slot.Set.Add". Fields and methods are listed only under
// the type that declares them.
func exported(m *apidiff.Module) map[string]bool {
	names := map[string]bool{}
	for _, p := range m.Packages {
		for _, name := range p.Scope().Names() {
			if p.Name() == "main" || !token.IsExported(name) {
				continue
			}
			qualified := strings.TrimPrefix(p.Path(), m.Path+"/") + "." + name
			names[qualified] = true
			for _, member := range members(p.Scope().Lookup(name)) {
				if token.IsExported(member) {
					names[qualified+"."+member] = true
				}
			}
		}
	}
	return names
}

// members returns the names of a type's fields and methods. An alias has them only if it exposes an internal type.
func members(o types.Object) (names []string) {
	declared, isType := o.(*types.TypeName)
	t, isNamed := types.Unalias(o.Type()).(*types.Named)
	if !isType || !isNamed || declared.IsAlias() && !isInternal(t.Obj().Pkg()) {
		return nil
	}
	for m := range t.Methods() {
		names = append(names, m.Name())
	}
	switch u := t.Underlying().(type) {
	case *types.Struct:
		for f := range u.Fields() {
			names = append(names, f.Name())
		}
	case *types.Interface:
		for m := range u.Methods() {
			names = append(names, m.Name())
		}
	}
	return names
}

func isInternal(p *types.Package) bool {
	return p != nil && strings.Contains(p.Path()+"/", "/internal/")
}

// load returns the packages of the module in dir that are not internal.
func load(dir string) (*apidiff.Module, error) {
	// With NeedDeps, the dependencies are read from source too, so nothing is compiled.
	mode := packages.NeedName | packages.NeedTypes | packages.NeedModule | packages.NeedImports | packages.NeedDeps
	loaded, err := packages.Load(&packages.Config{Dir: dir, Mode: mode, Fset: token.NewFileSet()}, "./...")
	if err != nil {
		return nil, fmt.Errorf("%s: %w", dir, err)
	}
	if len(loaded) == 0 || packages.PrintErrors(loaded) > 0 {
		return nil, fmt.Errorf("%s: the module does not compile", dir)
	}
	m := &apidiff.Module{Path: loaded[0].Module.Path}
	for _, p := range loaded {
		if !isInternal(p.Types) {
			m.Packages = append(m.Packages, p.Types)
		}
	}
	return m, nil
}
