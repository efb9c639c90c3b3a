// Package scripting keeps the scripts of EVAL and the libraries of FUNCTION, and implements the commands that manage and start them. The
// engine runs them, and node/script implements Lua.
package scripting

import (
	"errors"

	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/env"
	"github.com/slotdiff/slotdiff/node/internal/propagate"
	"github.com/slotdiff/slotdiff/node/internal/stats"
	"github.com/slotdiff/slotdiff/node/rdb"
	"github.com/slotdiff/slotdiff/node/script"
)

// Host runs scripts.
type Host interface {
	// Run executes a script for a client's command, and replies.
	Run(c *client.Conn, s *Script, numKeys int)
	// LoadHost returns what a library sees of the server while it registers its functions.
	LoadHost() script.Host
}

// Store holds the scripts and libraries of one node.
type Store struct {
	*env.Env
	host        Host
	stats       *stats.Counters
	propagation *propagate.Buffer

	cache   map[string]*Script // by SHA-1
	uses    uint64             // how often any script has been used
	session script.Session     // the Lua state of EVAL, until SCRIPT FLUSH

	Libraries functions
	home      *script.Home // the Lua state of the libraries, until FUNCTION FLUSH
}

// Script is a cached script, or a function that is being called.
type Script struct {
	SHA     string // for a function, its name
	Program script.Program
	Flags
	body   string // the text after the shebang, with the shebang's line break
	loaded bool   // SCRIPT LOAD added it, so it is never evicted
	used   uint64 // Store.uses at its last use
}

// Flags are what a script declares in its shebang (script.c:scripts_flags_def). A function counts as having one.
type Flags struct {
	Shebang                                                   bool
	NoWrites, AllowOOM, AllowStale, NoCluster, AllowCrossSlot bool
}

// New returns an empty store.
func New(e *env.Env, host Host, counters *stats.Counters, propagation *propagate.Buffer) *Store {
	return &Store{Env: e, host: host, stats: counters, propagation: propagation, cache: map[string]*Script{}, home: &script.Home{}}
}

// MemoryUse returns the number and size of the scripts and libraries.
func (st *Store) MemoryUse() stats.MemoryUse {
	use := stats.MemoryUse{Scripts: len(st.cache), Functions: st.Libraries.Count(), Libraries: len(st.Libraries)}
	for _, s := range st.cache {
		use.ScriptBytes += int64(len(s.body))
	}
	for _, l := range st.Libraries {
		use.LibraryBytes += int64(len(l.source))
	}
	return use
}

// AddLibraries atomically adds the libraries of an RDB file. With replace, a library replaces one of the same name.
func (st *Store) AddLibraries(sources [][]byte, replace bool) error {
	var more functions
	for _, s := range sources {
		l, wrong := st.loadLibrary(s)
		if wrong != "" {
			return errors.New(wrong)
		}
		more = append(more, l)
	}
	fs, err := st.Libraries.with(more, replace)
	if err == nil {
		st.Libraries = fs
	}
	return err
}

// Commands returns the handlers of this package, by full command name.
func Commands() map[string]func(*Store, *client.Conn) {
	return map[string]func(*Store, *client.Conn){
		"eval":          evalText,
		"eval_ro":       evalText,
		"evalsha":       evalSHA,
		"evalsha_ro":    evalSHA,
		"script|load":   scriptLoad,
		"script|exists": scriptExists,
		"script|flush":  scriptFlush,
		"script|debug":  scriptDebug,

		"fcall":            fcall,
		"fcall_ro":         fcall,
		"function|load":    functionLoad,
		"function|delete":  functionDelete,
		"function|flush":   functionFlush,
		"function|list":    functionList,
		"function|dump":    func(st *Store, c *client.Conn) { c.Bulk(rdb.AppendFunctions(nil, st.Libraries.Sources())) },
		"function|restore": functionRestore,
	}
}
