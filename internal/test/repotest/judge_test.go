package repotest

import (
	"go/ast"
	"slices"
	"testing"
)

// Only judge.Try makes a table and asks for a ruling. Each kind of input has one file that hands it an observation.
func TestOnePlaceSetsUpATrial(t *testing.T) {
	const dir = "internal/harness/judge"
	want := map[string][]string{
		"Table": {dir + "/judge.go"},
		"Trial": {dir + "/judge.go"},
		"Rule":  {dir + "/judge.go"},
		"Try": {
			"fuzz/commands/shrink.go", "fuzz/packets/reference.go", "fuzz/triage/confirm.go", "harness/runner/record_trial.go",
			"internal/fuzz/clusterfuzz/suspect.go", "internal/fuzz/swarm/verdict.go", dir + "/case_runs.go",
		},
	}
	got := map[string][]string{}
	for _, f := range goFiles(t) {
		ast.Inspect(f.ast, func(n ast.Node) bool {
			var used ast.Expr
			if call, ok := n.(*ast.CallExpr); ok {
				used = call.Fun
			} else if lit, ok := n.(*ast.CompositeLit); ok && lit.Elts != nil {
				used = lit.Type
			}
			for name := range want {
				if id, ok := used.(*ast.Ident); ok && id.Name == name && f.in(dir) || isSelector(used, "judge", name) {
					got[name] = append(got[name], f.path)
				}
			}
			return !f.isTest()
		})
	}
	for name, files := range want {
		if slices.Sort(got[name]); !slices.Equal(slices.Compact(got[name]), files) {
			t.Errorf("judge.%s is used in %q, want only %q", name, got[name], files)
		}
	}
}
