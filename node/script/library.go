package script

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/node/script/internal/lua"
	"github.com/slotdiff/slotdiff/node/script/internal/lualib"
)

// Flags lists the flags that a function may be registered with, in Redis's order.
var Flags = []string{"no-writes", "allow-oom", "allow-stale", "no-cluster", "allow-cross-slot-keys"}

// Function is a function that a library has registered.
type Function struct {
	Name        string
	Description *string // nil if none was given
	Flags       []string
}

// Library is a loaded library whose functions can be called, one at a time. Their Lua state persists between calls.
type Library struct {
	Functions []Function // as registered

	home *Home
	code *lua.Table // the functions by name
}

// Home is the Lua state that libraries share. They cannot see each other, because all globals are read-only. The zero Home is ready to use.
type Home struct {
	machine *machine
	env     *lua.Table // the libraries' globals: an empty table that forwards to loadAPI or to the machine's globals
	loadAPI *lua.Table
	loading *Library
}

// open mirrors function_lua.c:luaEngineInitEngine.
func (h *Home) open(host Host) {
	m := newMachine(host)
	m.freeze()
	redis := m.addLogging(lualib.Add(lua.NewTable(0, 0), lualib.Func("register_function", h.registerFunction)))
	h.machine, h.env, h.loadAPI = m, lua.NewTable(0, 0), strict(single(lua.String("redis"), strict(redis).Value()))
	h.loadAPI.Freeze()
	h.env.Meta = single(keyIndex, m.globals.Value())
	h.env.Freeze()
	m.Main().Globals = h.env
}

// Load runs the source of a library, which must register functions. It uses the host only for logging. Mirrors
// function_lua.c:luaEngineCreate.
func (h *Home) Load(text string, host Host) (*Library, error) {
	if h.machine != nil && h.machine.Running() { // a function has called a command that loads libraries
		return new(Home).Load(text, host)
	}
	p, err := lua.Compile(text, "@user_function")
	if err != nil {
		return nil, fmt.Errorf("Error compiling function: %w", err) //nolint:staticcheck // the text is Redis's
	}
	if h.machine == nil {
		h.open(host)
	}
	m, lib := h.machine, &Library{home: h, code: lua.NewTable(0, 0)}
	h.loading = lib
	h.env.Meta.Set(keyIndex, h.loadAPI.Value())
	defer func() {
		h.loading, m.host = nil, nil
		h.env.Meta.Set(keyIndex, m.globals.Value())
	}()
	m.begin(&Input{}, host)
	m.interrupter = nil
	wrong := "ERR unknown error"
	_, failed, aborted := m.Run(func(th *lua.Thread) {
		th.Push(p.Closure(h.env))
		if failure, ok := th.PCall(0, 0, nil); !ok {
			wrong = errorText(th, failure)
			th.Raise(failure)
		}
	})
	if aborted != nil {
		wrong = "ERR FUNCTION LOAD timeout"
	} else if !failed {
		return lib, nil
	}
	return nil, errors.New("Error registering functions: " + wrong)
}

// Call calls a function by its name as registered.
func (lib *Library) Call(name string, in Input, host Host) Reply {
	m := lib.home.machine
	m.Root = lib.code.Value()
	reply := m.run(&in, host, lib.code.Get(lua.String(name)), list(in.Keys), list(in.Args))
	m.Root = lua.Nil
	return reply
}

// registerFunction is redis.register_function. Mirrors function_lua.c:luaRegisterFunction.
func (h *Home) registerFunction(th *lua.Thread) int {
	lib := h.loading
	if lib == nil {
		return raise(th, "redis.register_function can only be called on FUNCTION LOAD command")
	}
	var f Function
	var code *lua.Function
	var wrong string
	switch th.Top() {
	case 1:
		f, code, wrong = namedArguments(th.Arg(1))
	case 2:
		f, code, wrong = positionalArguments(th.Arg(1), th.Arg(2))
	default:
		wrong = "wrong number of arguments to redis.register_function"
	}
	switch {
	case wrong != "":
	case !ValidName(f.Name):
		wrong = InvalidName
	case !lib.code.Get(lua.String(f.Name)).IsNil():
		wrong = "Function already exists in the library"
	}
	if wrong != "" {
		return raise(th, wrong)
	}
	lib.code.SetField(f.Name, code.Value())
	lib.Functions = append(lib.Functions, f)
	return 0
}

func positionalArguments(name, callback lua.Value) (f Function, code *lua.Function, wrong string) {
	text, ok := name.ToString()
	if !ok {
		return f, nil, "first argument to redis.register_function must be a string"
	}
	if code = callback.Function(); code == nil {
		return f, nil, "second argument to redis.register_function must be a function"
	}
	return Function{Name: text}, code, ""
}

func namedArguments(v lua.Value) (f Function, code *lua.Function, wrong string) {
	args := v.Table()
	if args == nil {
		return f, nil, "calling redis.register_function with a single argument is only applicable to Lua table (representing named arguments)."
	}
	named := false
	for key, value := range args.All {
		name, ok := key.ToString()
		if !ok {
			return f, nil, "named argument key given to redis.register_function is not a string"
		}
		switch strings.ToLower(name) {
		case "function_name":
			if f.Name, named = value.ToString(); !named {
				wrong = "function_name argument given to redis.register_function must be a string"
			}
		case "description":
			text, ok := value.ToString()
			if f.Description = &text; !ok {
				wrong = "description argument given to redis.register_function must be a string"
			}
		case "callback":
			if code = value.Function(); code == nil {
				wrong = "callback argument given to redis.register_function must be a function"
			}
		case "flags":
			f.Flags, wrong = functionFlags(value)
		default:
			wrong = "unknown argument given to redis.register_function"
		}
		if wrong != "" {
			return f, nil, wrong
		}
	}
	switch {
	case !named:
		wrong = "redis.register_function must get a function name argument"
	case code == nil:
		wrong = "redis.register_function must get a callback argument"
	}
	return f, code, wrong
}

// functionFlags returns the distinct flags in a list, in the order of [Flags].
func functionFlags(v lua.Value) (flags []string, wrong string) {
	t := v.Table()
	if t == nil {
		return nil, "flags argument to redis.register_function must be a table representing function flags"
	}
	given := map[string]bool{}
	for i := 1; ; i++ {
		item := t.GetInt(i)
		if item.IsNil() {
			break
		}
		name, ok := item.ToString()
		if name = strings.ToLower(name); !ok || !slices.Contains(Flags, name) {
			return nil, "unknown flag given"
		}
		given[name] = true
	}
	for _, name := range Flags {
		if given[name] {
			flags = append(flags, name)
		}
	}
	return flags, ""
}

// InvalidName is Redis's error for a library or function name that fails [ValidName].
const InvalidName = "Library names can only contain letters, numbers, or underscores(_) and must be at least one character long"

// ValidName reports whether name is allowed for a library or function.
func ValidName(name string) bool {
	return name != "" && strings.Trim(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_") == ""
}
