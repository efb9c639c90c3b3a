package lua

import "strings"

// Compile compiles a chunk. Its name appears in errors: "@name" and "=name" as name, anything else as quoted source text.
func Compile(text, name string) (*Proto, error) { return compile(text, name, 0) }

// Errors without a position. Lua 5.1 raises them as it does errors at run time.
const (
	tooManyLocals    syntaxError = "too many local variables"
	tooManyConstants syntaxError = "constant table overflow"
)

// Load compiles a chunk for a running script, whose calls count against the limit on syntax levels. It returns a function or an error.
func (t *Thread) Load(text, name string) (result Value, ok bool) {
	const treeBytes = 64 // for each byte of source, at most about this
	t.Reserve(treeBytes * len(text))
	p, err := compile(text, name, t.state.depth)
	switch err {
	case nil:
		return p.Closure(t.Globals), true
	case tooManyLocals, tooManyConstants:
		return t.Handle(String(err.Error())), false
	}
	return String(err.Error()), false
}

func compile(text, name string, depth int) (p *Proto, err error) {
	defer func() {
		switch e := recover().(type) {
		case nil:
		case syntaxError:
			err = e
		default:
			panic(e)
		}
	}()
	u := &unit{start: lexer{src: text, chunk: CString(name), line: 1}, strings: make(map[string]Value, min(len(text)/32, 256))}
	nodes := spareNodes.Get().(*nodes)
	defer nodes.release()
	return u.generate((&parser{lexer: u.start, depth: depth, nodes: nodes}).chunk()), nil
}

// unit is what the functions of a chunk share.
type unit struct {
	start   lexer
	strings map[string]Value // equal constants share their bytes, so that they compare by address
}

// generator emits the code of one function. Registers are used like a stack: locals first, then temporaries.
type generator struct {
	*unit
	*Proto
	indexes map[Value]int // of the constants after the first few
	free    int           // the first unused register
	line    int           // for the next instruction
	token   int           // see expr.token
	blocks  []*block      // the open ones
	loop    *loop
}

type loop struct {
	depth  int // of the blocks around its body
	breaks []int
}

func (u *unit) generate(f *function) *Proto {
	g := &generator{unit: u, line: max(f.line, 1), Proto: &Proto{
		source: u.start.chunk, params: f.params, vararg: f.vararg, argTable: f.hasArg && !f.usesDots, captures: f.captures, registers: 2,
	}}
	size := min(f.tokens/2, 1024) + 2 // a guess
	g.code, g.lines, g.names = make([]instruction, 0, size), make([]int32, 0, size), make([]operandName, 0, size/3)
	if g.reserve(f.params); f.hasArg {
		g.reserve(1)
	}
	g.statements(f.body)
	g.emit(opReturn, 0, 1, 0, 0)
	g.emit(opReturn, 0, 1, 0, 0) // see Proto.code
	return g.Proto
}

func (g *generator) emit(op opcode, a, b, c, d int) (pc int) {
	g.code = append(g.code, instruction{op, uint8(a), uint16(b), uint16(c), int32(d)})
	g.lines = append(g.lines, int32(g.line))
	return len(g.code) - 1
}

// land makes jumps go to the next instruction.
func (g *generator) land(jumps ...int) {
	for _, pc := range jumps {
		g.code[pc].d = int32(len(g.code) - pc - 1)
	}
}

// back returns the distance from the next instruction back to an earlier one.
func (g *generator) back(to int) int { return to - len(g.code) - 1 }

// reserve takes n registers and returns the first.
func (g *generator) reserve(n int) int {
	g.free += n
	if g.free >= maxRegisters {
		x := g.start
		for x.taken < g.token {
			x.next()
		}
		x.failNear("function or expression too complex")
	}
	g.registers = max(g.registers, g.free)
	return g.free - n
}

// constant returns the index of a constant. As in Lua 5.1, 0 and -0 are one constant, and the first to appear in a function wins.
func (g *generator) constant(v Value) int {
	if s, ok := v.Str(); ok {
		if v, ok = g.strings[s]; !ok {
			v = Key(strings.Clone(s))
			g.strings[s] = v
		}
	}
	key := v
	if v.isNumber() && v.num() == 0 {
		key = Number(0)
	}
	const few = 32 // a search is faster than a map
	for i, k := range g.constants[:min(len(g.constants), few)] {
		if k == v || k.isNumber() && RawEqual(k, v) {
			return i
		}
	}
	if i, ok := g.indexes[key]; ok {
		return i
	}
	i := len(g.constants)
	switch {
	case i >= maxConstants:
		panic(tooManyConstants)
	case i == few:
		g.indexes = map[Value]int{key: i}
	case i > few:
		g.indexes[key] = i
	}
	g.constants = append(g.constants, v)
	return i
}

func (g *generator) statements(b *block) {
	g.blocks = append(g.blocks, b)
	for i := range b.stmts {
		g.statement(&b.stmts[i])
	}
	g.blocks = g.blocks[:len(g.blocks)-1]
}

// block emits a block and ends the scope of its locals.
func (g *generator) block(b *block) {
	g.statements(b)
	g.close(b)
	g.free = b.base
}

func (g *generator) close(b *block) {
	if b.captured {
		g.emit(opClose, b.base, 0, 0, 0)
	}
}

func (g *generator) statement(s *stmt) {
	locals := g.free
	switch s.kind {
	case callStmt:
		g.pushMulti(s.values[0], 0)
	case localStmt:
		g.pushExactly(s.values, s.count)
		return
	case localFunctionStmt:
		g.push(s.values[0])
		return
	case assignStmt:
		g.assignment(s)
	case doStmt:
		g.block(s.blocks[0])
	case ifStmt:
		g.ifStatement(s)
	case returnStmt:
		g.returnStatement(s)
	case breakStmt:
		for _, b := range g.blocks[g.loop.depth:] {
			g.close(b)
		}
		g.loop.breaks = append(g.loop.breaks, g.emit(opJump, 0, 0, 0, 0))
	default:
		outer := g.loop
		g.loop = &loop{depth: len(g.blocks)}
		g.loopStatement(s)
		g.land(g.loop.breaks...)
		g.loop = outer
	}
	g.free = locals
}

func (g *generator) ifStatement(s *stmt) {
	var done []int
	for i, b := range s.blocks {
		var otherwise []int
		if i < len(s.values) {
			otherwise = g.jumpIf(s.values[i], false, noRegister, nil)
		}
		if g.block(b); i < len(s.blocks)-1 {
			done = append(done, g.emit(opJump, 0, 0, 0, 0))
		}
		g.land(otherwise...)
	}
	g.land(done...)
}

func (g *generator) loopStatement(s *stmt) {
	if len(g.code) == 0 { // a jump passes through the address before its target, which must be inside the code
		g.emit(opJump, 0, 0, 0, 0)
	}
	start, state, body := len(g.code), g.free, s.blocks[0]
	switch s.kind {
	case whileStmt:
		g.loop.breaks = g.jumpIf(s.values[0], false, noRegister, nil)
		g.block(body)
		g.line = s.line
		g.emit(opLoop, 0, 0, 0, g.back(start))
	case repeatStmt: // the condition sees the locals of the body
		g.statements(body)
		exits := g.jumpIf(s.values[0], true, noRegister, nil)
		g.close(body)
		g.line = s.line
		g.emit(opLoop, 0, 0, 0, g.back(start))
		g.land(exits...)
		g.close(body)
	case numericForStmt:
		for _, e := range s.values {
			g.push(e)
		}
		g.line = s.line
		enter := g.emit(opForPrep, state, 0, 0, 0)
		g.forBody(s, enter)
		g.emit(opForLoop, state, 0, 0, g.back(enter+1))
	case genericForStmt:
		g.pushExactly(s.values, 3)
		enter := g.emit(opJump, 0, 0, 0, 0)
		g.forBody(s, enter)
		g.note(place{state, variable{localName, "(for generator)"}})
		g.emit(opIterate, state, 0, s.count, g.back(enter+1))
	}
}

func (g *generator) forBody(s *stmt, enter int) {
	g.reserve(s.count)
	g.block(s.blocks[0])
	g.land(enter)
	g.line = s.loopLine
}

func (g *generator) returnStatement(s *stmt) {
	first, n := g.free, 1
	if len(s.values) == 1 && !s.values[0].isMulti() {
		first = g.register(s.values[0]).index
	} else if n = g.pushAll(s.values); len(s.values) == 1 && s.values[0].endsWith(opCall) {
		g.code[len(g.code)-1].op = opTailCall
	}
	g.line = s.line
	g.emit(opReturn, first, n+1, 0, 0)
}

// target is the left side of an assignment. For a field, its table and key are already evaluated.
type target struct {
	*expr
	table, key place
}

// assignment evaluates the tables and keys on the left, then the values, and stores them from right to left.
func (g *generator) assignment(s *stmt) {
	targets := make([]target, len(s.targets))
	for i, e := range s.targets {
		targets[i].expr = e
		switch e.kind {
		case chainExpr:
			targets[i].table = g.prefix(e)
			targets[i].key = g.operand(e.last().operand)
		case localExpr:
			g.preserve(e.index, targets[:i])
		}
	}
	first, n := g.free, len(targets)
	if len(s.values) == n { // the last value needs no temporary
		n--
		for _, e := range s.values[:n] {
			g.push(e)
		}
		g.assignLast(targets[n], s.values[n], s.line)
	} else {
		g.pushExactly(s.values, n)
	}
	for i := n - 1; i >= 0; i-- {
		g.assign(targets[i], first+i, s.line)
	}
}

// preserve copies a local that is about to be assigned, if earlier targets use it as their table or key.
func (g *generator) preserve(register int, earlier []target) {
	saved := noRegister
	for i := range earlier {
		for _, p := range []*place{&earlier[i].table, &earlier[i].key} {
			if earlier[i].kind != chainExpr || p.index != register {
				continue
			}
			if saved == noRegister {
				saved = g.reserve(1)
				g.emit(opMove, saved, register, 0, 0)
			}
			p.index = saved
		}
	}
}

func (g *generator) assignLast(t target, value *expr, line int) {
	switch t.kind {
	case localExpr:
		g.store(value, t.index)
	case chainExpr:
		g.assign(t, g.operand(value).index, line)
	default:
		g.assign(t, g.register(value).index, line)
	}
}

func (g *generator) assign(t target, from, line int) {
	g.line = line
	switch t.kind {
	case localExpr:
		g.emit(opMove, t.index, from, 0, 0)
	case upvalueExpr:
		g.emit(opSetUp, from, t.index, 0, 0)
	case globalExpr:
		g.emit(opSetGlobal, from, 0, 0, g.constant(String(t.name)))
	default:
		g.note(t.table)
		g.emit(opSetIndex, t.table.index, t.key.index, from, 0)
	}
}
