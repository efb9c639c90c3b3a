// Command apicheck prints the incompatible changes of a module's exported API since some earlier versions. .ci/api decides which of them
// are accepted.
//
//	apicheck DIR [OLD-DIR...]
//
// It fails if a version does not compile for GOOS and GOARCH. It does what the apidiff command does, but reads the types from source.
// That command compiles each version, which takes a minute.
package main

import (
	"errors"
	"fmt"
	"go/token"
	"os"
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
	for _, dir := range dirs[1:] {
		old, err := load(dir)
		if err != nil {
			return err
		}
		if err := apidiff.ModuleChanges(old, now).TextIncompatible(os.Stdout, false); err != nil {
			return err
		}
	}
	return nil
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
		if !strings.Contains(p.PkgPath+"/", "/internal/") {
			m.Packages = append(m.Packages, p.Types)
		}
	}
	return m, nil
}
