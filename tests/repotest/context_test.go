package repotest

import (
	"go/ast"
	"go/types"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// contextKeys are all the keys under which a value travels in a context, each as its package and its type.
var contextKeys = []string{
	"fuzz/campaign.endsKey",
	"fuzz/input/effort.timerKey",
	"fuzz/triage.sourceKey",
	"internal/resources.cancelKey",
	"internal/runenv.key",
	"harness/observe/feature.sidesKey",
	"harness/observe/register.scopeKey",
}

// A value in a context is an argument that no signature shows.
func TestContextKeys(t *testing.T) {
	used := map[string]bool{}
	for _, f := range goFiles(t) {
		if f.isTest() {
			continue
		}
		ast.Inspect(f.ast, func(n ast.Node) bool {
			call, ok := n.(*ast.CallExpr)
			if !ok || types.ExprString(call.Fun) != "context.WithValue" {
				return true
			}
			key := path.Dir(f.path) + "." + strings.TrimSuffix(types.ExprString(call.Args[1]), "{}")
			used[key] = true
			if !slices.Contains(contextKeys, key) {
				t.Errorf("%s: %s is a new context key; pass an argument, or add a field to runenv.Env", f.at(call), key)
			}
			return true
		})
	}
	for _, key := range contextKeys {
		if !used[key] {
			t.Errorf("contextKeys has %s, which nothing sets", key)
		}
	}
}

// firstColumn matches the package that begins a row of a table.
var firstColumn = regexp.MustCompile("(?m)^\\| `([^`]+)` \\|")

func TestArchitectureExplainsEachContextKey(t *testing.T) {
	_, section, _ := strings.Cut(read(t, "ARCHITECTURE.md"), "\n## What travels in a context\n")
	section, _, _ = strings.Cut(section, "\n## ")
	var got, want []string
	for _, row := range firstColumn.FindAllStringSubmatch(section, -1) {
		got = append(got, row[1])
	}
	for _, key := range contextKeys {
		want = append(want, strings.TrimSuffix(key, path.Ext(key)))
	}
	if !slices.Equal(slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(want))) {
		t.Errorf(`the table under "What travels in a context" in ARCHITECTURE.md has rows for %q, want %q`, got, want)
	}
}
