package repotest

import (
	"go/ast"
	"go/token"
	"go/types"
	"slices"
	"strings"
	"testing"

	typed "golang.org/x/tools/go/packages"

	"github.com/slotdiff/slotdiff/internal/longtest"
)

const (
	judgePath    = module + "/harness/judge"
	outcomePath  = module + "/harness/verdict/outcome"
	registerPath = module + "/harness/observe/register"
	verdictPath  = module + "/harness/verdict"
	comparePath  = module + "/harness/runner/compare"
)

const setsVerdict = "sets a verdict"

// decidesNothing has the functions that write a verdict into a copy or a made-up step, which never becomes the result of a case.
var decidesNothing = map[string]string{
	"harness/runner.keepAcceptedLoss": "it makes up a failed step to look it up in the baseline",
	"harness/runner.isListedBreach":   "it makes up a failed step to look it up in the baseline",
	"fuzz/commands.judge":             "it makes up a failed step to look it up in the baseline",
	"fuzz/campaign.found":             "it labels a finding's line in the log",
	"harness/evidence.add":            "it labels a case's line in the log",
	"harness/evidence.publish":        "it copies the verdict of a withheld case into the log",
}

// Other code may compare a ruling with an excuse, and pass on what the judge has returned. It may not name one as a value, fill in a tally,
// close an entry of the register, or set the verdict of a step or a result. Package compare gives a single run its first verdicts, on which
// the judge then rules.
func TestOnlyTheJudgeRules(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	const mode = typed.NeedName | typed.NeedSyntax | typed.NeedTypes | typed.NeedTypesInfo
	all, err := typed.Load(&typed.Config{Mode: mode}, module+"/...")
	if err != nil || typed.PrintErrors(all) > 0 {
		t.Fatal("the packages do not load: ", err)
	}
	inJudge, exempted := map[string]bool{}, map[string]bool{}
	for _, p := range all {
		for _, file := range p.Syntax {
			ast.PreorderStack(file, nil, func(n ast.Node, stack []ast.Node) bool {
				switch what := ruling(p, n, stack); {
				case what == "":
				case p.PkgPath == judgePath || p.PkgPath == registerPath:
					inJudge[what] = true
				case what == setsVerdict && p.PkgPath == comparePath:
				case what == setsVerdict && decidesNothing[functionOf(p, stack)] != "":
					exempted[functionOf(p, stack)] = true
				default:
					t.Errorf("%s: only the judge %s", p.Fset.Position(n.Pos()), what)
				}
				return true
			})
		}
	}
	if len(inJudge) != 5 {
		t.Errorf("the test is blind: in the judge itself it finds only %v", inJudge)
	}
	for name := range decidesNothing {
		if !exempted[name] {
			t.Errorf("%s sets no verdict; remove it from decidesNothing", name)
		}
	}
}

// functionOf names the function that encloses a node, with its package and without its receiver.
func functionOf(p *typed.Package, stack []ast.Node) string {
	for _, n := range stack {
		if fn, ok := n.(*ast.FuncDecl); ok {
			return strings.TrimPrefix(p.PkgPath, module+"/") + "." + fn.Name.Name
		}
	}
	return ""
}

// ruling says in which way a node of the syntax tree rules, or returns "".
func ruling(p *typed.Package, n ast.Node, stack []ast.Node) string {
	var written []ast.Expr
	switch n := n.(type) {
	case *ast.Ident:
		if isExcuse(p.TypesInfo.Uses[n]) && !isOnlyRead(p, stack) {
			return "excuses a failure"
		}
		if fn, ok := p.TypesInfo.Uses[n].(*types.Func); ok && fn.FullName() == "(*"+registerPath+".Entries).CloseEntry" {
			return "closes an entry"
		}
	case *ast.CompositeLit:
		if name := p.TypesInfo.TypeOf(n).String(); n.Elts != nil && (name == judgePath+".Tally" || name == judgePath+".Trial") {
			return "makes a tally"
		}
	case *ast.KeyValueExpr:
		if key, ok := n.Key.(*ast.Ident); ok && isVerdict(p, p.TypesInfo.Uses[key]) {
			return setsVerdict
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
		switch field, ok := e.(*ast.SelectorExpr); {
		case ok && isOfTally(p.TypesInfo.Uses[field.Sel]):
			return "writes to a tally"
		case ok && isVerdict(p, p.TypesInfo.Uses[field.Sel]):
			return setsVerdict
		}
	}
	return ""
}

// isVerdict reports whether an object is the verdict of a step or a result. A command only prints verdicts, so there those of reports count too.
func isVerdict(p *typed.Package, o types.Object) bool {
	field, ok := o.(*types.Var)
	if !ok || !field.IsField() || field.Name() != "Verdict" {
		return false
	}
	return field.Pkg().Path() == verdictPath || strings.HasPrefix(p.PkgPath, module+"/cmd/")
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
