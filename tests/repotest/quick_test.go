package repotest

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path"
	"slices"
	"strings"
	"testing"
)

// starters has the functions that start a process or listen on a socket, by their package. .ci/hermetic finds the indirect calls.
var starters = map[string][]string{
	"exec":       {"Command", "CommandContext"},
	"net":        {"Listen"},
	"httptest":   {"NewServer"},
	"embedded":   {"Start"},
	"oracletest": {"Redis", "Server", "Release", "Binary", "Bundled"},
	"setuptest":  {"Build"},
	"testscript": {"Run"},
	"process":    {"Open"}, "bundled": {"Open"}, "container": {"Open"}, "choose": {"Open"}, "sides": {"Open"},
}

// tiers has the functions of package longtest that skip a test in a plain go test.
var tiers = []string{"Slow", "Rotate", "RotateWith", "Skip"}

// mayStartProcesses has the short tests on real Redis, and this package, which asks go and git about the repository.
var mayStartProcesses = []string{"cmd/slotdiff/smoke_test.go", "tests/repotest"}

// A test with real processes or sockets depends on the machine's speed, and so belongs to the slow ones.
func TestQuickTestsStartNoProcess(t *testing.T) {
	byDir := map[string][]*ast.File{}
	for _, f := range goFiles(t) {
		if f.isTest() {
			byDir[path.Dir(f.path)] = append(byDir[path.Dir(f.path)], f.ast)
		}
	}
	for _, f := range goFiles(t) {
		if !f.isTest() || below(f.path, mayStartProcesses...) || hasSlowTag(f.ast) {
			continue
		}
		for _, test := range quickStarters(f.ast, byDir[path.Dir(f.path)]) {
			t.Errorf("%s: %s starts a process or a server: begin it with longtest.Slow", f.at(test), test.Name.Name)
		}
	}
}

func TestStartersAreRecognized(t *testing.T) {
	for body, want := range map[string]int{
		"oracletest.Redis(t)":        1,
		"helper()":                   1,
		"longtest.Slow(t); helper()": 0,
		"helper(); longtest.Slow(t)": 1,
		"t.Run(n, func(t *T) { longtest.Slow(t); helper() })": 0,
		"t.Run(n, func(t *T) { longtest.Slow(t) }); helper()": 1,
	} {
		f, err := parser.ParseFile(token.NewFileSet(), "x.go", "package x; func helper() { helper(); exec.Command() }; func TestX() {"+body+"}", 0)
		if err != nil {
			t.Fatal(err)
		}
		if got := len(quickStarters(f, []*ast.File{f})); got != want {
			t.Errorf("%s: got %d, want %d", body, got, want)
		}
	}
}

func hasSlowTag(f *ast.File) bool {
	if len(f.Comments) == 0 {
		return false
	}
	words := strings.Fields(f.Comments[0].List[0].Text)
	return words[0] == "//go:build" && slices.Contains(words, "slow")
}

// quickStarters returns the tests of a file that get to a starter before any call of package longtest. It follows the functions and variables
// of the package's test files, but no methods.
func quickStarters(f *ast.File, pkg []*ast.File) (tests []*ast.FuncDecl) {
	for _, decl := range f.Decls {
		test, ok := decl.(*ast.FuncDecl)
		if ok && strings.HasPrefix(test.Name.Name, "Test") && test.Name.Name != "TestMain" && startsProcess(test.Body, declarations(pkg)) {
			tests = append(tests, test)
		}
	}
	return tests
}

func declarations(pkg []*ast.File) map[string]ast.Node {
	byName := map[string]ast.Node{}
	for _, f := range pkg {
		ast.Inspect(f, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.FuncDecl:
				if n.Recv == nil {
					byName[n.Name.Name] = n.Body
				}
				return false
			case *ast.ValueSpec:
				byName[n.Names[0].Name] = n
				return false
			}
			return true
		})
	}
	return byName
}

// startsProcess removes from unvisited what it has looked at.
func startsProcess(root ast.Node, unvisited map[string]ast.Node) (starts bool) {
	ast.Inspect(root, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.BlockStmt:
			if at := slices.IndexFunc(n.List, skipsQuickRuns); at >= 0 {
				starts = starts || startsProcess(&ast.BlockStmt{List: n.List[:at]}, unvisited)
				return false
			}
		case *ast.CallExpr:
			for pkg, names := range starters {
				starts = starts || slices.ContainsFunc(names, func(name string) bool { return isSelector(n.Fun, pkg, name) })
			}
			if name, ok := n.Fun.(*ast.Ident); ok && unvisited[name.Name] != nil {
				called := unvisited[name.Name]
				delete(unvisited, name.Name)
				starts = starts || startsProcess(called, unvisited)
			}
		}
		return !starts
	})
	return starts
}

func skipsQuickRuns(s ast.Stmt) bool {
	statement, ok := s.(*ast.ExprStmt)
	if !ok {
		return false
	}
	call, ok := statement.X.(*ast.CallExpr)
	return ok && slices.ContainsFunc(tiers, func(name string) bool { return isSelector(call.Fun, "longtest", name) })
}
