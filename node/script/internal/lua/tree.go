package lua

import "sync"

// The syntax tree. Variables are resolved and constants are folded. Operators that associate to the left make lists, not nested nodes, so
// the limit on syntax levels also limits the depth of the tree.

type exprKind uint8

const (
	constantExpr exprKind = iota // value
	localExpr                    // name, index
	upvalueExpr                  // name, index
	globalExpr                   // name
	varargExpr
	functionExpr // function
	tableExpr    // fields
	unaryExpr    // op, first, line
	concatExpr   // items, line
	andExpr      // items
	orExpr       // items
	chainExpr    // first, then each of links applied to the result so far
)

type expr struct {
	kind     exprKind
	op       opcode
	enclosed bool // it is in parentheses: one value, and not assignable
	line     int  // of the operator; of a global, where it is read
	token    int  // the number of the current token when Lua 5.1 would give the value a register
	index    int
	name     string
	value    Value
	first    *expr
	links    []link
	items    []*expr
	fields   []field
	function *function
}

// link is a step of a chain: opGetIndex, opMethod (always followed by a call), opCall, arithmetic or a comparison.
type link struct {
	op      opcode
	swapped bool // > and >=
	negated bool // ~=
	line    int
	operand *expr
	args    []*expr
}

// field is an entry of a table constructor. A list item has no key.
type field struct {
	key, value *expr
	line       int
}

// last returns the last link of a chain, or nil for another expression.
func (e *expr) last() *link {
	if e.kind != chainExpr {
		return nil
	}
	return &e.links[len(e.links)-1]
}

func (e *expr) endsWith(op opcode) bool { return e.kind == chainExpr && e.last().op == op }

func (l *link) isComparison() bool { return l.op == opEqual || l.op == opLess || l.op == opLessEqual }

// isMulti reports whether e can have any number of values.
func (e *expr) isMulti() bool { return !e.enclosed && (e.kind == varargExpr || e.endsWith(opCall)) }

func (e *expr) isNumeral() bool { return e.kind == constantExpr && e.value.isNumber() }

type stmtKind uint8

const (
	callStmt          stmtKind = iota // values[0]
	localStmt                         // count, values
	localFunctionStmt                 // values[0]
	assignStmt                        // targets, values, line
	doStmt                            // blocks[0]
	ifStmt                            // a block for each of values, and one more for else
	whileStmt                         // values[0], blocks[0], line
	repeatStmt                        // blocks[0], values[0], line
	numericForStmt                    // values, blocks[0], line of the checks, loopLine
	genericForStmt                    // count, values, blocks[0], loopLine
	returnStmt                        // values, line
	breakStmt
)

type stmt struct {
	kind            stmtKind
	count           int // of new variables
	line, loopLine  int
	targets, values []*expr
	blocks          []*block
}

type block struct {
	stmts    []stmt
	base     int  // the number of locals that are in scope before it
	captured bool // a closure captures one of its locals
}

type function struct {
	body     *block
	params   int
	vararg   bool
	hasArg   bool // it has the hidden local "arg"
	usesDots bool
	tokens   int // its length, without inner functions
	captures []capture
	line     int // where it is defined; 0 for a chunk
}

// nodes is memory for a tree. A tree is garbage as soon as its code exists, so the memory is reused.
type nodes struct {
	exprs slab[expr]
	links slab[link]
	lists slab[*expr]
}

var spareNodes = sync.Pool{New: func() any { return new(nodes) }}

func (n *nodes) node(e expr) *expr {
	p := &n.exprs.take(1)[0]
	*p = e
	return p
}

func (n *nodes) release() {
	n.exprs.reset()
	n.links.reset()
	n.lists.reset()
	spareNodes.Put(n)
}

// slab hands out parts of a block. When that is used up it starts another.
type slab[T any] []T

func (s *slab[T]) take(n int) []T {
	const blockSize = 1024
	if len(*s)+n > cap(*s) {
		*s = make([]T, 0, blockSize)
	}
	end := len(*s) + n
	*s = (*s)[:end]
	return (*s)[end-n : end : end]
}

func (s *slab[T]) reset() {
	clear(*s)
	*s = (*s)[:0]
}
