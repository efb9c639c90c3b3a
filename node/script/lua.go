package script

import (
	"math/rand/v2"
	"sync"

	lua "github.com/yuin/gopher-lua"

	"github.com/slotdiff/slotdiff/wire/resp"
)

func init() {
	// Longer arrays would let one instruction fill a gigabyte with nil. Keys beyond
	// are kept in a map, where "#" does not see them.
	lua.MaxArrayIndex = 1 << 16
}

// NewLua returns the engine for Lua 5.1.
func NewLua() Engine { return luaEngine{} }

type luaEngine struct{}

func (luaEngine) Compile(text string) (Program, error) {
	p, err := compile(text, chunkName)
	if err != nil {
		return nil, err
	}
	return &luaProgram{p}, nil
}

type luaProgram struct{ text *chunk }

// run is one execution.
type run struct {
	*budget
	host     Host
	in       Input
	chance   *rand.Rand
	protocol int // of the replies that the script sees
	env      *lua.LTable
	globals  *lua.LTable
	missing  *lua.LTable // the metatable that makes it an error to read what is not there
	readOnly *lua.LFunction
	chunk    string              // what errors call the text
	suspects map[string]suspects // of each chunk, by its name
	concat   *lua.LFunction
	keep     *lua.LFunction              // a handler that leaves an error as it is
	metas    map[*lua.LTable]lua.LValue  // of the frozen tables, as scripts see them
	sources  map[string]string           // names of chunks as they were given, by how errors show them
	frozen   map[*lua.LTable]*lua.LTable // what stands before a table that must not change: the table
	fault    any                         // a panic of the host
	jsonNull *lua.LUserData              // see null

	coroutines map[*lua.LState]*thread
	protected  int // pcalls that the running coroutine is in
}

// newRun returns a run in a Lua of its own.
func newRun(chunk string) (*run, *lua.LState) {
	r := &run{
		chunk: chunk, frozen: map[*lua.LTable]*lua.LTable{}, coroutines: map[*lua.LState]*thread{},
		metas: map[*lua.LTable]lua.LValue{}, sources: map[string]string{}, suspects: map[string]suspects{},
	}
	l := lua.NewState(lua.Options{
		SkipOpenLibs: true, CallStackSize: maxCallDepth, MinimizeStackMemory: true,
		RegistrySize: 1024, RegistryMaxSize: 1 << 20, RegistryGrowStep: 1024,
	})
	r.open(l)
	return r, l
}

// begin gives the run its input and a budget.
func (r *run) begin(l *lua.LState, in Input, host Host) {
	r.budget, r.host, r.in, r.chance, r.protocol = newBudget(host), host, in, newChance(in.Seed), 2
	r.fault, r.protected = nil, 0
	clear(r.coroutines)
	r.addLegacy(l, host)
	l.SetContext(r.budget)
}

// used is a Lua in which all scripts have come to their ends.
type used struct {
	run   *run
	state *lua.LState
}

// idle has some of them: to make one takes far longer than most scripts.
var idle = sync.Pool{New: func() any { r, l := newRun(chunkName); return &used{r, l} }}

// Run implements Program.
func (p *luaProgram) Run(in Input, host Host) Reply {
	u := idle.Get().(*used)
	r, l := u.run, u.state
	r.begin(l, in, host)
	r.globals.RawSetString("KEYS", list(in.Keys))
	r.globals.RawSetString("ARGV", list(in.Args))
	r.push(l, p.text)
	reply, ended := r.reply(l, 0)
	if ended {
		r.clean(l)
		idle.Put(u)
	} else {
		l.Close()
	}
	return reply
}

// clean forgets a script that has ended. Everything else that it could reach is frozen.
func (r *run) clean(l *lua.LState) {
	l.SetTop(0)
	clear(r.sources)
	clear(r.suspects)
	clear(r.coroutines)
	for name := range lateLibraries { // cjson has settings
		if t, made := r.globals.RawGetString(name).(*lua.LTable); made {
			delete(r.frozen, t)
			delete(r.metas, t)
			r.globals.RawSetString(name, lua.LNil)
		}
	}
	r.budget, r.host, r.in = nil, nil, Input{}
}

// push puts the function of a chunk on the stack.
func (r *run) push(l *lua.LState, p *chunk) {
	r.suspects[p.SourceName] = p.suspects
	outer := l.NewFunctionFromProto(p.FunctionProto)
	outer.Env = r.env
	l.Push(outer)
	l.Push(r.concat)
	l.Call(1, 1)
}

// reply calls the function that lies below its arguments, and converts what it returns. ended: without an error.
func (r *run) reply(l *lua.LState, args int) (_ Reply, ended bool) {
	err := l.PCall(args, 1, l.NewFunction(r.describe))
	if r.fault != nil {
		panic(r.fault)
	}
	if err != nil {
		return r.failure(err), false
	}
	l.RemoveContext()
	w := writer{protocol: r.in.Protocol, script: r.protocol}
	w.value(l.Get(-1), 0)
	l.Pop(1)
	return Reply{Bytes: w.out, Counted: w.counted}, true
}

// describe is the handler of errors: it makes them tables that name their place,
// which is that of the caller where a library function raised them.
// Mirrors eval.c:scriptingInit, __redis__err__handler.
func (r *run) describe(l *lua.LState) int {
	t, ok := l.Get(1).(*lua.LTable)
	if !ok {
		t = l.NewTable()
		t.RawSetString("err", lua.LString("ERR "+toText(r.reworded(l.Get(1)))))
	}
	for level := 1; level <= 2; level++ {
		d, ok := l.GetStack(level)
		if !ok {
			break
		}
		if _, err := l.GetInfo("Sl", d, lua.LNil); err != nil || d.CurrentLine < 0 {
			continue
		}
		source, ok := r.sources[d.Source]
		if !ok {
			source = "@" + d.Source
		}
		t.RawSetString("source", lua.LString(source))
		t.RawSetString("line", lua.LNumber(d.CurrentLine))
		break
	}
	l.Push(t)
	return 1
}

// toText is tostring without metamethods.
func toText(v lua.LValue) string {
	if s, ok := asString(v); ok {
		return s
	}
	if u, ok := v.(*lua.LUserData); ok && u.Value == nil {
		return "userdata: (nil)" // cjson.null is the only one
	}
	return v.String()
}

// failure words an error that ended the script. Mirrors script_lua.c:luaCallFunction.
func (r *run) failure(err error) Reply {
	t, ok := r.object(err).(*lua.LTable)
	if r.spent != nil {
		place := "@" + r.chunk
		if ok {
			source, _ := asString(t.RawGetString("source"))
			line, _ := asString(t.RawGetString("line"))
			place = source + ":" + line
		}
		return Reply{Bytes: resp.AppendError(nil, "ERR "+r.spent.Error()+" script: "+r.in.Name+", on "+place+".")}
	}
	if !ok { // no handler could run
		t = errorTable(toText(r.object(err)))
		t.RawSetString("source", lua.LString("@"+r.chunk))
		t.RawSetString("line", lua.LNumber(1))
	}
	text, counted := errorText(t)
	source, ok1 := asString(t.RawGetString("source"))
	line, ok2 := asString(t.RawGetString("line"))
	if ok1 && ok2 {
		text += " script: " + r.in.Name + ", on " + source + ":" + line + "."
	}
	return Reply{Bytes: appendError(nil, text), Counted: counted}
}

// errorText reads an error table. Mirrors script_lua.c:luaExtractErrorInformation.
func errorText(t *lua.LTable) (text string, counted bool) {
	text, ok := asString(t.RawGetString("err"))
	if !ok {
		text = "ERR unknown error"
	}
	return text, t.RawGetString("ignore_error_stats_update") == lua.LTrue
}
