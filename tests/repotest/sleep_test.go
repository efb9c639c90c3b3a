package repotest

import (
	"go/ast"
	"go/parser"
	"go/token"
	"slices"
	"testing"
)

// Tests wait for a condition with a deadline, because a sleep is too short on a slow machine and too long on a fast one.
func TestNoSleepInTests(t *testing.T) {
	for _, f := range goFiles(t) {
		if f.isTest() {
			for _, n := range sleeps(f.ast) {
				t.Errorf("%s: a test sleeps: wait for a condition with a deadline", f.at(n))
			}
		}
	}
}

func TestSleepsAreRecognized(t *testing.T) {
	for body, want := range map[string]int{
		"time.Sleep(d)":                                        1,
		"<-time.After(d)":                                      1,
		"select { case <-time.After(d): }":                     1,
		"for !done() { <-time.After(d) }":                      1,
		"select { case <-c: case <-time.After(d): }":           0,
		"select { case <-c: time.Sleep(d); default: }":         1,
		"for time.Since(start) < d { <-time.After(d) }":        0,
		"for !time.Now().After(end) { time.Sleep(d) }":         0,
		"synctest.Test(t, func(*testing.T) { time.Sleep(d) })": 0,
	} {
		f, err := parser.ParseFile(token.NewFileSet(), "x.go", "package x; func f() {"+body+"}", 0)
		if err != nil {
			t.Fatal(err)
		}
		if got := len(sleeps(f)); got != want {
			t.Errorf("%s: %d sleeps, want %d", body, got, want)
		}
	}
}

// sleeps returns the calls of time.Sleep and time.After in a file, except for the timeout of a select, the pause in a polling loop that
// has a deadline, and waits on the virtual clock of synctest.
func sleeps(f *ast.File) (found []ast.Node) {
	timeouts := map[ast.Node]bool{}
	ast.Inspect(f, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.SelectStmt:
			for _, clause := range n.Body.List {
				timeouts[clause.(*ast.CommClause).Comm] = len(n.Body.List) > 1
			}
		case *ast.ForStmt:
			return !hasDeadline(n)
		case *ast.CallExpr:
			if isSelector(n.Fun, "time", "Sleep") || isSelector(n.Fun, "time", "After") {
				found = append(found, n)
			}
			return !isSelector(n.Fun, "synctest", "Test")
		}
		return n == nil || !timeouts[n]
	})
	return found
}

// hasDeadline reports whether a loop reads the clock or a context to know when to give up.
func hasDeadline(loop *ast.ForStmt) (has bool) {
	ast.Inspect(loop, func(n ast.Node) bool {
		if sel, ok := n.(*ast.SelectorExpr); ok && !isSelector(sel, "time", "After") {
			has = has || slices.Contains([]string{"Before", "After", "Since", "Until", "Err", "Done"}, sel.Sel.Name)
		}
		return true
	})
	return has
}

func isSelector(e ast.Expr, pkg, name string) bool {
	sel, ok := e.(*ast.SelectorExpr)
	if !ok {
		return false
	}
	id, ok := sel.X.(*ast.Ident)
	return ok && id.Name == pkg && sel.Sel.Name == name
}
