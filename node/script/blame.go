package script

import (
	"slices"
	"strconv"

	"github.com/yuin/gopher-lua/ast"
)

// Lua 5.1 names the variable that could not be called or indexed. The virtual machine reports only the line and the key, so the compiler
// notes the candidates, and an error gets a name if there is only one.

// suspects holds the names of what is called or indexed at each site. An expression without a name is "".
type suspects map[site][]string

type site struct {
	line int
	use  use
	key  string // of a constantIndex
}

type use int

const (
	calling use = iota
	constantIndex
	computedIndex
)

func (s suspects) add(at site, name string) {
	// Two names are enough to make a site ambiguous.
	if len(s[at]) < 2 && !slices.Contains(s[at], name) {
		s[at] = append(s[at], name)
	}
}

// only returns the name at the first site that has any, or "" if it has several.
func (s suspects) only(sites ...site) string {
	for _, at := range sites {
		if names := s[at]; len(names) == 1 {
			return names[0]
		} else if len(names) > 1 {
			break
		}
	}
	return ""
}

// noteCall notes what a call calls, if that is a field or a method.
func (r *rewriter) noteCall(e *ast.FuncCallExpr) {
	at := site{line: e.Line(), use: calling}
	switch e.Func.(type) {
	case *ast.AttrGetExpr, *ast.FuncCallExpr:
		r.suspects.add(at, r.name(e.Func))
	case nil:
		r.suspects.add(at, "method '"+e.Method+"'")
		r.suspects.add(site{e.Line(), constantIndex, e.Method}, r.name(e.Receiver))
	}
}

func (r *rewriter) noteIndex(e *ast.AttrGetExpr) {
	at := site{line: e.Line(), use: computedIndex}
	switch key := e.Key.(type) {
	case *ast.StringExpr:
		at.use, at.key = constantIndex, key.Value
	case *ast.NumberExpr:
		if n, err := strconv.Atoi(key.Value); err == nil {
			at.use, at.key = constantIndex, strconv.Itoa(n)
		}
	}
	if name := r.name(e.Object); name != "global 'KEYS'" && name != "global 'ARGV'" { // those are always tables
		r.suspects.add(at, name)
	}
}

// name is what Lua 5.1 calls an expression in an error.
func (r *rewriter) name(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.AttrGetExpr:
		if key, ok := e.Key.(*ast.StringExpr); ok {
			return "field '" + key.Value + "'"
		}
		return "field '?'"
	case *ast.IdentExpr:
		switch {
		case slices.Contains(r.locals[r.outer:], e.Value):
			return "local '" + e.Value + "'"
		case slices.Contains(r.locals[:r.outer], e.Value):
			return "upvalue '" + e.Value + "'"
		}
		return "global '" + e.Value + "'"
	}
	return ""
}
