package lua

import "unsafe"

// The limits of Redis's luaconf.h.
const (
	maxFrames = 20000 // LUAI_MAXCALLS: calls in progress on one thread
	maxDepth  = 200   // LUAI_MAXCCALLS: nested calls from Go, plus the nesting of the syntax being compiled
	// MaxSlots is LUAI_MAXCSTACK: the number of values that a library function may have on its stack.
	MaxSlots = 8000
)

// Initial stack sizes.
const (
	mainStack      = 64
	coroutineStack = 16
)

// Thread is the main thread or a coroutine. A Go function receives the thread that calls it.
type Thread struct {
	// Globals is what the chunks that this thread loads see as their globals.
	Globals *Table

	state *State
	stack []Value
	// top is the first free slot while a Go function runs. In a Lua function it only marks the end of a variable list of values.
	top   int
	frame *frame
	root  frame
	open  []*upvalue // those that point into stack, by ascending index

	handler    *Value // the message handler of the innermost PCall, or nil
	overflowed bool   // a stack overflow is being handled
	status     status
	baseDepth  int // state.depth when the coroutine was resumed
}

// frame is a call in progress. Frames are kept for reuse when they return.
type frame struct {
	fn             *Function
	pc             *instruction // the next one; not current while the function computes without calls or errors
	caller, callee *frame
	at             int  // the slot of the function, where its results go
	base           int  // the slot of its first register or argument
	want           int  // the number of results, or Many
	depth          int  // 0 for the root
	tailCalls      int  // the number of frames that this one has replaced
	entry          bool // its return ends the run loop
}

func newThread(s *State, globals *Table, size int) *Thread {
	t := &Thread{Globals: globals, state: s, stack: make([]Value, size)}
	t.frame = &t.root
	return t
}

// Value returns t as a value.
func (t *Thread) Value() Value { return Value{unsafe.Pointer(t), uint64(TypeThread)} }

// reset empties the main thread, so that it keeps nothing of a run alive.
func (t *Thread) reset() {
	t.closeUpvalues(0)
	t.frame, t.top, t.handler, t.overflowed, t.status, t.state.depth = &t.root, 0, nil, false, running, 0
	if len(t.stack) > 4*mainStack {
		t.stack, t.root.callee = make([]Value, mainStack), nil
	}
	clear(t.stack)
	for f := t.root.callee; f != nil && f.fn != nil; f = f.callee {
		f.fn, f.pc = nil, nil
	}
}

// need makes the slots up to and including end valid. It invalidates pointers into the stack.
func (t *Thread) need(end int) {
	if end >= len(t.stack) {
		t.growStack(end)
	}
}

func (t *Thread) growStack(end int) {
	size := max(2*len(t.stack), end+1)
	if bytes := uint64(size) * uint64(unsafe.Sizeof(Value{})); bytes > 1<<22 {
		t.state.checkMemory(bytes)
	}
	t.state.steps -= size
	stack := make([]Value, size)
	copy(stack, t.stack)
	t.stack = stack
	for _, u := range t.open {
		u.v = &stack[u.index]
	}
}

// upvalueAt returns the open upvalue of a slot. All closures that capture a variable share one.
func (t *Thread) upvalueAt(index int) *upvalue {
	i := len(t.open)
	for ; i > 0 && t.open[i-1].index >= index; i-- {
		if t.open[i-1].index == index {
			return t.open[i-1]
		}
	}
	u := &upvalue{v: &t.stack[index], index: index}
	t.open = append(t.open, nil)
	copy(t.open[i+1:], t.open[i:])
	t.open[i] = u
	return u
}

// closeUpvalues moves the captured variables from a slot on out of the stack.
func (t *Thread) closeUpvalues(from int) {
	for n := len(t.open); n > 0 && t.open[n-1].index >= from; n-- {
		u := t.open[n-1]
		u.closed, u.v = *u.v, &u.closed
		t.open[n-1] = nil
		t.open = t.open[:n-1]
	}
}

func (t *Thread) pushFrame(fn *Function, at, base, want int) *frame {
	f := t.frame.callee
	if f == nil || f.depth >= maxFrames {
		f = t.newFrame()
	}
	f.fn, f.at, f.base, f.want, f.tailCalls, f.entry = fn, at, base, want, 0, false
	t.frame = f
	return f
}

func (t *Thread) newFrame() *frame {
	depth := t.frame.depth + 1
	if depth >= maxFrames && !t.overflowed {
		t.overflowed = true // the message handler may use more frames
		t.Fail("stack overflow")
	}
	if depth >= 2*maxFrames {
		throw(handlerFailed)
	}
	t.frame.callee = &frame{caller: t.frame, depth: depth}
	return t.frame.callee
}

// callable returns the function to call for the value in a slot, whose arguments end at top. A __call metamethod is inserted before it.
func (t *Thread) callable(at int) *Function {
	v := t.stack[at]
	if fn := v.Function(); fn != nil {
		return fn
	}
	fn := t.MetaField(v, keyCall).Function()
	if fn == nil {
		t.typeError("call", v, at-t.frame.base)
	}
	t.Push(Nil)
	copy(t.stack[at+1:t.top], t.stack[at:])
	t.stack[at] = fn.Value()
	return fn
}

// enterLua starts a call of the Lua function in a slot, whose arguments end at top.
func (t *Thread) enterLua(fn *Function, at, want int) *frame {
	p := fn.proto
	t.need(t.top + p.params + p.registers)
	base := at + 1
	for ; t.top < base+p.params; t.top++ {
		t.stack[t.top] = Value{}
	}
	if p.vararg { // the registers start after the extra arguments
		base = t.top
		t.moveParameters(p, at+1)
	}
	f := t.pushFrame(fn, at, base, want)
	f.pc = &p.code[0]
	t.Work(4)
	return f
}

// moveParameters copies the named parameters of a vararg function to top, and sets "arg" after them.
func (t *Thread) moveParameters(p *Proto, first int) {
	copy(t.stack[t.top:], t.stack[first:first+p.params])
	arg, extra := Value{}, t.stack[first+p.params:t.top]
	if p.argTable {
		table := NewTable(len(extra), 1)
		copy(table.array, extra)
		table.Set(keyCount, Int(len(extra)))
		arg = table.Value()
	}
	t.stack[t.top+p.params] = arg
	t.state.steps -= len(extra)
}

// callNative calls the Go function in a slot, whose arguments end at top. It returns false if the function has yielded.
func (t *Thread) callNative(fn *Function, at, want int) bool {
	t.pushFrame(fn, at, at+1, want)
	n := fn.native(t)
	if n == yielding {
		return false
	}
	t.leave(t.top-n, n)
	return true
}

// leave ends the innermost call, whose n results start at a slot. It sets top after the results.
func (t *Thread) leave(from, n int) {
	f := t.frame
	t.frame = f.caller
	if f.want == 1 && n > 0 {
		t.stack[f.at] = t.stack[from]
		t.top = f.at + 1
		return
	}
	want := f.want
	if want == Many {
		want = n
	}
	t.top = f.at + want
	t.need(t.top)
	results := t.stack[f.at:t.top]
	for i := range results {
		if i < n {
			results[i] = t.stack[from+i]
		} else {
			results[i] = Value{}
		}
	}
}

// Call calls the value below the topmost args values, and replaces them all by want results.
func (t *Thread) Call(args, want int) {
	s := t.state
	if s.depth++; s.depth == maxDepth {
		t.Fail("C stack overflow")
	} else if s.depth >= maxDepth+maxDepth/8 { // the message handler has used up its allowance
		throw(handlerFailed)
	}
	at := t.top - args - 1
	if fn := t.callable(at); fn.IsNative() {
		t.callNative(fn, at, want)
	} else {
		t.enterLua(fn, at, want).entry = true
		t.run()
	}
	s.depth--
}

// Apply calls f and returns its first result.
func (t *Thread) Apply(f Value, args ...Value) Value {
	t.Push(f)
	t.Return(args...)
	t.Call(len(args), 1)
	return t.Pop()
}

// PCall is Call, except that an error is returned, with the function and its arguments removed. A handler that is not nil is called where
// the error is raised, and its result replaces the error.
func (t *Thread) PCall(args, want int, handler *Value) (failure Value, ok bool) {
	at, f, depth, outer := t.top-args-1, t.frame, t.state.depth, t.handler
	t.handler = handler
	defer func() {
		t.handler = outer
		if ok {
			return
		}
		failure = caught(recover())
		t.closeUpvalues(at)
		t.top, t.frame, t.state.depth = at, f, depth
		t.overflowed = t.overflowed && f.depth+1 >= maxFrames
	}()
	t.Call(args, want)
	return Value{}, true
}
