package lua

import (
	"fmt"
	"math"
	"slices"
)

// The limits of Lua 5.1's compiler.
const (
	maxLocals    = 200
	maxUpvalues  = 60
	maxRegisters = 250
	maxConstants = 1<<18 - 1
)

// parser builds the tree of a chunk. It reports the same first error as lparser.c.
type parser struct {
	lexer
	*nodes
	scope *scope
	depth int // syntax levels, plus the calls from Go that are in progress
}

// scope is a function that is being parsed.
type scope struct {
	*function
	outer    *scope
	locals   []local // those in scope; the index is the register
	pending  []string
	declared int // all locals so far
	block    *block
	loops    int
}

type local struct {
	name  string
	block *block
}

func (p *parser) chunk() *function {
	p.next()
	f := &function{vararg: true, body: &block{}}
	p.scope = &scope{function: f, block: f.body}
	p.statements()
	p.check(endOfInput)
	f.tokens += p.taken
	return f
}

func (p *parser) check(kind tokenKind) {
	if p.token.kind != kind {
		p.failNear("'%s' expected", kind)
	}
}

func (p *parser) accept(kind tokenKind) bool {
	if p.token.kind != kind {
		return false
	}
	p.next()
	return true
}

func (p *parser) expect(kind tokenKind) {
	p.check(kind)
	p.next()
}

// closing expects the token that ends what opener started at a line.
func (p *parser) closing(kind, opener tokenKind, line int) {
	if p.token.kind != kind && line != p.line {
		p.failNear("'%s' expected (to close '%s' at line %d)", kind, opener, line)
	}
	p.expect(kind)
}

func (p *parser) name() string {
	name := p.token.text
	p.expect(nameToken)
	return name
}

func (p *parser) descend() {
	if p.depth++; p.depth > maxDepth {
		p.fail("chunk has too many syntax levels")
	}
}

func (p *parser) limit(s *scope, n, most int, what string) {
	if n <= most {
		return
	}
	owner := "main function"
	if s.line != 0 {
		owner = fmt.Sprintf("function at line %d", s.line)
	}
	p.fail("%s has more than %d %s", owner, most, what)
}

// declare announces locals, which come into scope with activate.
func (p *parser) declare(names ...string) {
	s := p.scope
	for _, name := range names {
		s.pending = append(s.pending, name)
		p.limit(s, len(s.locals)+len(s.pending), maxLocals, "local variables")
		if s.declared++; s.declared > math.MaxInt16 {
			panic(tooManyLocals)
		}
	}
}

// activate brings the first n pending locals into scope.
func (p *parser) activate(n int) {
	s := p.scope
	for _, name := range s.pending[:n] {
		s.locals = append(s.locals, local{name, s.block})
	}
	s.pending = s.pending[n:]
}

// resolve finds a name from within s. If an inner function asks, a local becomes captured.
func (p *parser) resolve(s *scope, name string, inner bool) (kind exprKind, index int) {
	if s == nil {
		return globalExpr, 0
	}
	for i, l := range slices.Backward(s.locals) {
		if l.name == name {
			l.block.captured = l.block.captured || inner
			return localExpr, i
		}
	}
	if kind, index = p.resolve(s.outer, name, true); kind == globalExpr {
		return kind, 0
	}
	c := capture{kind == localExpr, index}
	if index = slices.Index(s.captures, c); index < 0 {
		index = len(s.captures)
		p.limit(s, index+1, maxUpvalues, "upvalues")
		s.captures = append(s.captures, c)
	}
	return upvalueExpr, index
}

// within parses something inside a new block.
func (p *parser) within(parse func()) *block {
	s := p.scope
	b, outer := &block{base: len(s.locals)}, s.block
	s.block = b
	parse()
	s.block, s.locals = outer, s.locals[:b.base]
	return b
}

// loopBody parses the statements of a loop, in whose scope are n pending locals.
func (p *parser) loopBody(n int, after func()) []*block {
	p.scope.loops++
	b := p.within(func() {
		p.activate(n)
		p.statements()
		if after != nil {
			after()
		}
	})
	p.scope.loops--
	return []*block{b}
}

func (p *parser) atBlockEnd() bool {
	switch p.token.kind {
	case "else", "elseif", "end", "until", endOfInput:
		return true
	}
	return false
}

// statements adds statements to the current block until it ends.
func (p *parser) statements() {
	p.descend()
	for b := p.scope.block; !p.atBlockEnd(); {
		s := p.statement()
		b.stmts = append(b.stmts, s)
		p.accept(";")
		if s.kind == returnStmt || s.kind == breakStmt {
			break
		}
	}
	p.depth--
}

func (p *parser) statement() (s stmt) {
	line, keyword := p.line, p.token.kind
	switch keyword {
	case "if":
		s = p.ifStatement()
	case "while":
		p.next()
		s = stmt{kind: whileStmt, values: []*expr{p.expression()}, line: line}
		p.expect("do")
		s.blocks = p.loopBody(0, nil)
	case "do":
		p.next()
		s = stmt{kind: doStmt, blocks: []*block{p.within(p.statements)}}
	case "for":
		p.next()
		s = p.forStatement(line)
	case "repeat":
		p.next()
		s.kind = repeatStmt
		s.blocks = p.loopBody(0, func() {
			p.closing("until", keyword, line)
			s.values = []*expr{p.expression()}
		})
		s.line = p.lastLine
		return s
	case "function":
		return p.functionStatement(line)
	case "local":
		return p.localStatement()
	case "return":
		if p.next(); !p.atBlockEnd() && p.token.kind != ";" {
			s.values = p.expressions()
		}
		s.kind, s.line = returnStmt, p.lastLine
		return s
	case "break":
		if p.next(); p.scope.loops == 0 {
			p.failNear("no loop to break")
		}
		return stmt{kind: breakStmt}
	default:
		return p.callOrAssignment()
	}
	p.closing("end", keyword, line)
	return s
}

func (p *parser) ifStatement() stmt {
	s := stmt{kind: ifStmt}
	for first := true; first || p.token.kind == "elseif"; first = false {
		p.next()
		s.values = append(s.values, p.expression())
		p.expect("then")
		s.blocks = append(s.blocks, p.within(p.statements))
	}
	if p.accept("else") {
		s.blocks = append(s.blocks, p.within(p.statements))
	}
	return s
}

func (p *parser) forStatement(line int) stmt {
	const hidden = 3 // locals that hold the state of the loop
	s := stmt{count: 1, loopLine: line}
	name := p.name()
	switch p.token.kind {
	case "=":
		s.kind = numericForStmt
		p.declare("(for index)", "(for limit)", "(for step)", name)
		p.next()
		s.values = append(s.values, p.expression())
		p.expect(",")
		s.values = append(s.values, p.expression())
		if p.accept(",") {
			s.values = append(s.values, p.expression())
		} else {
			s.values = append(s.values, p.constant(Int(1)))
		}
	case ",", "in":
		s.kind = genericForStmt
		for p.declare("(for generator)", "(for state)", "(for control)", name); p.accept(","); s.count++ {
			p.declare(p.name())
		}
		p.expect("in")
		s.loopLine = p.line
		s.values = p.expressions()
	default:
		p.failNear("'=' or 'in' expected")
	}
	p.within(func() {
		p.activate(hidden)
		p.expect("do")
		s.line = p.lastLine
		s.blocks = p.loopBody(s.count, nil)
	})
	return s
}

func (p *parser) functionStatement(line int) stmt {
	p.next()
	target, method := p.variable(), false
	for !method && (p.token.kind == "." || p.token.kind == ":") {
		method = p.token.kind == ":"
		target = p.selector(target)
	}
	return stmt{kind: assignStmt, targets: []*expr{target}, values: []*expr{p.functionBody(line, method)}, line: line}
}

func (p *parser) localStatement() stmt {
	if p.next(); p.accept("function") {
		p.declare(p.name())
		p.activate(1)
		return stmt{kind: localFunctionStmt, values: []*expr{p.functionBody(p.line, false)}}
	}
	s := stmt{kind: localStmt}
	for ; s.count == 0 || p.accept(","); s.count++ {
		p.declare(p.name())
	}
	if p.accept("=") {
		s.values = p.expressions()
	}
	p.activate(s.count)
	return s
}

func (p *parser) callOrAssignment() stmt {
	e := p.suffixed()
	if e.endsWith(opCall) && !e.enclosed {
		return stmt{kind: callStmt, values: []*expr{e}}
	}
	s := stmt{kind: assignStmt}
	for {
		isVariable := e.kind == localExpr || e.kind == upvalueExpr || e.kind == globalExpr || e.endsWith(opGetIndex)
		if !isVariable || e.enclosed {
			p.failNear("syntax error")
		}
		if s.targets = append(s.targets, e); !p.accept(",") {
			break
		}
		e = p.suffixed()
		p.limit(p.scope, len(s.targets), maxDepth-p.depth, "variables in assignment")
	}
	p.expect("=")
	s.values = p.expressions()
	s.line = p.lastLine
	return s
}

// functionBody parses from the parameters to "end".
func (p *parser) functionBody(line int, method bool) *expr {
	f, start := &function{body: &block{}, line: line}, p.taken
	s := &scope{function: f, outer: p.scope, block: f.body}
	p.scope = s
	p.expect("(")
	if method {
		p.declare("self")
	}
	for more := p.token.kind != ")"; more; more = !f.vararg && p.accept(",") {
		switch {
		case p.token.kind == nameToken:
			p.declare(p.name())
		case p.accept("..."):
			f.vararg, f.hasArg = true, true
			p.declare("arg")
		default:
			p.failNear("<name> or '...' expected")
		}
	}
	p.activate(len(s.pending))
	if f.params = len(s.locals); f.hasArg {
		f.params--
	}
	p.expect(")")
	p.statements()
	p.closing("end", "function", line)
	p.scope = s.outer
	f.tokens += p.taken - start
	p.scope.tokens -= p.taken - start
	return p.use(p.node(expr{kind: functionExpr, function: f}))
}
