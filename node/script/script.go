// Package script runs the scripts of EVAL and FCALL: Lua 5.1 in a sandbox with the table "redis", and the conversions
// between Lua values and RESP.
//
// A script has no files, sockets or clock: it acts only through its Host. The language is in internal/lua, and its libraries are in
// internal/lualib.
//
// The package knows nothing of commands, keys, users, clusters or the script cache.
package script

import "github.com/slotdiff/slotdiff/node/script/internal/lualib"

// Engine compiles scripts of one language.
type Engine interface {
	// Compile compiles a script. The error is the first syntax error, as "user_script:LINE: message".
	Compile(text string) (Program, error)
}

// Program is a compiled script. It may run any number of times, one at a time.
type Program interface {
	// Run runs the script to its end and returns its reply.
	Run(in Input, host Host) Reply
}

// Input is the input of one run.
type Input struct {
	Name       string    // the script's name in errors: its SHA-1
	Keys, Args [][]byte  // KEYS and ARGV
	Protocol   int       // the caller's RESP version, 2 or 3
	Seed       [2]uint64 // seeds math.random if Random is nil
	Random     *Random
	// Transient lets the engine reuse memory: the host does not keep the arguments of Call and MayCall, and the reply is needed only
	// until the next run. The engine of NewLua ignores it.
	Transient bool
}

// Random is the state of math.random for runs that continue one sequence. The zero Random is that of a Redis that has just started.
type Random struct {
	bits    uint64
	started bool
}

func (r *Random) state() *uint64 {
	if !r.started {
		r.bits, r.started = lualib.FirstRandom, true
	}
	return &r.bits
}

// Host is the node as a script sees it.
type Host interface {
	// Call runs a command and returns its reply in the given RESP version. If the script may not run it, refused gives the reason, either
	// as plain text or as "-CODE text".
	Call(argv [][]byte, protocol int) (reply []byte, refused string)
	// MayCall implements redis.acl_check_cmd. It reports whether the user may run the command, or returns an error text.
	MayCall(argv [][]byte) (ok bool, wrong string)
	// Log writes to the server's log; levels are those of redis.log.
	Log(level int, text string)
	// Clock returns the CPU time for os.clock, in seconds.
	Clock() float64
}

// Interrupter is a host that decides how long a script may run. Without one, a script is aborted after a fixed number of instructions.
type Interrupter interface {
	Host
	// Interrupted is polled while the script runs. It returns why the script must end, or "" to let it continue.
	Interrupted() (why string)
}

// ReplHost is a Host that obeys redis.set_repl.
type ReplHost interface {
	// SetRepl sets whether the later writes of this run are propagated to the AOF and to replicas.
	SetRepl(log, replicas bool)
}

// LegacyHost is a host that may let scripts use getfenv, setfenv and newproxy.
type LegacyHost interface {
	Host
	// Legacy returns lua-enable-deprecated-api.
	Legacy() bool
}

// MemoryHost is a host that knows how much memory a script may use.
type MemoryHost interface {
	Host
	// ScriptMemory is the number of bytes by which one run may grow the live heap, or 0 for the default of 4 GB. Beyond that, the script
	// gets Lua's error "not enough memory".
	ScriptMemory() uint64
}

// Reply is the result of a run.
type Reply struct {
	Bytes []byte // RESP, in the caller's version
	// Counted is set for an error that the statistics already include: a command's error reply, or its rejection.
	Counted bool
	// Nested lists the errors among the elements of the reply.
	Nested []Reply
}

// The limits for a host that sets none.
const (
	maxSteps      = 1 << 27 // about as many instructions as Redis runs in the half second that it gives FUNCTION LOAD
	defaultMemory = 4 << 30
)
