package faults

import (
	"go/ast"
	"go/token"
	"strconv"
	"strings"
)

// A changed condition only matters where it has another value. If the condition has no side effects, a tracing process evaluates both:
//
//	if planted.Weigh(func() { planted.Differ(17, func() bool { return (a < b) != (a <= b) }) }) && (a < b) {

// tracepoint is the place at which a tracing process checks whether a change would make a difference: the outermost condition around the
// change, or a deleted assignment.
type tracepoint struct {
	start, end int
	assign     string // "a != b" of an assignment
	number     int    // the number of its first mutant
}

// measure tracks the condition that the walk is in.
func (m *mutator) measure(e ast.Expr) {
	if at := m.c.offset(e.Pos()); m.tracepoint != nil && at >= m.tracepoint.start && at < m.tracepoint.end {
		return
	}
	m.tracepoint = nil
	if isCondition(e) && m.pure.expr(e) {
		m.tracepoint = &tracepoint{start: m.c.offset(e.Pos()), end: m.c.offset(e.End())}
	}
}

func isCondition(e ast.Expr) bool {
	switch e := e.(type) {
	case *ast.UnaryExpr:
		return e.Op == token.NOT
	case *ast.BinaryExpr:
		switch e.Op {
		case token.LAND, token.LOR, token.EQL, token.NEQ, token.LSS, token.LEQ, token.GTR, token.GEQ:
			return true
		}
	}
	return false
}

// tracepointText returns the change that compares the mutants of one tracepoint with the original.
func tracepointText(text, file string, p *tracepoint, numbers []int, list []Mutant) change {
	var b strings.Builder
	b.WriteString("planted.Weigh(func() { ")
	was := ""
	if p.assign == "" {
		was = text[p.start:p.end]
	}
	for _, n := range numbers {
		differs := p.assign
		if differs == "" {
			differs = "(" + was + ") != (" + apply(text, p.start, p.end, []change{list[n-1].change}) + ")"
		}
		b.WriteString("planted.Differ(" + strconv.Itoa(n) + ", func() bool { return " + differs + " }); ")
	}
	b.WriteString("})")
	if p.assign != "" {
		return change{file, p.start, p.start, " _ = " + b.String() + "; "}
	}
	return change{file, p.start, p.end, "(" + b.String() + " && (" + was + "))"}
}

// purity has the names of the functions without side effects.
type purity map[string]bool

// others are the pure functions of other packages, and conversions.
const others = "Any Has Valid IsZero Terminated Len Empty Compare Equal Contains Index IndexByte EqualFold HasPrefix HasSuffix Of Bool Int Text " +
	"len cap min max string int int32 int64 uint8 uint16 uint32 uint64 byte Time Type"

// learn adds the functions of some files. A name that two functions have counts if both are pure.
func (p purity) learn(files []*ast.File) {
	decls := map[string][]*ast.FuncDecl{}
	for _, f := range files {
		for _, d := range f.Decls {
			if d, ok := d.(*ast.FuncDecl); ok && d.Body != nil {
				decls[d.Name.Name] = append(decls[d.Name.Name], d)
				p[d.Name.Name] = true // until a side effect is found
			}
		}
	}
	for name := range strings.FieldsSeq(others) {
		if len(decls[name]) == 0 {
			p[name] = true
		}
	}
	for changed := true; changed; {
		changed = false
		for name, list := range decls {
			for _, d := range list {
				if p[name] && !p.body(d.Body) {
					p[name], changed = false, true
				}
			}
		}
	}
}

// body reports whether a function writes only to variables of its own.
func (p purity) body(b *ast.BlockStmt) bool {
	pure := true
	ast.Inspect(b, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.AssignStmt:
			for _, to := range n.Lhs {
				_, own := to.(*ast.Ident)
				pure = pure && own
			}
		case *ast.IncDecStmt:
			_, own := n.X.(*ast.Ident)
			pure = pure && own
		case *ast.SendStmt, *ast.GoStmt, *ast.DeferStmt, *ast.FuncLit:
			pure = false
		case *ast.CallExpr:
			pure = pure && p[callee(n)]
		}
		return pure
	})
	return pure
}

func (p purity) expr(e ast.Expr) bool {
	pure := true
	ast.Inspect(e, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.FuncLit:
			pure = false
		case *ast.UnaryExpr:
			pure = pure && n.Op != token.ARROW
		case *ast.CallExpr:
			pure = pure && p[callee(n)]
		}
		return pure
	})
	return pure
}

func callee(c *ast.CallExpr) string {
	switch f := c.Fun.(type) {
	case *ast.Ident:
		return f.Name
	case *ast.SelectorExpr:
		return f.Sel.Name
	}
	return ""
}
