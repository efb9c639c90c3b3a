package faults

import (
	"go/ast"
	"slices"
)

// Trace is [Combine] for a program that also finds out which cases a fault can affect. A process without a fault marks the number of
// each fault whose code it reaches (see planted.Reach), and records tapes. inCore[i] reports whether tapes show all that faults[i] changes.
func Trace(root string, faults []Fault) (o *Overlay, inCore []bool, err error) {
	c, err := combine(root, faults)
	if err != nil {
		return nil, nil, err
	}
	inCore = slices.Repeat([]bool{true}, len(faults))
	for _, u := range c.units {
		onTape := (&Mutant{File: u.file, Func: c.nameOf(u)}).InCore()
		for _, v := range u.variants {
			inCore[v.number-1] = inCore[v.number-1] && onTape
			if len(v.consts) > 0 {
				u.marks = append(u.marks, mark{reached(u.file, u.open+1, v.number), 0})
			}
			for _, ch := range v.changes {
				u.marks = append(u.marks, mark{reached(u.file, c.entryOf(u, ch), v.number), 0})
			}
		}
	}
	o = c.overlay()
	return o, inCore, o.Tape()
}

// nameOf returns the name of a unit's function, or "" for a function literal.
func (c *combiner) nameOf(u *unit) string {
	for _, d := range c.files[u.file].Decls {
		if d, ok := d.(*ast.FuncDecl); ok && d.Body != nil && c.offset(d.Body.Lbrace) == u.open {
			return funcName(d)
		}
	}
	return ""
}

// entryOf returns an offset that every path to a change passes: the start of a statement in the innermost block around the whole change.
func (c *combiner) entryOf(u *unit, ch change) int {
	entry := u.open + 1
	ast.Inspect(c.files[u.file], func(n ast.Node) bool {
		if n == nil || c.offset(n.Pos()) > ch.start || c.offset(n.End()) < ch.end {
			return false
		}
		var list []ast.Stmt
		switch n := n.(type) {
		case *ast.BlockStmt:
			if ch.end <= c.offset(n.Rbrace) {
				list = n.List
			}
		case *ast.CaseClause:
			list = n.Body
		}
		for _, s := range list {
			switch s.(type) {
			case *ast.CaseClause, *ast.CommClause: // no statement can precede one
			default:
				if at := c.offset(s.Pos()); at <= ch.start {
					entry = at
				}
			}
		}
		return true
	})
	return entry
}
