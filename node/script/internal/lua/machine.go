package lua

import (
	"math"
	"unsafe"
)

// window is the address of a function's first register or constant. The compiler keeps all indexes in range.
type window struct{ first unsafe.Pointer }

func (w window) at(i uint) *Value {
	return (*Value)(unsafe.Add(w.first, i*uint(unsafe.Sizeof(Value{}))))
}

// operand returns a register or a constant.
func operand(r, k window, x uint16) *Value {
	if x >= constantBit {
		r = k
	}
	return r.at(uint(uint8(x)))
}

func (v *Value) setNumber(f float64) {
	v.n = math.Float64bits(f)
	if !v.isNumber() { // the test is cheaper than a write barrier
		v.p = numberTag()
	}
}

// run executes the current Lua function until an entry frame returns or the thread yields.
func (t *Thread) run() {
	for {
		f := t.frame
		in := t.runSimple(f)
		switch in.op {
		case opCall:
			at := f.base + int(in.a)
			if in.b != 0 {
				t.top = at + int(in.b)
			}
			fn := t.stack[at].Function()
			if fn == nil {
				fn = t.callable(at)
			}
			if !fn.IsNative() {
				t.enterLua(fn, at, int(in.c)-1)
			} else if !t.callNative(fn, at, int(in.c)-1) {
				return
			}
		case opTailCall:
			if !t.tailCall(f, in) {
				return
			}
		case opReturn:
			from, n := f.base+int(in.a), int(in.b)-1
			if n == Many {
				n = t.top - from
			}
			if len(t.open) > 0 {
				t.closeUpvalues(f.base)
			}
			if t.leave(from, n); f.entry {
				return
			}
		case opSetList:
			t.setList(f.base+int(in.a), int(in.b)-1, int(in.d))
		default:
			t.top = f.base + f.fn.proto.registers
			t.execute(f, in)
		}
	}
}

// runSimple is the inner loop. It executes the usual cases of the simple instructions, and returns the first instruction that needs more,
// with f.pc after it. It calls nothing, so that its variables stay in the processor's registers.
func (t *Thread) runSimple(f *frame) *instruction {
	r := window{unsafe.Pointer(&t.stack[f.base])}
	k := window{unsafe.Pointer(unsafe.SliceData(f.fn.proto.constants))}
	for in := f.pc; ; in = in.skip(1) {
		ra := r.at(uint(in.a))
		switch in.op {
		case opMove:
			*ra = *r.at(uint(in.b))
			continue
		case opConstant:
			*ra = *k.at(uint(in.d))
			continue
		case opNil:
			for i := range uint(in.b) {
				*r.at(uint(in.a) + i) = Value{}
			}
			continue
		case opBool:
			*ra = Bool(in.b != 0)
			in = in.skip(in.d)
			continue
		case opGetUp:
			*ra = *f.fn.upvalues[in.b].v
			continue
		case opSetUp:
			*f.fn.upvalues[in.b].v = *ra
			continue
		case opGetGlobal:
			if p := f.fn.Env.quickField(*k.at(uint(in.d))); p != nil {
				*ra = *p
				continue
			}
		case opGetField:
			if table := r.at(uint(in.b)).Table(); table != nil {
				if p := table.quickField(*k.at(uint(uint8(in.c)))); p != nil {
					*ra = *p
					continue
				}
			}
		case opGetIndex:
			if table := r.at(uint(in.b)).Table(); table != nil {
				if p := table.item(*operand(r, k, in.c)); p != nil && (table.Meta == nil || !p.IsNil()) {
					*ra = *p
					continue
				}
			}
		case opSetIndex:
			if table := ra.Table(); table != nil && !table.ReadOnly {
				key := *operand(r, k, in.b)
				p := table.item(key)
				if p == nil && key.isString() {
					p = table.quickField(key)
				}
				if p != nil && (table.Meta == nil || !p.IsNil()) {
					*p = *operand(r, k, in.c)
					continue
				}
			}
		case opAdd:
			if b, c := operand(r, k, in.b), operand(r, k, in.c); b.isNumber() && c.isNumber() {
				ra.setNumber(b.num() + c.num())
				continue
			}
		case opSub:
			if b, c := operand(r, k, in.b), operand(r, k, in.c); b.isNumber() && c.isNumber() {
				ra.setNumber(b.num() - c.num())
				continue
			}
		case opMul:
			if b, c := operand(r, k, in.b), operand(r, k, in.c); b.isNumber() && c.isNumber() {
				ra.setNumber(b.num() * c.num())
				continue
			}
		case opDiv:
			if b, c := operand(r, k, in.b), operand(r, k, in.c); b.isNumber() && c.isNumber() {
				ra.setNumber(b.num() / c.num())
				continue
			}
		case opMod:
			if b, c := operand(r, k, in.b), operand(r, k, in.c); b.isNumber() && c.isNumber() {
				if q := b.num() / c.num(); q > 0 && q < 1<<62 { // math.Floor may be a call
					ra.setNumber(b.num() - float64(float64(int64(q))*c.num()))
					continue
				}
			}
		case opNegate:
			if b := r.at(uint(in.b)); b.isNumber() {
				ra.setNumber(-b.num())
				continue
			}
		case opNot:
			*ra = Bool(!r.at(uint(in.b)).Truthy())
			continue
		case opJump:
			in = in.skip(in.d)
			continue
		case opLoop:
			if t.state.steps += int(in.d); t.state.steps >= 0 {
				in = in.skip(in.d)
				continue
			}
		case opEqual:
			b, c := *operand(r, k, in.b), *operand(r, k, in.c)
			equal := b == c
			if b.isNumber() {
				equal = c.isNumber() && b.num() == c.num()
			} else if !equal && b.Type() > TypeBoolean && b.Type() == c.Type() && b.n>>lengthShift == c.n>>lengthShift {
				break // strings of one length, or objects that may have a metamethod
			}
			if equal == (in.a != 0) {
				in = in.skip(in.d)
			}
			continue
		case opLess:
			if b, c := operand(r, k, in.b), operand(r, k, in.c); b.isNumber() && c.isNumber() {
				if (b.num() < c.num()) == (in.a != 0) {
					in = in.skip(in.d)
				}
				continue
			}
		case opLessEqual:
			if b, c := operand(r, k, in.b), operand(r, k, in.c); b.isNumber() && c.isNumber() {
				if (b.num() <= c.num()) == (in.a != 0) {
					in = in.skip(in.d)
				}
				continue
			}
		case opTest:
			if r.at(uint(in.b)).Truthy() == (in.c != 0) {
				in = in.skip(in.d)
			}
			continue
		case opTestSet:
			if b := r.at(uint(in.b)); b.Truthy() == (in.c != 0) {
				*ra = *b
				in = in.skip(in.d)
			}
			continue
		case opForLoop:
			loop := (*[4]Value)(unsafe.Pointer(ra))
			step, limit := loop[2].num(), loop[1].num()
			i := loop[0].num() + step
			if step > 0 && !(i <= limit) || !(step > 0) && !(limit <= i) {
				continue
			}
			loop[0].n = math.Float64bits(i)
			loop[3].setNumber(i)
			if t.state.steps += int(in.d); t.state.steps >= 0 {
				in = in.skip(in.d)
				continue
			}
		}
		f.pc = in.skip(1)
		return in
	}
}

// quickField returns the place of a string key's value if it can be found by identity and is not nil. Otherwise it returns nil.
func (t *Table) quickField(key Value) *Value {
	for i := int(key.n>>hashShift) & (len(t.nodes) - 1); uint(i) < uint(len(t.nodes)); i = int(t.nodes[i].next) - 1 {
		if n := &t.nodes[i]; n.key == key && n.value != (Value{}) {
			return &n.value
		}
	}
	return nil
}

// execute is the general form of the instructions that runSimple leaves. They may call metamethods, which can move the stack.
func (t *Thread) execute(f *frame, in *instruction) {
	constants := f.fn.proto.constants
	a, b, c := f.base+int(in.a), int(in.b), int(in.c)
	x := func(operand int) Value {
		if operand >= constantBit {
			return constants[operand-constantBit]
		}
		return t.stack[f.base+operand]
	}
	var result Value
	switch in.op {
	case opGetGlobal:
		if result = f.fn.Env.constantField(constants[in.d]); result.IsNil() {
			result = t.Index(f.fn.Env.Value(), constants[in.d])
		}
	case opGetField:
		if table := x(b).Table(); table != nil {
			result = table.constantField(x(c))
		}
		if result.IsNil() {
			result = t.index(x(b), x(c), b)
		}
	case opGetIndex:
		result = t.index(x(b), x(c), b)
	case opMethod:
		object := x(b)
		result = t.index(object, x(c), b)
		t.stack[a+1] = object
	case opNewTable:
		t.Work(4 + int(in.d) + 1<<b)
		result = NewTable(int(in.d), 1<<b/2).Value()
	case opAdd, opSub, opMul, opDiv, opMod, opPow:
		result = t.arithmetic(in.op, x(b), x(c), b, c)
	case opNegate:
		result = t.arithmetic(in.op, x(b), x(b), b, b)
	case opLength:
		if v := x(b); v.is(TypeTable) {
			result = Int(v.Table().Len())
		} else if v.isString() {
			result = Int(len(v.str()))
		} else {
			result = t.length(v, b)
		}
	case opConcat:
		result = t.concat(b, c)
	case opClosure:
		result = t.closure(f, f.fn.proto.children[in.d])
	case opSetGlobal:
		t.SetIndex(f.fn.Env.Value(), constants[in.d], t.stack[a])
		return
	case opSetIndex:
		t.setIndex(t.stack[a], x(b), x(c), int(in.a))
		return
	case opClose:
		t.closeUpvalues(a)
		return
	case opVararg:
		t.varargs(f, a, b-1)
		return
	case opEqual:
		f.jumpIf(t.equal(x(b), x(c)) == (in.a != 0), in)
		return
	case opLess:
		f.jumpIf(t.Less(x(b), x(c)) == (in.a != 0), in)
		return
	case opLessEqual:
		f.jumpIf(t.lessEqual(x(b), x(c)) == (in.a != 0), in)
		return
	case opForPrep:
		t.prepareLoop(t.stack[a : a+3])
		f.jumpIf(true, in)
		return
	case opIterate:
		t.Work(-int(in.d))
		f.jumpIf(t.iterate(a, c), in)
		return
	case opLoop, opForLoop: // the budget is spent
		t.poll()
		f.jumpIf(true, in)
		return
	default:
		panic("lua: an instruction has no general form")
	}
	t.stack[a] = result
}

func (f *frame) jumpIf(condition bool, in *instruction) {
	if condition {
		f.pc = f.pc.skip(in.d)
	}
}

// tailCall executes opTailCall. A Go function is called as usual. It returns false if that has yielded.
func (t *Thread) tailCall(f *frame, in *instruction) bool {
	at := f.base + int(in.a)
	if in.b != 0 {
		t.top = at + int(in.b)
	}
	fn := t.callable(at)
	if fn.IsNative() {
		return t.callNative(fn, at, Many)
	}
	t.closeUpvalues(f.base)
	t.top = f.at + copy(t.stack[f.at:], t.stack[at:t.top])
	t.frame = f.caller
	entry, tailCalls := f.entry, f.tailCalls
	f = t.enterLua(fn, f.at, f.want)
	f.entry, f.tailCalls = entry, tailCalls+1
	return true
}

// setList stores the n values after the table in a slot as its items from offset+1 on.
func (t *Thread) setList(at, n, offset int) {
	if n == Many {
		n = t.top - at - 1
	}
	table := t.stack[at].Table()
	if offset+n > len(table.array) {
		table.resize(offset+n, len(table.nodes))
		t.state.steps -= n
	}
	copy(table.array[offset:], t.stack[at+1:at+1+n])
}

func (t *Thread) closure(f *frame, p *Proto) Value {
	fn := &Function{proto: p, Env: f.fn.Env, upvalues: make([]*upvalue, len(p.captures))}
	for i, c := range p.captures {
		if c.local {
			fn.upvalues[i] = t.upvalueAt(f.base + c.index)
		} else {
			fn.upvalues[i] = f.fn.upvalues[c.index]
		}
	}
	return fn.Value()
}

// varargs copies n extra arguments to a slot, padded with nil, and sets top after them.
func (t *Thread) varargs(f *frame, to, n int) {
	from := f.at + 1 + f.fn.proto.params
	if n == Many {
		n = f.base - from
		t.need(to + n)
		t.state.steps -= n
	}
	t.top = to + n
	copied := copy(t.stack[to:t.top], t.stack[from:f.base])
	clear(t.stack[to+copied : t.top])
}

func (t *Thread) prepareLoop(loop []Value) {
	for i, what := range [...]string{"initial value", "limit", "step"} {
		f, ok := loop[i].ToNumber()
		if !ok {
			t.Fail("'for' %s must be a number", what)
		}
		loop[i] = Number(f)
	}
	loop[0] = Number(loop[0].num() - loop[2].num())
}
