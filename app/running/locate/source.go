package locate

import (
	"context"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/app/setup/linecov"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// This file finds the functions that a case is about: those of Redis in its "source:" line, and those of the bundled node whose comments say that
// they mirror one.

// cFunction matches a function of Redis, which may follow its file: "cluster.c:getNodeByQuery". Without a file, the name must not be a plain word.
var cFunction = lazyre.New(`(\w+\.[ch]):(\w+)|\w+\.\w+|\b([a-z]\w*[A-Z_]\w*)`)

// sourceOf returns the functions in a case's "source:" line. A function without a file is in the file of the one before it.
func sourceOf(line string) (out []evidence.Location) {
	file := ""
	for _, m := range cFunction.FindAllStringSubmatch(line, -1) {
		if m[1] != "" {
			file = m[1]
		}
		if name := m[2] + m[3]; name != "" && file != "" {
			out = append(out, evidence.Location{Function: name, File: file, Basis: evidence.FromSource})
		}
	}
	return out
}

// mirrors has the functions of the bundled node by the name of the function of Redis that they mirror, in lower case.
type mirrors map[string][]evidence.Location

// readMirrors reads the comments of some packages, whose directories are the values of the map. It skips what it cannot parse.
func readMirrors(ctx context.Context, packages map[string]string) mirrors {
	if packages == nil {
		return nil
	}
	root, _ := linecov.Root(ctx, ".") // outside a repository the paths stay absolute
	out := mirrors{}
	for _, dir := range slices.Sorted(maps.Values(packages)) {
		files, _ := filepath.Glob(filepath.Join(dir, "*.go")) // a directory whose name is no valid pattern has none
		for _, file := range files {
			if !strings.HasSuffix(file, "_test.go") {
				out.addFile(root, file)
			}
		}
	}
	return out
}

func (m mirrors) addFile(root, file string) {
	positions := token.NewFileSet()
	tree, err := parser.ParseFile(positions, file, nil, parser.ParseComments|parser.SkipObjectResolution)
	if err != nil {
		return
	}
	name, _ := linecov.Relative(root, file)
	for _, decl := range tree.Decls {
		fn, ok := decl.(*ast.FuncDecl)
		if !ok {
			continue
		}
		_, mirrored, _ := strings.Cut(strings.ReplaceAll(fn.Doc.Text(), "Mirrors", "mirrors"), "mirrors")
		here := evidence.Location{Function: linecov.GoName(fn), File: name, Line: positions.Position(fn.Pos()).Line, Basis: evidence.FromMirror}
		for _, match := range cFunction.FindAllStringSubmatch(mirrored, -1) {
			if original := strings.ToLower(match[2] + match[3]); original != "" && !slices.Contains(m[original], here) {
				m[original] = append(m[original], here)
			}
		}
	}
}

// locations returns the functions that a failure's case is about, the node's first. A function of Redis that the node has split into many parts
// stands for those.
func (m mirrors) locations(f *failure) (out []evidence.Location) {
	if f.Cell.Call != "" && causekey.SeverityOf(f.Key) != causekey.Routing { // a sheet is about routing, whatever else its calls show
		return m[strings.ToLower(strings.ReplaceAll(f.Subject, " ", ""))+"command"]
	}
	source := sourceOf(f.c.Header.Source)
	for _, original := range source {
		parts := m[strings.ToLower(original.Function)]
		if len(parts) > maxLocations {
			continue
		}
		for _, part := range parts {
			if !slices.Contains(out, part) {
				out = append(out, part)
			}
		}
	}
	return append(out, source...)
}

// shortened returns as many of a case's functions as a cause may name. The first function of Redis is always among them.
func shortened(all []evidence.Location) []evidence.Location {
	const keptMirrors = maxLocations - 1
	if at := slices.IndexFunc(all, func(l evidence.Location) bool { return l.Basis == evidence.FromSource }); at > keptMirrors {
		all = slices.Concat(all[:keptMirrors], all[at:])
	}
	return all[:min(maxLocations, len(all))]
}
