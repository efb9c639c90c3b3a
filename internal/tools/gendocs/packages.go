package main

import (
	"bytes"
	"fmt"
	"go/doc"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// packageIndex lists the packages below a directory, each with the first sentence of its comment.
func packageIndex(b *bytes.Buffer, root string) error {
	synopses := map[string]string{}
	err := fs.WalkDir(os.DirFS(root), ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && name != "." && (strings.HasPrefix(d.Name(), ".") || d.Name() == "testdata" || name == "artifacts/runs"):
			return fs.SkipDir
		case path.Ext(name) != ".go":
			return nil
		}
		f, err := parser.ParseFile(token.NewFileSet(), filepath.Join(root, name), nil, parser.PackageClauseOnly|parser.ParseComments)
		if err == nil && f.Doc != nil && synopses[path.Dir(name)] == "" {
			synopses[path.Dir(name)] = new(doc.Package).Synopsis(f.Doc.Text())
		}
		return err
	})
	fmt.Fprint(b, "# Packages\n\nEach with the first sentence of its comment. `go doc PACKAGE` has the rest.\n\n| package | what it does |\n|---|---|\n")
	for _, dir := range slices.Sorted(maps.Keys(synopses)) {
		named := strings.TrimPrefix(strings.TrimPrefix(synopses[dir], "Package "), "Command ")
		_, what, _ := strings.Cut(named, " ")
		fmt.Fprintf(b, "| `%s` | %s |\n", dir, cell(what))
	}
	return err
}
