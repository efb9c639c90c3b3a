package scripting

import (
	"crypto/sha1"
	"encoding/hex"
	"strings"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/script"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// set sets a flag by name. It returns false for an unknown name.
func (d *Flags) set(flag string) bool {
	switch flag {
	case "no-writes":
		d.NoWrites = true
	case "allow-oom":
		d.AllowOOM = true
	case "allow-stale":
		d.AllowStale = true
	case "no-cluster":
		d.NoCluster = true
	case "allow-cross-slot-keys":
		d.AllowCrossSlot = true
	default:
		return false
	}
	return true
}

// parseScript mirrors eval.c:evalExtractShebangFlags.
func parseScript(text string) (s *Script, wrong string) {
	sum := sha1.Sum([]byte(text))
	s = &Script{SHA: hex.EncodeToString(sum[:]), body: text}
	if !strings.HasPrefix(text, "#!") {
		return s, ""
	}
	end := strings.IndexByte(text, '\n')
	if end < 0 {
		return nil, "Invalid script shebang"
	}
	words, ok := resp.SplitArgs([]byte(text[:end]))
	if !ok || len(words) == 0 {
		return nil, "Invalid engine in script shebang"
	}
	if string(words[0]) != "#!lua" {
		return nil, "Unexpected engine in script shebang: " + string(words[0])
	}
	s.Shebang, s.body = true, text[end:]
	for _, w := range words[1:] {
		flags, ok := strings.CutPrefix(string(w), "flags=")
		if !ok {
			return nil, "Unknown lua shebang option: " + string(w)
		}
		if flags == "" {
			continue
		}
		for f := range strings.SplitSeq(flags, ",") {
			if !s.set(f) {
				return nil, "Unexpected flag in script shebang: " + f
			}
		}
	}
	return s, ""
}

// CommandFlags returns a command's effective flags: those that a script declares replace those of EVAL. Mirrors server.c:getCommandFlags.
func (st *Store) CommandFlags(cmd *table.Command, argv [][]byte) table.Flag {
	var s *Script
	switch cmd.Name {
	case "fcall", "fcall_ro":
		if _, f := st.Libraries.find(string(argv[1])); f != nil {
			s = &Script{Flags: declaredBy(f)}
		}
	case "eval", "eval_ro":
		if !strings.HasPrefix(string(argv[1]), "#!") {
			return cmd.Flags
		}
		s, _ = parseScript(string(argv[1]))
	case "evalsha", "evalsha_ro":
		s = st.scriptOf(argv[1])
	}
	if s == nil || !s.Shebang {
		return cmd.Flags
	}
	f := cmd.Flags &^ (table.Stale | table.DenyOOM | table.Write | table.MayReplicate)
	if !s.NoWrites {
		f |= table.Write
		if !s.AllowOOM {
			f |= table.DenyOOM
		}
	}
	if s.AllowStale {
		f |= table.Stale
	}
	return f
}

// scriptOf returns the script with a SHA-1, ignoring case, or nil.
func (st *Store) scriptOf(sha []byte) *Script {
	if s := st.cache[string(sha)]; s != nil {
		return s
	}
	return st.cache[strings.ToLower(string(sha))]
}

func evalText(st *Store, c *client.Conn) {
	if keys, ok := scriptKeys(c); ok {
		if s := st.addScript(c, string(c.Argv[1]), false); s != nil {
			st.host.Run(c, s, keys)
		}
	}
}

const noScript = "NOSCRIPT No matching script. Please use EVAL."

func evalSHA(st *Store, c *client.Conn) {
	if len(c.Argv[1]) != 2*sha1.Size {
		c.Err(noScript)
		return
	}
	keys, ok := scriptKeys(c)
	if !ok {
		return
	}
	if s := st.scriptOf(c.Argv[1]); s != nil {
		st.host.Run(c, s, keys)
	} else {
		c.Err(noScript)
	}
}

// scriptKeys parses numkeys, or replies with an error. Mirrors eval.c:evalGenericCommand.
func scriptKeys(c *client.Conn) (int, bool) {
	n, ok := c.IntArg(c.Argv[2])
	switch {
	case !ok:
	case n > int64(len(c.Argv)-3):
		c.Err("ERR Number of keys can't be greater than number of args")
	case n < 0:
		c.Err("ERR Number of keys can't be negative")
	default:
		return int(n), true
	}
	return 0, false
}

// maxEvaluated limits the cached scripts that came from EVAL rather than SCRIPT LOAD (eval.c:LRU_LIST_LENGTH).
const maxEvaluated = 500

// addScript compiles and caches a script, or replies with an error. Mirrors eval.c:luaCreateFunction.
func (st *Store) addScript(c *client.Conn, text string, loaded bool) *Script {
	sum := sha1.Sum([]byte(text))
	if s := st.cache[hex.EncodeToString(sum[:])]; s != nil {
		return s
	}
	s, wrong := parseScript(text)
	if wrong == "" {
		var err error
		if s.Program, err = st.session.Compile(s.body); err != nil {
			wrong = "Error compiling script (new function): " + err.Error()
		}
	}
	if wrong != "" {
		c.Err("ERR " + wrong)
		return nil
	}
	if s.loaded = loaded; !loaded {
		st.evictScripts()
	}
	st.cache[s.SHA] = s
	st.Touch(s)
	return s
}

// Touch marks a script as the most recently used, so that it is evicted last.
func (st *Store) Touch(s *Script) {
	st.uses++
	s.used = st.uses
}

// evictScripts makes room for one more script of EVAL.
func (st *Store) evictScripts() {
	var oldest *Script
	n := 0
	for _, s := range st.cache { // used is unique, so the map order does not matter
		if s.loaded {
			continue
		}
		n++
		if oldest == nil || s.used < oldest.used {
			oldest = s
		}
	}
	if n >= maxEvaluated {
		delete(st.cache, oldest.SHA)
		st.stats.EvictedScripts++
	}
}

func scriptLoad(st *Store, c *client.Conn) {
	if s := st.addScript(c, string(c.Argv[2]), true); s != nil {
		c.Text(s.SHA)
	}
}

func scriptExists(st *Store, c *client.Conn) {
	c.Array(len(c.Argv) - 2)
	for _, a := range c.Argv[2:] {
		c.Int(int64(cstr.BoolInt(st.scriptOf(a) != nil)))
	}
}

func scriptFlush(st *Store, c *client.Conn) {
	if len(c.Argv) > 3 || len(c.Argv) == 3 && !table.IsOption(c.Argv[2], "sync") && !table.IsOption(c.Argv[2], "async") {
		c.Err("ERR SCRIPT FLUSH only support SYNC|ASYNC option")
		return
	}
	clear(st.cache)
	st.session = script.Session{}
	c.OK()
}

// scriptDebug accepts only NO, which asks for the state that every connection has.
func scriptDebug(_ *Store, c *client.Conn) {
	if !table.IsOption(c.Argv[2], "no") {
		c.Err("ERR slotnode does not execute 'script|debug': there is no debugger for scripts")
		return
	}
	c.OK()
}

// LogScripts logs the cached scripts, or one of them.
func (st *Store) LogScripts(which string) (wrong string) {
	if st.Settings.HideUserDataFromLog {
		return "ERR DEBUG SCRIPT is disabled when hide-user-data-from-log is enabled"
	}
	show := func(s *Script) { st.Logf(cluster.LevelWarning, "SCRIPT SHA: %s\n%s", s.SHA, s.body) }
	if len(which) == 40 {
		s := st.cache[which]
		if s == nil {
			return noScript
		}
		show(s)
		return ""
	}
	for _, s := range st.cache {
		show(s)
	}
	return ""
}
