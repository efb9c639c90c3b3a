package lua

import (
	"fmt"
	"strings"
)

// thrown is the panic that carries a Lua error.
type thrown struct{ value Value }

const handlerFailed = "error in error handling"

// throw raises an error without calling the message handler.
func throw(message string) { panic(&thrown{String(message)}) }

// caught returns the Lua error in the result of recover. Any other panic goes on.
func caught(p any) Value {
	e, ok := p.(*thrown)
	if !ok {
		if p == nil { // runtime.Goexit
			return Nil
		}
		panic(p)
	}
	return e.value
}

// Raise raises a value as an error. It does not return.
func (t *Thread) Raise(v Value) { panic(&thrown{t.Handle(v)}) }

// Handler returns the message handler of the innermost PCall, or nil.
func (t *Thread) Handler() *Value { return t.handler }

// Handle passes an error through the message handler, if there is one.
func (t *Thread) Handle(v Value) Value {
	if t.handler == nil {
		return v
	}
	if t.handler.Function() == nil {
		throw(handlerFailed)
	}
	if f := t.frame; f.isLua() {
		t.top = max(t.top, f.base+f.fn.proto.registers)
	}
	return t.Apply(*t.handler, v)
}

// Fail raises an error of the machine. It has a position only if the running function is a Lua function (ldebug.c:luaG_runerror).
func (t *Thread) Fail(format string, args ...any) {
	t.Raise(String(t.Where(0) + cFormat(format, args)))
}

// Errorf raises an error of a Go function, with the position of its caller (lauxlib.c:luaL_error).
func (t *Thread) Errorf(format string, args ...any) {
	t.Raise(String(t.Where(1) + cFormat(format, args)))
}

// cFormat formats with strings cut at their first NUL.
func cFormat(format string, args []any) string {
	for i, a := range args {
		if s, ok := a.(string); ok {
			args[i] = CString(s)
		}
	}
	return fmt.Sprintf(format, args...)
}

// noRegister stands for a value that is not an operand of the current instruction.
const noRegister = -1

// typeError reports an operation that the value in a register does not support.
func (t *Thread) typeError(operation string, v Value, register int) {
	if f := t.frame; f.isLua() {
		if name := f.fn.proto.nameOf(f.fn.proto.before(f.pc), register); name.kind != noName {
			t.Fail("attempt to %s %s '%s' (a %s value)", operation, name.kind, name.name, v.Type())
		}
	}
	t.Fail("attempt to %s a %s value", operation, v.Type())
}

// calledAs returns the variable through which the running function was called.
func (t *Thread) calledAs() variable {
	f := t.frame.caller
	if f == nil || !f.isLua() {
		return variable{}
	}
	p := f.fn.proto
	pc := p.before(f.pc)
	if in := p.code[pc]; in.op == opCall || in.op == opTailCall || in.op == opIterate {
		return p.nameOf(pc, int(in.a))
	}
	return variable{}
}

// Place describes a call in progress.
type Place struct {
	Function *Function // nil if a tail call has replaced it
	Source   string    // the name of the chunk
	Line     int       // -1 if it is not a Lua function
}

func (f *frame) isLua() bool { return f.fn != nil && f.fn.proto != nil }

func (f *frame) place() Place {
	if !f.isLua() {
		return Place{f.fn, "=[C]", -1}
	}
	p := f.fn.proto
	return Place{f.fn, p.source, int(p.lines[p.before(f.pc)])}
}

// Caller describes the running function for level 0, its caller for level 1, and so on.
func (t *Thread) Caller(level int) (Place, bool) {
	for f := t.frame; f.caller != nil; f = f.caller {
		if level == 0 {
			return f.place(), true
		}
		if level -= 1 + f.tailCalls; level < 0 {
			return Place{nil, "=(tail call)", -1}, true
		}
	}
	return Place{}, false
}

// Where returns the prefix "chunk:line: " for a level, or "" if that is not a Lua function.
func (t *Thread) Where(level int) string {
	const nameSize = 60 // LUA_IDSIZE
	if p, ok := t.Caller(level); ok && p.Line > 0 {
		return fmt.Sprintf("%s:%d: ", shortName(p.Source, nameSize), p.Line)
	}
	return ""
}

// shortName is the name of a chunk as errors show it, made to fit a C buffer of some size (lobject.c:luaO_chunkid).
func shortName(name string, size int) string {
	if rest, ok := strings.CutPrefix(name, "="); ok {
		return rest[:min(len(rest), size-1)]
	}
	if rest, ok := strings.CutPrefix(name, "@"); ok {
		if n := size - len(" '...' ") - 1; len(rest) > n {
			return "..." + rest[len(rest)-n:]
		}
		return rest
	}
	n := min(len(name), size-len(` [string "..."] `)-1)
	if end := strings.IndexAny(name[:n], "\r\n"); end >= 0 {
		n = end
	}
	if n < len(name) {
		name = name[:n] + "..."
	}
	return `[string "` + name + `"]`
}
