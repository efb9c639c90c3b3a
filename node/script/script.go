// Package script runs the scripts of EVAL: Lua 5.1 in a sandbox, the table
// "redis" in it, and the conversion of values between Lua and RESP, both ways.
//
// A script has no files, sockets or clock: it can do only what its Host does for it. The language is in internal/lua, and its libraries are
// in internal/lualib.
//
// It knows nothing of commands, keys, users, clusters or the cache of scripts.
//
// This package is an implementation detail of slotdiff and is not meant for import.
package script

import "github.com/slotdiff/slotdiff/node/script/internal/lualib"

// Engine compiles scripts of one language.
type Engine interface {
	// Compile returns a program for a text. The error's text is the first syntax
	// error, "user_script:LINE: what is wrong".
	Compile(text string) (Program, error)
}

// Program is a compiled script. It may run any number of times, one at a time.
type Program interface {
	// Run runs the script to its end and returns its reply.
	Run(in Input, host Host) Reply
}

// Input is what one run is given.
type Input struct {
	Name       string    // by which errors name the script: its SHA-1
	Keys, Args [][]byte  // KEYS and ARGV
	Protocol   int       // of the client that is answered, 2 or 3
	Seed       [2]uint64 // of math.random, if Random is nil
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

// Host is what a script asks of the node.
type Host interface {
	// Call runs a command and returns its reply in a version of RESP. If the script
	// is not allowed to run it, refused says why: a text without a code, or "-",
	// the code and the text.
	Call(argv [][]byte, protocol int) (reply []byte, refused string)
	// MayCall answers redis.acl_check_cmd: an error, or whether the user may.
	MayCall(argv [][]byte) (ok bool, wrong string)
	// Log writes to the server's log; levels are those of redis.log.
	Log(level int, text string)
	// Clock is the processor time that os.clock answers, in seconds.
	Clock() float64
}

// Interrupter is a host that decides how long a script may run. Without it a script ends after some number of instructions.
type Interrupter interface {
	Host
	// Interrupted is asked again and again while the script runs. It says why the script must end, "": it may go on.
	Interrupted() (why string)
}

// ReplHost is a Host that obeys redis.set_repl.
type ReplHost interface {
	// SetRepl says where the later writes of this run go.
	SetRepl(log, replicas bool)
}

// LegacyHost is a host that may let scripts use getfenv, setfenv and newproxy.
type LegacyHost interface {
	Host
	// Legacy is lua-enable-deprecated-api.
	Legacy() bool
}

// MemoryHost is a host that knows how much memory a script may use.
type MemoryHost interface {
	Host
	// ScriptMemory is the number of bytes by which one run may grow the live heap, or 0 for the default of 4 GB. Beyond that, the script
	// gets Lua's error "not enough memory".
	ScriptMemory() uint64
}

// Reply is the end of a run.
type Reply struct {
	Bytes []byte // RESP in the version of the client
	// Counted says that the reply is an error that was counted when it arose: the
	// reply of a command, or its refusal.
	Counted bool
	// Nested are the errors among the elements of the reply.
	Nested []Reply
}

// The limits for a host that sets none.
const (
	maxSteps      = 1 << 27 // about as many instructions as Redis runs in the half second that it gives FUNCTION LOAD
	defaultMemory = 4 << 30
)
