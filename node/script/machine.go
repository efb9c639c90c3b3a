package script

import (
	"fmt"

	"github.com/slotdiff/slotdiff/node/script/internal/lua"
	"github.com/slotdiff/slotdiff/node/script/internal/lualib"
)

// machine is a Lua state with Redis's globals, and the run that is using it.
type machine struct {
	*lua.State
	globals   *lua.Table
	handler   lua.Value // see describeError
	resetJSON func()
	legacy    bool

	host        Host
	interrupter Interrupter // nil if the host is not an Interrupter
	transient   bool
	protocol    int     // of the replies that the script sees
	random      *uint64 // the state of math.random
	ownRandom   uint64  // for a host that keeps none
	polls       int     // polls left before the script is aborted, if there is no interrupter

	// Memory that is reused if the run is transient.
	replyBytes [1024]byte
	argBytes   [1024]byte
	args       [32][]byte

	keyList, argList listRoom // KEYS and ARGV
}

// newMachine opens the libraries. The caller adds to the globals and then calls freeze.
func newMachine(host Host) *machine {
	m := &machine{globals: lua.NewTable(0, 2), handler: lua.NewNative(describeError), legacy: isLegacy(host)}
	m.State = lua.NewState(m.globals)
	m.Poll, m.MaxGrowth = m.poll, memoryOf(host)
	m.resetJSON = lualib.Open(m.State, m.globals, lualib.Options{
		API:        lualib.Entry{Name: "redis", Value: m.api().Value()},
		Deprecated: m.legacy,
		Clock:      func() float64 { return m.host.Clock() },
		Random:     func() *uint64 { return m.random },
	})
	return m
}

func isLegacy(host Host) bool {
	h, ok := host.(LegacyHost)
	return ok && h.Legacy()
}

func memoryOf(host Host) uint64 {
	if h, ok := host.(MemoryHost); ok && h.ScriptMemory() > 0 {
		return h.ScriptMemory()
	}
	return defaultMemory
}

func (m *machine) freeze() {
	strict(m.globals).Freeze()
	m.StringMeta.Freeze()
}

var keyIndex = lua.Key("__index")

// strict makes it an error to read a field that a table lacks. Mirrors script_lua.c:luaProtectedTableError.
func strict(t *lua.Table) *lua.Table {
	t.Meta = single(keyIndex, lua.NewNative(func(th *lua.Thread) int {
		if th.Top() != 2 {
			th.Errorf("Wrong number of arguments to luaProtectedTableError")
		}
		name, ok := th.Arg(2).ToString()
		if !ok {
			th.Errorf("Second argument to luaProtectedTableError must be a string or number")
		}
		th.Errorf("Script attempted to access nonexistent global variable '%s'", name)
		return 0
	}))
	return t
}

// begin prepares a run.
func (m *machine) begin(in *Input, host Host) {
	m.host, m.protocol, m.transient, m.polls = host, 2, in.Transient, maxSteps/lua.PollEvery
	m.interrupter, _ = host.(Interrupter)
	m.ownRandom, m.random = in.Seed[0]^in.Seed[1]<<24, &m.ownRandom
	if in.Random != nil {
		m.random = in.Random.state()
	}
}

func (m *machine) poll() (reason string) {
	if m.interrupter != nil {
		return m.interrupter.Interrupted()
	}
	if m.polls--; m.polls < 0 {
		return "script ended: it ran too many instructions"
	}
	return ""
}

// run calls a function and converts its result or error. Mirrors script_lua.c:luaCallFunction.
func (m *machine) run(in *Input, host Host, f lua.Value, args ...lua.Value) (reply Reply) {
	m.begin(in, host)
	failure, failed, aborted := m.Run(func(th *lua.Thread) {
		th.Push(f)
		if failure, ok := th.PCall(th.Return(args...), 1, &m.handler); !ok {
			reply = errorReplyOf(th, failure, in.Name)
			return
		}
		w := writer{th: th, protocol: in.Protocol, script: m.protocol}
		if m.transient {
			w.out = m.replyBytes[:0]
		}
		w.value(th.Pop(), 0)
		reply = Reply{Bytes: w.out, Counted: w.counted, Nested: w.nested}
	})
	m.host, m.interrupter = nil, nil
	switch {
	case aborted != nil:
		text := fmt.Sprintf("ERR %s script: %s, on %s:%d.", aborted.Reason, in.Name, aborted.Source, aborted.Line)
		return Reply{Bytes: errorLine(text)}
	case failed:
		return unhandled(failure, in.Name)
	}
	return reply
}

// describeError is the message handler of a run. It turns an error into a table with the place where it was raised, or with the place of
// the caller if a library function raised it. Mirrors __redis__err__handler in eval.c:scriptingInit.
func describeError(th *lua.Thread) int {
	failure := th.Arg(1)
	if failure.Table() == nil {
		failure = single(keyErr, lua.String("ERR "+failure.String())).Value()
	}
	place, ok := th.Caller(1)
	if ok && place.Function != nil && place.Function.IsNative() {
		place, ok = th.Caller(2)
	}
	if ok {
		th.SetIndex(failure, keySource, lua.String(place.Source))
		th.SetIndex(failure, keyLine, lua.Int(place.Line))
	}
	return th.Return(failure)
}

// errorReplyOf is the reply for the error that ended a script.
func errorReplyOf(th *lua.Thread, failure lua.Value, name string) Reply {
	if failure.Table() == nil {
		return unhandled(failure, name)
	}
	text := errorText(th, failure)
	source, hasSource := th.Index(failure, keySource).ToString()
	line, hasLine := th.Index(failure, keyLine).ToString()
	if hasSource && hasLine {
		text += " script: " + name + ", on " + lua.CString(source) + ":" + lua.CString(line) + "."
	}
	return Reply{Bytes: errorLine(text), Counted: th.Index(failure, keyCounted) == lua.True}
}

// unhandled is the reply for an error that the message handler did not see.
func unhandled(failure lua.Value, name string) Reply {
	text, ok := failure.ToString()
	if !ok {
		text = "execution failure"
	}
	return Reply{Bytes: errorLine("ERR Error running script " + name + ", " + text[:min(len(text), 100)])}
}

// errorText mirrors script_lua.c:luaExtractErrorInformation.
func errorText(th *lua.Thread, failure lua.Value) string {
	if text, ok := failure.ToString(); ok {
		return "ERR " + lua.CString(text)
	}
	if failure.Table() != nil {
		if text, ok := th.Index(failure, keyErr).ToString(); ok {
			return lua.CString(text)
		}
	}
	return "ERR unknown error"
}
