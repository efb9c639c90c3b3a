package repotest

import (
	"go/ast"
	"go/parser"
	"go/types"
	"maps"
	"slices"
	"testing"
)

// setsAnExitCode has the functions that may set an exit code which is not that of outcome.ExitCode, each with the reason.
var setsAnExitCode = map[string]string{
	"cmd/slotdiff/main.go main":                   "it passes on the code of the worker process",
	"cmd/slotdiff/internal/asnode/asnode.go init": "it ends the bundled node",
	"app/calibrate/tape/main.go Main":             "it ends a stand-in for a server",
	"harness/peer/guard/screen.go serveScreen":    "it ends a child process that tries inputs",
	"app/setup/servers/isolate.go Isolate":        "it passes on the code of the process in a network namespace",
	"app/replay/bisect.go ForBisect":              "git bisect has its own codes",
	"app/replay/bisect.go AbortBisect":            "git bisect has its own codes",
}

// The exit code of a run, a campaign and a merge is that of outcome.ExitCode. Whatever should change it becomes a field of outcome.Ending.
func TestOneFunctionGivesTheExitCode(t *testing.T) {
	unused := maps.Clone(setsAnExitCode)
	for _, f := range goFiles(t) {
		if f.isTest() || !below(f.path, "cmd/slotdiff", "app", "harness", "fuzz") {
			continue
		}
		for _, d := range f.ast.Decls {
			name := f.path
			if fn, ok := d.(*ast.FuncDecl); ok {
				name += " " + fn.Name.Name
			}
			for n := range ast.Preorder(d) {
				switch {
				case !setsExitCode(n):
				case setsAnExitCode[name] != "":
					delete(unused, name)
				default:
					t.Errorf("%s sets an exit code; give outcome.ExitCode a reason instead", f.at(n))
				}
			}
		}
	}
	for name := range unused {
		t.Errorf("%s sets no exit code; remove it from setsAnExitCode", name)
	}
}

// setsExitCode reports whether a node gives a summary, an error or the process a code that it has neither derived nor copied.
func setsExitCode(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.AssignStmt:
		i := slices.IndexFunc(n.Lhs, isExitCodeField)
		return i >= 0 && (len(n.Rhs) != len(n.Lhs) || !isDerivedCode(n.Rhs[i]))
	case *ast.KeyValueExpr:
		return types.ExprString(n.Key) == "ExitCode" && !isDerivedCode(n.Value)
	case *ast.CallExpr:
		switch types.ExprString(n.Fun) {
		case "os.Exit", "exit.After", "exit.ForBisect", "exit.OfRerun":
			return !isDerivedCode(n.Args[0])
		}
	}
	return false
}

func isExitCodeField(e ast.Expr) bool {
	field, ok := e.(*ast.SelectorExpr)
	return ok && field.Sel.Name == "ExitCode"
}

func isDerivedCode(e ast.Expr) bool {
	call, ok := e.(*ast.CallExpr)
	return isExitCodeField(e) || ok && slices.Contains([]string{"outcome.ExitCode", "exit.Code"}, types.ExprString(call.Fun))
}

func TestSetsExitCode(t *testing.T) {
	for statement, want := range map[string]bool{
		"sum.ExitCode = verdict.ExitOK":              true,
		"sum.Shard, sum.ExitCode = shard, 3":         true,
		"sum.ExitCode, err = decide()":               true,
		"s = Summary{ExitCode: 1}":                   true,
		"os.Exit(2)":                                 true,
		"err = exit.After(outcome.ExitNothing, err)": true,
		"sum.ExitCode = s.Outcomes.ExitCode(policy)": true,
		"sum.ExitCode = outcome.ExitCode(ending)":    false,
		"s = Summary{ExitCode: other.ExitCode}":      false,
		"os.Exit(exit.Code(err))":                    false,
		"err = exit.After(sum.ExitCode, err)":        false,
		"passed = sum.ExitCode == outcome.ExitOK":    false,
	} {
		body, err := parser.ParseExpr("func() {" + statement + "}")
		if err != nil {
			t.Fatal(err)
		}
		if got := slices.ContainsFunc(slices.Collect(ast.Preorder(body)), setsExitCode); got != want {
			t.Errorf("%s: %t, want %t", statement, got, want)
		}
	}
}
