package repotest

import (
	"go/ast"
	"go/types"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// firstColumn matches the package that begins a row of a table.
var firstColumn = regexp.MustCompile("(?m)^\\| `([^`]+)` \\|")

// A value in a context is an argument that no signature shows, so ARCHITECTURE.md has a row with the reason for each key.
func TestArchitectureExplainsEachContextKey(t *testing.T) {
	packages := map[string]string{} // by key
	for _, f := range goFiles(t) {
		for n := range ast.Preorder(f.ast) {
			if call, ok := n.(*ast.CallExpr); ok && !f.isTest() && types.ExprString(call.Fun) == "context.WithValue" {
				packages[path.Dir(f.path)+"."+types.ExprString(call.Args[1])] = path.Dir(f.path)
			}
		}
	}
	_, section, _ := strings.Cut(read(t, "ARCHITECTURE.md"), "\n## What travels in a context\n")
	section, _, _ = strings.Cut(section, "\n## ")
	var rows []string
	for _, row := range firstColumn.FindAllStringSubmatch(section, -1) {
		rows = append(rows, row[1])
	}
	slices.Sort(rows)
	if keys := slices.Sorted(maps.Values(packages)); !slices.Equal(rows, keys) {
		t.Errorf("the packages with a context key are %q, and ARCHITECTURE.md explains %q; pass an argument, or add a field to runenv.Env", keys, rows)
	}
}
