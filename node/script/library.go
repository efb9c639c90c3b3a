package script

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	lua "github.com/yuin/gopher-lua"
)

// libraryChunk is what errors call the text of a library.
const libraryChunk = "user_function"

// Flags are those that a function may be registered with, in the order in which Redis lists them.
var Flags = []string{"no-writes", "allow-oom", "allow-stale", "no-cluster", "allow-cross-slot-keys"}

// Function is what a library registered.
type Function struct {
	Name        string
	Description *string // nil: none was given
	Flags       []string
}

// Library is a loaded text whose functions can be called, one at a time. What they know from the loading and from earlier calls
// stays with it.
type Library struct {
	Functions []Function // as registered

	home     *Home
	code     map[string]*lua.LFunction
	suspects suspects // see run
}

// Home is the Lua that libraries share. What they see of each other is nothing: all globals are frozen. The zero Home is ready.
type Home struct {
	run     *run
	state   *lua.LState
	globals *lua.LTable // while a library is loaded
	loading *Library
}

func (h *Home) open() {
	h.run, h.state = newRun(libraryChunk)
	r, l := h.run, h.state
	redis := l.NewTable()
	redis.RawSetString("register_function", r.function(l, "register_function", h.registerFunction))
	redis.RawSetString("log", r.function(l, "log", redisLog))
	for name, v := range apiValues {
		if !strings.HasPrefix(name, "REPL_") {
			redis.RawSetString(name, v)
		}
	}
	redis.Metatable = r.missing
	h.globals = single("redis", r.freeze(l, redis))
	h.globals.Metatable = r.missing
}

// LoadLibrary is [Home.Load] into a Lua of its own.
func LoadLibrary(text string, host Host) (*Library, error) { return new(Home).Load(text, host) }

// Load runs the text of a library, which is to register functions. The host only logs. Mirrors function_lua.c:luaEngineCreate.
func (h *Home) Load(text string, host Host) (*Library, error) {
	p, err := compile(text, libraryChunk)
	if err != nil {
		return nil, fmt.Errorf("Error compiling function: %w", err)
	}
	if h.run == nil {
		h.open()
	}
	r, l := h.run, h.state
	l.SetTop(0)
	lib := &Library{home: h, code: map[string]*lua.LFunction{}, suspects: p.suspects}
	h.loading = lib
	defer func() { h.loading = nil }()
	r.begin(l, Input{}, host)
	r.instructions, r.interrupter = maxLoading, nil

	seen := r.env.Metatable.(*lua.LTable)
	seen.RawSetString("__index", h.globals)
	defer seen.RawSetString("__index", r.globals)

	r.push(l, p)
	err = l.PCall(0, 0, r.keep)
	if r.fault != nil {
		panic(r.fault)
	}
	if err != nil {
		return nil, errors.New("Error registering functions: " + r.loadError(err))
	}
	l.RemoveContext()
	return lib, nil
}

// loadError words what ended the loading. Mirrors script_lua.c:luaExtractErrorInformation.
func (r *run) loadError(err error) string {
	if r.spent != nil {
		return "ERR FUNCTION LOAD timeout"
	}
	switch v := r.object(err).(type) {
	case *lua.LTable:
		text, _ := errorText(v)
		return text
	default:
		return "ERR " + toText(v)
	}
}

// Call calls a function by its name as registered.
func (lib *Library) Call(name string, in Input, host Host) Reply {
	r, l := lib.home.run, lib.home.state
	l.SetTop(0)
	r.suspects[libraryChunk] = lib.suspects
	r.begin(l, in, host)
	l.Push(lib.code[name])
	l.Push(list(in.Keys))
	l.Push(list(in.Args))
	reply, _ := r.reply(l, 2)
	return reply
}

// registerFunction is redis.register_function. Mirrors function_lua.c:luaRegisterFunction.
func (h *Home) registerFunction(c call) int {
	lib := h.loading
	if lib == nil {
		return c.raise("redis.register_function can only be called on FUNCTION LOAD command")
	}
	var f Function
	var code *lua.LFunction
	var wrong string
	switch c.GetTop() {
	case 1:
		f, code, wrong = namedArguments(c.Get(1))
	case 2:
		f, code, wrong = positionalArguments(c.Get(1), c.Get(2))
	default:
		wrong = "wrong number of arguments to redis.register_function"
	}
	switch {
	case wrong != "":
	case !ValidName(f.Name):
		wrong = InvalidName
	case lib.code[f.Name] != nil:
		wrong = "Function already exists in the library"
	}
	if wrong != "" {
		return c.raise(wrong)
	}
	lib.code[f.Name] = code
	lib.Functions = append(lib.Functions, f)
	return 0
}

func positionalArguments(name, callback lua.LValue) (f Function, code *lua.LFunction, wrong string) {
	text, ok := asString(name)
	if !ok {
		return f, nil, "first argument to redis.register_function must be a string"
	}
	if code, ok = callback.(*lua.LFunction); !ok {
		return f, nil, "second argument to redis.register_function must be a function"
	}
	return Function{Name: text}, code, ""
}

func namedArguments(v lua.LValue) (f Function, code *lua.LFunction, wrong string) {
	args, ok := v.(*lua.LTable)
	if !ok {
		return f, nil, "calling redis.register_function with a single argument is only applicable to Lua table (representing named arguments)."
	}
	named := false
	args.ForEach(func(key, value lua.LValue) {
		name, ok := asString(key)
		if wrong != "" {
			return
		}
		if !ok {
			wrong = "named argument key given to redis.register_function is not a string"
			return
		}
		switch strings.ToLower(name) {
		case "function_name":
			if f.Name, named = asString(value); !named {
				wrong = "function_name argument given to redis.register_function must be a string"
			}
		case "description":
			text, ok := asString(value)
			if f.Description = &text; !ok {
				wrong = "description argument given to redis.register_function must be a string"
			}
		case "callback":
			if code, ok = value.(*lua.LFunction); !ok {
				wrong = "callback argument given to redis.register_function must be a function"
			}
		case "flags":
			f.Flags, wrong = functionFlags(value)
		default:
			wrong = "unknown argument given to redis.register_function"
		}
	})
	switch {
	case wrong != "":
	case !named:
		wrong = "redis.register_function must get a function name argument"
	case code == nil:
		wrong = "redis.register_function must get a callback argument"
	}
	return f, code, wrong
}

// functionFlags are those of the list, once each, in the order of [Flags].
func functionFlags(v lua.LValue) (flags []string, wrong string) {
	t, ok := v.(*lua.LTable)
	if !ok {
		return nil, "flags argument to redis.register_function must be a table representing function flags"
	}
	given := map[string]bool{}
	for i := 1; ; i++ {
		item := t.RawGetInt(i)
		if item == lua.LNil {
			break
		}
		name, ok := asString(item)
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

// InvalidName is what Redis says of names of libraries and functions that are not [ValidName].
const InvalidName = "Library names can only contain letters, numbers, or underscores(_) and must be at least one character long"

// ValidName says whether a library or function may have a name.
func ValidName(name string) bool {
	return name != "" && strings.Trim(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_") == ""
}
