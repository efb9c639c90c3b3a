package script

import (
	"sync"

	"github.com/slotdiff/slotdiff/node/script/internal/lua"
)

// NewLua returns an engine for Lua 5.1 whose runs do not affect each other. Different programs may run at the same time.
func NewLua() Engine { return isolated{} }

type isolated struct{}

// Compile implements Engine.
func (isolated) Compile(text string) (Program, error) { return compile(text, nil) }

// Session is an engine for Lua 5.1 whose programs share one state, as the scripts of a Redis server do. They run one at a time, and the
// settings of cjson last from one to the next. The zero Session is ready to use.
type Session struct{ machine *machine }

// Compile implements Engine.
func (s *Session) Compile(text string) (Program, error) { return compile(text, s) }

type program struct {
	proto   *lua.Proto
	session *Session  // nil if every run is isolated
	closure lua.Value // in the session
	machine *machine  // that closure belongs to
}

func compile(text string, s *Session) (Program, error) {
	proto, err := lua.Compile(text, "@user_script")
	if err != nil {
		return nil, err
	}
	return &program{proto: proto, session: s}, nil
}

// idle holds machines for isolated runs, because making one takes far longer than most scripts.
var idle sync.Pool

// Run implements Program.
func (p *program) Run(in Input, host Host) Reply {
	if s := p.session; s != nil {
		if s.machine == nil {
			s.machine = newEvalMachine(host)
		}
		if p.machine != s.machine {
			p.machine, p.closure = s.machine, p.proto.Closure(s.machine.globals)
		}
		return s.machine.eval(p.closure, &in, host)
	}
	m, _ := idle.Get().(*machine)
	if m == nil || isLegacy(host) {
		m = newEvalMachine(host)
	}
	m.MaxGrowth, in.Transient = memoryOf(host), false
	reply := m.eval(p.proto.Closure(m.globals), &in, host)
	if !m.legacy { // setfenv can change a state for good
		m.resetJSON()
		idle.Put(m)
	}
	return reply
}

// newEvalMachine mirrors eval.c:scriptingInit.
func newEvalMachine(host Host) *machine {
	m := newMachine(host)
	addEvalAPI(m.globals.Get(lua.String("redis")).Table())
	m.globals.SetField("__redis__err__handler", m.handler)
	m.freeze()
	return m
}

var keyKeys, keyArgs = lua.Key("KEYS"), lua.Key("ARGV")

func (m *machine) eval(f lua.Value, in *Input, host Host) Reply {
	if m.legacy { // only setfenv lets a script keep a value for a later run
		m.globals.Set(keyKeys, list(in.Keys))
		m.globals.Set(keyArgs, list(in.Args))
	} else {
		m.globals.Set(keyKeys, m.keyList.list(in.Keys))
		m.globals.Set(keyArgs, m.argList.list(in.Args))
	}
	reply := m.run(in, host, f)
	m.keyList.release()
	m.argList.release()
	m.globals.Set(keyKeys, lua.False) // not nil, which would free the slot and change the order of the globals
	m.globals.Set(keyArgs, lua.False)
	return reply
}
