package faulty

import (
	"bytes"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/wire/resp"
)

// Panic is what a server logs when it crashes.
const Panic = "zebrafish overflow"

// commands are those that can have a flaw.
var commands = strings.Split("GET,SET,DEL,MGET,INCR,TTL,TYPE,KEYS,DBSIZE,FLUSHALL,ROLE,INFO,COMMAND,CONFIG,CLIENT,DEBUG,EVAL,FUNCTION,ACL,HELLO,"+
	"MULTI,DUMP,PUBLISH,PSYNC,READONLY,ASKING,CLUSTER INFO,CLUSTER MYID,CLUSTER SLOTS,CLUSTER SHARDS,CLUSTER LINKS,CLUSTER NODES,"+
	"CLUSTER ADDSLOTSRANGE,CLUSTER ADDSLOTS,CLUSTER MEET,CLUSTER SETSLOT,CLUSTER FAILOVER,CLUSTER SAVECONFIG,CLUSTER COUNTKEYSINSLOT", ",")

var fields = strings.Fields("redis_version redis_mode role cluster_enabled blocked_clients master_repl_offset cluster_state " +
	"cluster_known_nodes cluster_slots_assigned cluster_current_epoch")

// Draw returns the young server of a seed, which has three to five kinds of flaw, and may also make cases wait in vain.
func Draw(seed uint64) (s Server) {
	r := rand.New(rand.NewPCG(seed, 0))
	some := func(names []string, most int) (out []string) {
		for _, i := range r.Perm(len(names))[:1+r.IntN(most)] {
			out = append(out, names[i])
		}
		return out
	}
	kinds := []func(){
		func() { s.Missing = some(commands, 12) },
		func() { s.Stubs, s.Agrees = some(commands, 12), r.IntN(2) == 0 },
		func() { s.Fields = some(fields, 4) },
		func() { s.SharedMulti = true },
		func() { s.Malformed = some(commands, 1)[0] },
		func() { s.Twice = some(commands, 1)[0] },
		func() { s.Crashes = some(commands, 1)[0] },
		func() { s.WrongRole = true },
		func() { s.OwnBus = true },
		func() { s.Slow = true },
		func() { s.Unsteady = true },
	}
	for _, i := range r.Perm(len(kinds))[:3+r.IntN(3)] {
		kinds[i]()
	}
	if r.IntN(3) == 0 {
		s.Disabled = some([]string{"CLIENT TRACKING", "SUBSCRIBE", "SSUBSCRIBE", "BGSAVE", "BGREWRITEAOF"}, 3)
	}
	if r.IntN(6) == 0 {
		s.Locks = some([]string{"WAIT", "COPY", "SAVE"}, 1)[0]
	}
	return s
}

// Broken lists the commands that have no effect on the server.
func (s *Server) Broken() []string {
	return slices.DeleteFunc(slices.Concat([]string{s.Malformed, s.Twice, s.Crashes}, s.Missing, s.Stubs), func(name string) bool { return name == "" })
}

// answer returns the reply that takes the place of a command, or "".
func (p *proxy) answer(words []string) string {
	line := strings.ToUpper(strings.Join(words[:min(2, len(words))], " ")) + " "
	is := func(names ...string) bool {
		return slices.ContainsFunc(names, func(name string) bool { return name != "" && strings.HasPrefix(line, name+" ") })
	}
	switch {
	case p.Managed && is("CLUSTER MYID"): // its hook cannot assign an id
	case p.Elects > 0 && is("CLUSTER INFO"):
		return "$18\r\ncluster_state:ok\r\n"
	case time.Now().Before(p.elected) && is("GET", "SET", "APPEND", "CLUSTER"):
		return "-CLUSTERDOWN no leader yet"
	case is(p.Crashes):
		p.crash()
	case p.inMulti.Load() && !is("PING", "ECHO", "EXEC", "DISCARD"):
		return "+QUEUED"
	case p.Managed && is("CLUSTER") && !p.operated.Load():
		return "-CLUSTERDOWN The cluster is not initialized"
	case p.Managed && is("CLUSTER") && !is("CLUSTER NODES", "CLUSTER INFO", "CLUSTER SLOTS", "CLUSTER KEYSLOT"):
		return "-ERR unknown subcommand"
	case is(p.Missing...):
		return "-ERR unknown command " + strconv.Quote(words[0])
	case is(p.Disabled...):
		return "-ERR this is turned off"
	case is(p.Locks):
		p.locked.Store(true)
	case p.locked.Load() && is("SET", "DEL"):
		select {}
	case is(p.Stubs...):
		return "+OK"
	case is(p.Malformed):
		return "?what"
	case is(p.Twice):
		return "+OK\r\n+OK"
	case p.SharedMulti && is("MULTI", "EXEC", "DISCARD"):
		p.inMulti.Store(is("MULTI"))
		return "+OK"
	case p.Regressed && is("ECHO") && strikes():
		return "+regressed"
	case p.WrongRole && is("ROLE"):
		return "*1\r\n$8\r\nsentinel"
	case is("CLUSTER ADDSLOTS", "CLUSTER ADDSLOTSRANGE"):
		if p.Slow {
			<-time.After(300 * time.Millisecond)
		}
		if p.Unsteady && !p.assigned.Swap(true) && rand.IntN(8) == 0 {
			return "-ERR try again"
		}
	}
	return ""
}

// strikes reports whether a regression shows now. With $ONCE, it shows only if the directory of that name can be created.
func strikes() bool {
	once := os.Getenv("ONCE")
	return once == "" || os.Mkdir(once, 0o700) == nil
}

func (p *proxy) crash() {
	if f, err := os.OpenFile(p.FirstCrash, os.O_CREATE|os.O_EXCL, 0o644); err == nil {
		f.Close()
		panic("first of its kind")
	}
	panic(Panic)
}

// reply returns what the client gets for a reply of the node.
func (p *proxy) reply(v resp.Value) []byte {
	if own, ok := bytes.CutPrefix(v.Str, []byte(canned)); ok {
		return own
	}
	if p.Agrees && v.IsError() && bytes.HasPrefix(v.Str, []byte("ERR unknown")) {
		return []byte("+OK\r\n")
	}
	if p.Unlisted {
		v.Elems = slices.DeleteFunc(v.Elems, func(entry resp.Value) bool {
			return len(entry.Elems) > 0 && slices.Contains(p.Missing, strings.ToUpper(string(entry.Elems[0].Str)))
		})
	}
	if p.Fields != nil && bytes.Contains(v.Str, []byte("\r\n")) {
		v.Str = bytes.Join(slices.DeleteFunc(slices.Collect(bytes.Lines(v.Str)), func(line []byte) bool {
			name, _, _ := bytes.Cut(line, []byte(":"))
			return slices.Contains(p.Fields, string(name))
		}), nil)
	}
	return v.Append(nil)
}
