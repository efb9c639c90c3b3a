package script

import (
	"crypto/sha1"
	"encoding/hex"
	"math"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/node/script/internal/lua"
	"github.com/slotdiff/slotdiff/node/script/internal/lualib"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// The Redis version that scripts see (version.h of 8.6.3).
const (
	redisVersion    = "8.6.3"
	redisVersionNum = 8<<16 | 6<<8 | 3
)

func number(name string, n int) lualib.Entry { return lualib.Entry{Name: name, Value: lua.Int(n)} }

// addLogging adds the part of the table "redis" that a library also has while it loads.
func (m *machine) addLogging(redis *lua.Table) *lua.Table {
	return lualib.Add(redis,
		lualib.Func("log", m.log),
		number("LOG_DEBUG", 0), number("LOG_VERBOSE", 1), number("LOG_NOTICE", 2), number("LOG_WARNING", 3),
		number("REDIS_VERSION_NUM", redisVersionNum),
		lualib.Entry{Name: "REDIS_VERSION", Value: lua.String(redisVersion)},
	)
}

// api returns the table "redis". Mirrors script_lua.c:luaRegisterRedisAPI.
func (m *machine) api() *lua.Table {
	redis := lualib.Add(lua.NewTable(0, 0),
		lualib.Func("call", func(th *lua.Thread) int { return m.call(th, true) }),
		lualib.Func("pcall", func(th *lua.Thread) int { return m.call(th, false) }),
	)
	return lualib.Add(m.addLogging(redis),
		lualib.Func("setresp", m.setResp),
		lualib.Func("sha1hex", sha1hex),
		lualib.Func("error_reply", errorReply),
		lualib.Func("status_reply", statusReply),
		lualib.Func("set_repl", m.setRepl),
		number("REPL_NONE", 0), number("REPL_AOF", 1), number("REPL_SLAVE", 2), number("REPL_REPLICA", 2), number("REPL_ALL", 3),
		lualib.Func("acl_check_cmd", m.aclCheck),
	)
}

// addEvalAPI adds what scripts have and functions lack. Outside of the debugger, Redis's versions do no more than these.
func addEvalAPI(redis *lua.Table) {
	lualib.Add(redis,
		lualib.Func("breakpoint", func(th *lua.Thread) int { return th.Return(lua.False) }),
		lualib.Func("debug", func(*lua.Thread) int { return 0 }),
		lualib.Func("replicate_commands", func(th *lua.Thread) int { return th.Return(lua.True) }),
	)
}

// raise raises an error table.
func raise(th *lua.Thread, text string) int {
	th.Raise(errorTable(text).Value())
	return 0
}

// command converts the arguments to a command, or says what is wrong with them. Mirrors script_lua.c:luaArgsToRedisArgv.
func (m *machine) command(th *lua.Thread) (argv [][]byte, wrong string) {
	if th.Top() == 0 {
		return nil, "Please specify at least one argument for this redis lib call"
	}
	const longestNumber = 32
	size := 0
	for i := 1; i <= th.Top(); i++ {
		if s, ok := th.Arg(i).Str(); ok {
			size += len(s)
		} else if _, ok := th.Arg(i).Number(); ok {
			size += longestNumber
		} else {
			return nil, "Lua redis lib command arguments must be strings or integers"
		}
	}
	th.Reserve(size)
	b, argv := m.commandRoom(size, th.Top())
	for i := 1; i <= th.Top(); i++ {
		start := len(b)
		if f, ok := th.Arg(i).Number(); !ok {
			s, _ := th.Arg(i).Str()
			b = append(b, s...)
		} else if math.Abs(f) <= 1<<62 && f == math.Trunc(f) {
			b = strconv.AppendInt(b, int64(f), 10)
		} else if text, ok := lua.NotFinite(f); ok {
			b = append(b, text...)
		} else {
			b = resp.FormatDouble(b, f)
		}
		argv = append(argv, b[start:len(b):len(b)])
	}
	return argv, ""
}

// commandRoom returns empty buffers for a command. They are reused if the host allows it and the command is small.
func (m *machine) commandRoom(size, args int) ([]byte, [][]byte) {
	if m.transient && size <= len(m.argBytes) && args <= len(m.args) {
		return m.argBytes[:0], m.args[:0:args]
	}
	return make([]byte, 0, size), make([][]byte, 0, args)
}

// call is redis.call, which raises errors, or redis.pcall, which returns them. Mirrors script_lua.c:luaRedisGenericCommand.
func (m *machine) call(th *lua.Thread, raises bool) int {
	const steps = 100 // the number of instructions that a command counts as
	th.Work(steps)
	var result lua.Value
	if argv, wrong := m.command(th); wrong != "" {
		result = errorTable(wrong).Value()
	} else if reply, refused := m.host.Call(argv, m.protocol); refused != "" {
		result = countedError(refused)
	} else {
		result, _ = toLua(reply)
		raises = raises && reply[0] == '-'
		th.Work(len(reply) / 16)
	}
	if raises {
		th.Raise(result)
	}
	return th.Return(result)
}

const badReply = "wrong number or type of arguments"

func errorReply(th *lua.Thread) int {
	s, ok := th.Arg(1).Str()
	if th.Top() != 1 || !ok {
		return th.Return(errorTable(badReply).Value())
	}
	return th.Return(errorTable("-" + strings.TrimPrefix(s, "-")).Value())
}

func statusReply(th *lua.Thread) int {
	if th.Top() != 1 || th.Arg(1).Type() != lua.TypeString {
		return th.Return(errorTable(badReply).Value())
	}
	return th.Return(single(keyOK, th.Arg(1)).Value())
}

func sha1hex(th *lua.Thread) int {
	if th.Top() != 1 {
		return raise(th, "wrong number of arguments")
	}
	s, _ := th.Arg(1).ToString() // any other value hashes as the empty string
	th.Reserve(len(s))
	sum := sha1.Sum([]byte(s))
	return th.ReturnString(hex.EncodeToString(sum[:]))
}

// log mirrors script_lua.c:luaLogCommand.
func (m *machine) log(th *lua.Thread) int {
	if th.Top() < 2 {
		return raise(th, "redis.log() requires two arguments or more.")
	}
	f, ok := th.Arg(1).ToNumber()
	if !ok {
		return raise(th, "First argument must be a number (log level).")
	}
	level := lua.ToInt32(f)
	if level < 0 || level > 3 {
		return raise(th, "Invalid log level.")
	}
	var text []byte
	for i := 2; i <= th.Top(); i++ {
		if s, ok := th.Arg(i).ToString(); ok {
			if i > 2 {
				text = append(text, ' ')
			}
			text = th.Append(text, s)
		}
	}
	m.host.Log(int(level), string(text))
	return 0
}

func (m *machine) setResp(th *lua.Thread) int {
	if th.Top() != 1 {
		return raise(th, "redis.setresp() requires one argument.")
	}
	version := intArg(th)
	if version != 2 && version != 3 {
		return raise(th, "RESP version must be 2 or 3.")
	}
	m.protocol = version
	return 0
}

// intArg is the first argument as an integer, or 0 if it is not a number.
func intArg(th *lua.Thread) int {
	if f, ok := th.Arg(1).ToNumber(); ok {
		return int(lua.ToInt32(f))
	}
	return 0
}

// setRepl mirrors script_lua.c:luaRedisSetReplCommand.
func (m *machine) setRepl(th *lua.Thread) int {
	if th.Top() != 1 {
		return raise(th, "redis.set_repl() requires one argument.")
	}
	flags := intArg(th)
	if flags&^3 != 0 {
		return raise(th, "Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.")
	}
	if h, ok := m.host.(ReplHost); ok {
		h.SetRepl(flags&1 != 0, flags&2 != 0)
	}
	return 0
}

func (m *machine) aclCheck(th *lua.Thread) int {
	argv, wrong := m.command(th)
	if wrong != "" {
		return raise(th, wrong)
	}
	ok, wrong := m.host.MayCall(argv)
	if wrong != "" {
		return raise(th, wrong)
	}
	return th.Return(lua.Bool(ok))
}
