package lua

import "math/bits"

// place is where an instruction finds a value: a register, or a constant plus constantBit.
type place struct {
	index int
	variable
}

// note records the names of the next instruction's operands, for its errors.
func (g *generator) note(operands ...place) {
	for _, p := range operands {
		if p.kind != noName {
			g.names = append(g.names, operandName{int32(len(g.code)), int32(p.index), p.variable})
		}
	}
}

// push evaluates e into a new register.
func (g *generator) push(e *expr) place {
	name := g.store(e, g.free)
	g.token = e.token
	return place{g.reserve(1), name}
}

// register evaluates e into any register. A local is used where it is, so the instruction sees assignments made in between.
func (g *generator) register(e *expr) place {
	if e.kind == localExpr {
		return place{e.index, variable{localName, e.name}}
	}
	return g.push(e)
}

// operand is register, or a constant if the instruction can address it.
func (g *generator) operand(e *expr) place {
	if e.kind == constantExpr {
		if i := g.constant(e.value); i < constantBit {
			return place{index: i + constantBit}
		}
	}
	return g.register(e)
}

// pushMulti evaluates a call or "..." for n results, or Many.
func (g *generator) pushMulti(e *expr, n int) {
	if e.kind == varargExpr {
		g.emit(opVararg, g.free, n+1, 0, 0)
	} else {
		base := g.free
		g.call(e.last(), g.prefix(e), base, n)
	}
	g.token = e.token
	g.free = g.reserve(max(n, 1)) + max(n, 0)
}

// pushAll evaluates a list into new registers, and returns the number of values or Many.
func (g *generator) pushAll(list []*expr) int {
	for i, e := range list {
		if i == len(list)-1 && e.isMulti() {
			g.pushMulti(e, Many)
			return Many
		}
		g.push(e)
	}
	return len(list)
}

// pushExactly evaluates a list into n new registers. Missing values are nil, and extra ones are dropped.
func (g *generator) pushExactly(list []*expr, n int) {
	end := g.free + n
	for i, e := range list {
		if i == len(list)-1 && e.isMulti() {
			g.pushMulti(e, max(end-g.free, 0))
		} else {
			g.push(e)
		}
	}
	if missing := end - g.free; missing > 0 {
		g.emit(opNil, g.reserve(missing), missing, 0, 0)
	}
	g.free = end
}

// store evaluates e into a register, and returns its name. The register is a local, which is written last, or the first free one.
func (g *generator) store(e *expr, to int) (name variable) {
	base := g.free
	switch e.kind {
	case constantExpr:
		g.storeConstant(e.value, to)
	case localExpr:
		g.move(to, e.index)
		name = variable{localName, e.name}
	case upvalueExpr:
		g.emit(opGetUp, to, e.index, 0, 0)
		name = variable{upvalueName, e.name}
	case globalExpr:
		g.line = e.line
		g.emit(opGetGlobal, to, 0, 0, g.constant(String(e.name)))
		name = variable{globalName, e.name}
	case varargExpr:
		g.emit(opVararg, to, 2, 0, 0)
	case functionExpr:
		g.children = append(g.children, g.generate(e.function))
		g.emit(opClosure, to, 0, 0, len(g.children)-1)
	case tableExpr:
		g.move(to, g.constructor(e))
	case unaryExpr:
		p := g.register(e.first)
		g.line = e.line
		g.note(p)
		g.emit(e.op, to, p.index, 0, 0)
	case concatExpr:
		parts := make([]place, len(e.items))
		for i, item := range e.items {
			parts[i] = g.push(item)
		}
		g.line = e.line
		g.note(parts...)
		g.emit(opConcat, to, base, g.free-1, 0)
	case andExpr, orExpr:
		var done []int
		last := len(e.items) - 1
		for _, item := range e.items[:last] {
			done = g.jumpIf(item, e.kind == orExpr, to, done)
		}
		if name = g.store(e.items[last], to); firstExit(e) != fallsThrough {
			name = variable{}
		}
		g.land(done...)
	case chainExpr:
		name = g.link(e, len(e.links)-1, g.prefix(e), base, to)
	}
	g.free = base
	return name
}

func (g *generator) move(to, from int) {
	if to != from {
		g.emit(opMove, to, from, 0, 0)
	}
}

func (g *generator) storeConstant(v Value, to int) {
	switch v.Type() {
	case TypeNil:
		g.emit(opNil, to, 1, 0, 0)
	case TypeBoolean:
		g.emit(opBool, to, flag(v.Truthy()), 0, 0)
	default:
		g.emit(opConstant, to, 0, 0, g.constant(v))
	}
}

func flag(b bool) int {
	if b {
		return 1
	}
	return 0
}

// pendingNumeral is the index of a number on the left of an arithmetic operator. It becomes a constant after the right operand does.
const pendingNumeral = -2

// prefix evaluates a chain except for its last link.
func (g *generator) prefix(e *expr) place {
	base := g.free
	var p place
	switch l := &e.links[0]; {
	case l.op == opCall:
		p = g.push(e.first)
	case l.op == opGetIndex || l.op == opMethod:
		p = g.register(e.first)
	case e.first.isNumeral() && !l.isComparison():
		p.index = pendingNumeral
	default:
		p = g.operand(e.first)
	}
	for i := range len(e.links) - 1 {
		p = place{base, g.link(e, i, p, base, base)}
		g.free = base
		g.reserve(1 + flag(e.links[i].op == opMethod))
	}
	return p
}

// link applies link i of a chain to the value so far, and stores the result. The chain's temporaries start at base.
func (g *generator) link(e *expr, i int, left place, base, to int) (name variable) {
	l := &e.links[i]
	switch {
	case l.op == opCall:
		g.call(l, left, base, 1)
		g.move(to, base)
		return name
	case l.isComparison():
		jump := g.compare(l, left, true)
		g.emit(opBool, to, 0, 0, 1)
		g.land(jump)
		g.emit(opBool, to, 1, 0, 0)
		return name
	}
	op, right := l.op, g.operand(l.operand)
	if left.index == pendingNumeral {
		left = g.operand(e.first)
	}
	if op == opGetIndex || op == opMethod {
		name = variable{fieldName, "?"}
		if op == opMethod {
			name.kind = methodName
		}
		if key, ok := l.operand.value.Str(); ok && right.index >= constantBit {
			if name.name = key; op == opGetIndex {
				op = opGetField
			}
		}
	}
	g.line = l.line
	g.note(left, right)
	g.emit(op, to, left.index, right.index, 0)
	return name
}

// call emits a call of the function in register base, for n results.
func (g *generator) call(l *link, callee place, base, n int) {
	count := 0
	if g.pushAll(l.args) != Many {
		count = g.free - base
	}
	g.line = l.line
	g.note(callee)
	g.emit(opCall, base, count, n+1, 0)
	g.free = base
}

// compare emits a comparison that jumps if its result is when.
func (g *generator) compare(l *link, left place, when bool) (jump int) {
	right := g.operand(l.operand)
	if l.swapped {
		left, right = right, left
	}
	g.line = l.line
	return g.emit(l.op, flag(when != l.negated), left.index, right.index, 0)
}

// jumpIf emits code that jumps if the truth of e is when, and appends the jumps to a list. If to is a register, a jump leaves e there.
func (g *generator) jumpIf(e *expr, when bool, to int, jumps []int) []int {
	base := g.free
	switch {
	case e.kind == constantExpr && e.value.Truthy() != when:
	case e.kind == andExpr || e.kind == orExpr:
		var skips []int
		last, decisive := len(e.items)-1, e.kind == orExpr
		for _, item := range e.items[:last] {
			if decisive == when {
				jumps = g.jumpIf(item, when, to, jumps)
			} else {
				skips = g.jumpIf(item, decisive, noRegister, skips)
			}
		}
		jumps = g.jumpIf(e.items[last], when, to, jumps)
		g.land(skips...)
	case to != noRegister:
		jumps = append(jumps, g.emit(opTestSet, to, g.register(e).index, flag(when), 0))
	case e.kind == unaryExpr && e.op == opNot:
		jumps = g.jumpIf(e.first, !when, noRegister, jumps)
	case e.kind == chainExpr && e.last().isComparison():
		jumps = append(jumps, g.compare(e.last(), g.prefix(e), when))
	default:
		jumps = append(jumps, g.emit(opTest, 0, g.register(e).index, flag(when), 0))
	}
	g.free = base
	return jumps
}

// exit is how control leaves a condition.
type exit int

const (
	fallsThrough exit = iota
	exitsTrue
	exitsFalse
)

// firstExit says how control leaves e if every test jumps. Lua 5.1 names a value by following that path, so "(a and b or c).x" blames c,
// while "(a or b).x" blames no variable.
func firstExit(e *expr) exit {
	if e.kind == unaryExpr && e.op == opNot {
		return [...]exit{fallsThrough, exitsFalse, exitsTrue}[firstExit(e.first)]
	}
	if e.kind != andExpr && e.kind != orExpr {
		return fallsThrough
	}
	decisive, last := exitsFalse, len(e.items)-1
	if e.kind == orExpr {
		decisive = exitsTrue
	}
	for _, item := range e.items[:last] {
		if x := firstExit(item); x == decisive || x == fallsThrough && isTested(item, e.kind == orExpr) {
			return decisive
		}
	}
	return firstExit(e.items[last])
}

// isTested reports whether the last operand of e needs a test to jump if its truth is when.
func isTested(e *expr, when bool) bool {
	switch {
	case e.kind == unaryExpr && e.op == opNot:
		return isTested(e.first, !when)
	case e.kind == andExpr || e.kind == orExpr:
		return isTested(e.items[len(e.items)-1], when)
	}
	return e.kind != constantExpr || e.value.Truthy() == when
}

// constructor builds a table in a new register. List items are stored in batches, after the keyed fields among them.
func (g *generator) constructor(e *expr) (table int) {
	const batch = 50 // LFIELDS_PER_FLUSH
	table = g.reserve(1)
	create := g.emit(opNewTable, table, 0, 0, 0)
	items, stored, entries := 0, 0, 0
	flush := func(n int) {
		g.emit(opSetList, table, n+1, 0, stored)
		stored, g.free = items, table+1
	}
	for i, f := range e.fields {
		switch {
		case f.key != nil:
			base := g.free
			key, value := g.operand(f.key), g.operand(f.value)
			g.line = f.line
			g.emit(opSetIndex, table, key.index, value.index, 0)
			g.free = base
			entries++
		case i == len(e.fields)-1 && f.value.isMulti():
			g.pushMulti(f.value, Many)
			flush(Many)
		default:
			g.push(f.value)
			if items++; items-stored == batch {
				flush(batch)
			}
		}
	}
	if items > stored {
		flush(items - stored)
	}
	g.code[create].b, g.code[create].d = uint16(bits.Len(uint(ceilPow2(entries)))), int32(roundSize(items))
	return table
}

// roundSize rounds up to four significant bits, as Lua's encoding of a constructor's size does. The spare items show in #.
func roundSize(n int) int {
	shift := max(bits.Len(uint(n))-4, 0)
	return (n + 1<<shift - 1) >> shift << shift
}
