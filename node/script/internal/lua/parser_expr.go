package lua

import "math"

// use notes that the value of e is needed at the current token. Lua 5.1 reads a global or a field only then, so an error in doing so has
// the line of the token before. A later use overrides an earlier one, unless parentheses have forced the value.
func (p *parser) use(e *expr) *expr {
	e.token = p.taken
	switch {
	case e.enclosed:
	case e.kind == globalExpr:
		e.line = p.lastLine
	case e.endsWith(opGetIndex):
		e.last().line = p.lastLine
	case e.kind == andExpr || e.kind == orExpr:
		e.items[len(e.items)-1].token = p.taken
	}
	return e
}

func (p *parser) constant(v Value) *expr { return p.use(p.node(expr{kind: constantExpr, value: v})) }

// extend applies one more link to e.
func (p *parser) extend(e *expr, l link) *expr {
	if e.kind != chainExpr {
		e = p.node(expr{kind: chainExpr, first: e, links: p.links.take(2)[:0]})
	}
	e.links, e.enclosed = append(e.links, l), false
	return p.use(e)
}

func (p *parser) expression() *expr { return p.binary(0) }

func (p *parser) expressions() []*expr {
	list := append(p.lists.take(4)[:0], p.expression())
	for p.accept(",") {
		p.use(list[len(list)-1])
		list = append(list, p.expression())
	}
	return list
}

// binaryOperator describes an operator by how tightly it binds on each side.
type binaryOperator struct {
	left, right int
	kind        exprKind
	link        link // for chainExpr
}

const unaryPriority = 8

var binaryOperators = map[tokenKind]*binaryOperator{
	"or":  {1, 1, orExpr, link{}},
	"and": {2, 2, andExpr, link{}},
	"==":  {3, 3, chainExpr, link{op: opEqual}},
	"~=":  {3, 3, chainExpr, link{op: opEqual, negated: true}},
	"<":   {3, 3, chainExpr, link{op: opLess}},
	"<=":  {3, 3, chainExpr, link{op: opLessEqual}},
	">":   {3, 3, chainExpr, link{op: opLess, swapped: true}},
	">=":  {3, 3, chainExpr, link{op: opLessEqual, swapped: true}},
	"..":  {5, 4, concatExpr, link{}},
	"+":   {6, 6, chainExpr, link{op: opAdd}},
	"-":   {6, 6, chainExpr, link{op: opSub}},
	"*":   {7, 7, chainExpr, link{op: opMul}},
	"/":   {7, 7, chainExpr, link{op: opDiv}},
	"%":   {7, 7, chainExpr, link{op: opMod}},
	"^":   {10, 9, chainExpr, link{op: opPow}},
}

// binary parses an expression whose operators bind tighter than a priority.
func (p *parser) binary(priority int) *expr {
	p.descend()
	var e *expr
	switch {
	case p.accept("not"):
		e = p.unary(opNot)
	case p.accept("-"):
		e = p.unary(opNegate)
	case p.accept("#"):
		e = p.unary(opLength)
	default:
		e = p.simple()
	}
	for op := binaryOperators[p.token.kind]; op != nil && op.left > priority; op = binaryOperators[p.token.kind] {
		p.next()
		p.use(e)
		e = p.use(p.combine(op, e, p.binary(op.right)))
	}
	p.depth--
	return e
}

func (p *parser) unary(op opcode) *expr {
	e := p.binary(unaryPriority)
	switch {
	case op == opNot && e.kind == constantExpr:
		return p.constant(Bool(!e.value.Truthy()))
	case op == opNegate && e.isNumeral():
		return p.constant(Number(-e.value.num()))
	}
	return p.use(p.node(expr{kind: unaryExpr, op: op, first: e, line: p.lastLine}))
}

func (p *parser) combine(op *binaryOperator, left, right *expr) *expr {
	switch op.kind {
	case andExpr, orExpr:
		if left.kind == constantExpr && left.value.Truthy() == (op.kind == andExpr) {
			right.enclosed = true
			return right
		}
		if left.kind != op.kind {
			left = p.node(expr{kind: op.kind, items: []*expr{left}})
		}
		left.items = append(left.items, right)
		return left
	case concatExpr:
		if right.kind != concatExpr {
			right = p.node(expr{kind: concatExpr, items: []*expr{right}, line: p.lastLine})
		}
		right.items = append([]*expr{left}, right.items...)
		return right
	}
	l := op.link
	if left.isNumeral() && right.isNumeral() && !l.isComparison() {
		byZero := (l.op == opDiv || l.op == opMod) && right.value.num() == 0
		if f := compute(l.op, left.value.num(), right.value.num()); !byZero && !math.IsNaN(f) {
			return p.constant(Number(f))
		}
	}
	l.operand, l.line = right, p.lastLine
	return p.extend(left, l)
}

func (p *parser) simple() *expr {
	var v Value
	switch p.token.kind {
	case numberToken:
		v = Number(p.token.number)
	case stringToken:
		v = String(p.token.contents())
	case "nil":
	case "true", "false":
		v = Bool(p.token.kind == "true")
	case "...":
		if !p.scope.vararg {
			p.failNear("cannot use '...' outside a vararg function")
		}
		p.scope.usesDots = true
		p.next()
		return p.use(p.node(expr{kind: varargExpr}))
	case "{":
		return p.constructor()
	case "function":
		p.next()
		return p.functionBody(p.line, false)
	default:
		return p.suffixed()
	}
	p.next()
	return p.constant(v)
}

func (p *parser) variable() *expr {
	e := p.node(expr{name: p.name()})
	e.kind, e.index = p.resolve(p.scope, e.name, false)
	return p.use(e)
}

// selector parses a dot or colon and a name.
func (p *parser) selector(e *expr) *expr {
	p.next()
	return p.extend(e, link{op: opGetIndex, operand: p.constant(String(p.name()))})
}

// suffixed parses a name or an expression in parentheses, with any selectors and calls after it.
func (p *parser) suffixed() (e *expr) {
	switch line := p.line; {
	case p.token.kind == nameToken:
		e = p.variable()
	case p.accept("("):
		e = p.expression()
		p.closing(")", "(", line)
		p.use(e).enclosed = true
	default:
		p.failNear("unexpected symbol")
	}
	for {
		switch p.token.kind {
		case ".":
			e = p.selector(e)
		case "[":
			e = p.extend(e, link{op: opGetIndex, operand: p.subscript()})
		case ":":
			p.next()
			name := p.constant(String(p.name()))
			e = p.call(p.extend(p.use(e), link{op: opMethod, operand: name, line: p.lastLine}))
		case "(", "{", stringToken:
			e = p.call(e)
		default:
			return e
		}
	}
}

func (p *parser) subscript() *expr {
	p.next()
	key := p.expression()
	p.expect("]")
	return key
}

func (p *parser) call(callee *expr) *expr {
	l := link{op: opCall, line: p.line}
	switch p.token.kind {
	case "(":
		if p.line != p.lastLine {
			p.failNear("ambiguous syntax (function call x new statement)")
		}
		if p.next(); p.token.kind != ")" {
			l.args = p.expressions()
		}
		if p.closing(")", "(", l.line); l.args != nil {
			p.use(l.args[len(l.args)-1])
		}
	case "{", stringToken:
		l.args = []*expr{p.simple()}
	default:
		p.failNear("function arguments expected")
	}
	return p.extend(callee, l)
}

func (p *parser) constructor() *expr {
	e, line := p.node(expr{kind: tableExpr}), p.line
	useItem := func() {
		if n := len(e.fields); n > 0 && e.fields[n-1].key == nil {
			p.use(e.fields[n-1].value)
		}
	}
	for p.next(); p.token.kind != "}"; {
		useItem()
		var f field
		if p.token.kind == "[" {
			f.key = p.subscript()
		} else if p.token.kind == nameToken && p.lookahead() == "=" {
			f.key = p.constant(String(p.name()))
		}
		if f.key != nil {
			p.expect("=")
		}
		f.value = p.expression()
		f.line = p.lastLine
		if e.fields = append(e.fields, f); !p.accept(",") && !p.accept(";") {
			break
		}
	}
	p.closing("}", "{", line)
	useItem()
	return p.use(e)
}
