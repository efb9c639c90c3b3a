// Command apicheck fails if a program that imports the five public packages of an earlier version no longer compiles.
//
//	apicheck OLD-DIR DIR
//
// It also fails if any package in DIR does not compile for GOOS and GOARCH. It does what the apidiff command does, but reads the types from source.
// That command compiles each version, which takes a minute.
package main

import (
	"errors"
	"fmt"
	"go/token"
	"os"
	"slices"
	"strings"

	"golang.org/x/exp/apidiff"
	"golang.org/x/tools/go/packages"
)

// public has the packages that are meant for import.
var public = []string{"./harness/conformance", "./node/embedded", "./slot", "./wire/bus", "./wire/resp"}

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "apicheck:", err)
		os.Exit(1)
	}
}

func run(dirs []string) error {
	if len(dirs) != 2 {
		return errors.New("usage: apicheck OLD-DIR DIR")
	}
	old, err := load(dirs[0], public...)
	if err != nil {
		return err
	}
	now, err := load(dirs[1], "./...")
	if err != nil {
		return err
	}
	var broken strings.Builder
	for _, change := range apidiff.ModuleChanges(old, now).Changes {
		isCount := strings.Contains(change.Message, "Count: value changed") // such as bus.ExtCount, which grows with the protocol
		if !change.Compatible && !isCount {
			broken.WriteString(change.Message + "\n")
		}
	}
	if broken.Len() > 0 {
		return errors.New("these changes break programs that were written against the release:\n" + broken.String())
	}
	return nil
}

// load checks the types of the packages in dir that match the patterns, and returns the public ones.
func load(dir string, patterns ...string) (*apidiff.Module, error) {
	// With NeedDeps, the dependencies are read from source too, so nothing is compiled.
	mode := packages.NeedName | packages.NeedTypes | packages.NeedModule | packages.NeedImports | packages.NeedDeps
	loaded, err := packages.Load(&packages.Config{Dir: dir, Mode: mode, Fset: token.NewFileSet()}, patterns...)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", dir, err)
	}
	if len(loaded) == 0 || packages.PrintErrors(loaded) > 0 {
		return nil, fmt.Errorf("%s: the module does not compile", dir)
	}
	m := &apidiff.Module{Path: loaded[0].Module.Path}
	for _, p := range loaded {
		if slices.Contains(public, "."+strings.TrimPrefix(p.PkgPath, m.Path)) {
			m.Packages = append(m.Packages, p.Types)
		}
	}
	return m, nil
}
