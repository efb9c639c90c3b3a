package repotest

import (
	"go/ast"
	"go/token"
	"go/types"
	"slices"
	"testing"

	typed "golang.org/x/tools/go/packages"

	"github.com/slotdiff/slotdiff/internal/base/longtest"
)

const (
	judgePath    = module + "/internal/harness/judge"
	outcomePath  = module + "/internal/harness/outcome"
	registerPath = module + "/internal/harness/register"
)

// Other code may compare a ruling with an excuse, and pass on what the judge has returned. It may not name one as a value, or fill in a tally.
func TestOnlyTheJudgeRules(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	const mode = typed.NeedName | typed.NeedSyntax | typed.NeedTypes | typed.NeedTypesInfo
	all, err := typed.Load(&typed.Config{Mode: mode}, module+"/...")
	if err != nil || typed.PrintErrors(all) > 0 {
		t.Fatal("the packages do not load: ", err)
	}
	inJudge := map[string]bool{}
	for _, p := range all {
		for _, file := range p.Syntax {
			ast.PreorderStack(file, nil, func(n ast.Node, stack []ast.Node) bool {
				switch what := ruling(p, n, stack); {
				case what == "":
				case p.PkgPath == judgePath || p.PkgPath == registerPath:
					inJudge[what] = true
				default:
					t.Errorf("%s: only the judge %s", p.Fset.Position(n.Pos()), what)
				}
				return true
			})
		}
	}
	if len(inJudge) != 3 {
		t.Errorf("the test is blind: in the judge itself it finds only %v", inJudge)
	}
}

// A command prints verdicts, and the final snapshot asks for one. Neither assigns a verdict itself.
func TestVerdictsAreLeftToTheJudge(t *testing.T) {
	for _, f := range goFiles(t) {
		if f.isTest() || !f.in("cmd") && f.path != "harness/runner/final_snapshot.go" {
			continue
		}
		for n := range ast.Preorder(f.ast) {
			if assign, ok := n.(*ast.AssignStmt); ok && slices.ContainsFunc(assign.Lhs, isVerdictField) {
				t.Errorf("%s: only the judge sets a verdict", f.at(n))
			}
		}
	}
}

func isVerdictField(e ast.Expr) bool {
	field, ok := e.(*ast.SelectorExpr)
	return ok && field.Sel.Name == "Verdict"
}

// ruling says in which way a node of the syntax tree rules, or returns "".
func ruling(p *typed.Package, n ast.Node, stack []ast.Node) string {
	var written []ast.Expr
	switch n := n.(type) {
	case *ast.Ident:
		if isExcuse(p.TypesInfo.Uses[n]) && !isOnlyRead(p, stack) {
			return "excuses a failure"
		}
	case *ast.CompositeLit:
		if name := p.TypesInfo.TypeOf(n).String(); n.Elts != nil && (name == judgePath+".Tally" || name == judgePath+".Trial") {
			return "makes a tally"
		}
	case *ast.AssignStmt:
		written = n.Lhs
	case *ast.IncDecStmt:
		written = []ast.Expr{n.X}
	case *ast.UnaryExpr:
		if n.Op == token.AND {
			written = []ast.Expr{n.X}
		}
	}
	for _, e := range written {
		if field, ok := e.(*ast.SelectorExpr); ok && isOfTally(p.TypesInfo.Uses[field.Sel]) {
			return "writes to a tally"
		}
	}
	return ""
}

func isExcuse(o types.Object) bool {
	_, constant := o.(*types.Const)
	named := constant && slices.Contains([]string{"Inherited", "InheritedUnsafe", "Fixed", "Waived", "Sighted"}, o.Name())
	return named && (o.Pkg().Path() == outcomePath || o.Pkg().Path() == judgePath)
}

func isOfTally(o types.Object) bool {
	if o == nil || o.Pkg() == nil || o.Pkg().Path() != judgePath {
		return false
	}
	field, _, _ := types.LookupFieldOrMethod(o.Pkg().Scope().Lookup("Tally").Type(), false, o.Pkg(), o.Name())
	return field == o
}

// isOnlyRead reports whether the constant at the top of a stack is compared, looked up, or given its meaning in the table of outcomes.
func isOnlyRead(p *typed.Package, stack []ast.Node) bool {
	if _, qualified := stack[len(stack)-1].(*ast.SelectorExpr); qualified {
		stack = stack[:len(stack)-1]
	}
	switch parent := stack[len(stack)-1].(type) {
	case *ast.BinaryExpr:
		return parent.Op == token.EQL || parent.Op == token.NEQ
	case *ast.CaseClause:
		return true
	case *ast.CallExpr:
		return types.Identical(p.TypesInfo.TypeOf(parent), types.Typ[types.Bool])
	case *ast.KeyValueExpr:
		return p.TypesInfo.TypeOf(stack[len(stack)-2].(ast.Expr)).String() == outcomePath+".Rule"
	}
	return false
}
