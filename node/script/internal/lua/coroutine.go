package lua

type status uint8

const (
	fresh status = iota
	suspended
	running // or waiting for a coroutine that it has resumed
	dead
)

// yielding is what a Go function returns, instead of a number of results, to suspend its thread.
const yielding = -1

// NewCoroutine returns a coroutine that will run a Lua function.
func (t *Thread) NewCoroutine(fn *Function) *Thread {
	t.Work(coroutineStack)
	co := newThread(t.state, t.Globals, coroutineStack)
	co.Push(fn.Value())
	return co
}

// IsMain reports whether t is not a coroutine.
func (t *Thread) IsMain() bool { return t == t.state.main }

// Status is coroutine.status of co, as t sees it.
func (t *Thread) Status(co *Thread) string {
	switch {
	case co == t:
		return "running"
	case co.status == running:
		return "normal"
	case co.status == dead:
		return "dead"
	}
	return "suspended"
}

// Yield is coroutine.yield: a Go function returns its result to pass its arguments to the resumer.
func (t *Thread) Yield() int {
	if t.IsMain() || t.state.depth > t.baseDepth {
		t.Fail("attempt to yield across metamethod/C-call boundary")
	}
	t.status = suspended
	return yielding
}

// Resume passes the topmost args values to co and runs it until it yields or ends. It replaces them by the n values that co gives back.
func (t *Thread) Resume(co *Thread, args int) (n int, failure Value, ok bool) {
	s := t.state
	switch {
	case args > MaxSlots || co.status == fresh && args == MaxSlots:
		t.Errorf("too many arguments to resume")
	case co.status != fresh && co.status != suspended:
		return 0, String("cannot resume " + t.Status(co) + " coroutine"), false
	case s.depth >= maxDepth:
		return 0, String("C stack overflow"), false
	}
	t.top -= args
	co.Return(t.stack[t.top : t.top+args]...)
	if failure, ok = co.proceed(args); !ok {
		return 0, failure, false
	}
	first := co.frame.base
	results := co.stack[first:co.top]
	co.top = first
	if co.status == dead {
		co.discard()
	}
	if !t.HasRoom(len(results) + 1) {
		t.Errorf("too many results to resume")
	}
	return t.Return(results...), Nil, true
}

// proceed runs a coroutine whose stack ends with args values from its resumer.
func (t *Thread) proceed(args int) (failure Value, ok bool) {
	s, depth, start := t.state, t.state.depth, t.status == fresh
	s.depth++
	t.status, t.baseDepth = running, s.depth
	defer func() {
		if s.depth = depth; t.status == running {
			t.status = dead
		}
		if !ok {
			t.discard()
			failure = caught(recover())
		}
	}()
	if start {
		t.enterLua(t.stack[0].Function(), 0, Many).entry = true
	} else {
		t.leave(t.top-args, args)
	}
	t.run()
	return Nil, true
}

// discard frees the stack of a dead coroutine.
func (t *Thread) discard() {
	t.closeUpvalues(0)
	t.stack, t.top, t.frame, t.root.callee = nil, 0, &t.root, nil
}
