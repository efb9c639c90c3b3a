// Package flawed draws young servers from seeds. Each has several flaws at once, which a proxy in front of a correct server imitates.
package flawed

import (
	"math/rand/v2"
	"slices"
	"strings"
)

// Server is what is wrong with one server. Commands are named by one word or two.
type Server struct {
	// Missing are unknown commands, and Stubs those that answer +OK and do nothing. With Agrees, so does every unknown command.
	Missing, Stubs []string
	Agrees         bool
	// Unlisted also leaves the missing commands out of COMMAND.
	Unlisted bool
	// Fields are left out of INFO and CLUSTER INFO.
	Fields []string
	// SharedMulti keeps one transaction for all connections.
	SharedMulti bool
	// Malformed gets a reply that is not RESP, Twice gets two replies, and Crashes ends the server. Each is a command, or empty.
	// Crashes may also name a type of packet, as in "packet UPDATE".
	Malformed, Twice, Crashes string
	// Disabled are commands that it knows and refuses, although cases wait for their effects.
	Disabled []string
	// Locks is a command after which SET and DEL never return, on any connection.
	Locks string
	// WrongRole makes ROLE contradict CLUSTER NODES, so that an invariant never holds.
	WrongRole bool
	// OwnBus ignores nodes.conf and the packets of puppets.
	OwnBus bool
	// Managed leaves the topology to the user Operator, and shows none after a start until that user has logged in. No seed has that flaw.
	Managed bool
	// Slow delays every assignment of slots, and Unsteady refuses the first one on some of its nodes.
	Slow, Unsteady bool
	// Regressed gives ECHO a wrong answer. No seed has that flaw.
	Regressed bool
	// FirstCrash, if set, is a file that the first server to crash creates. That crash has another name than all later ones.
	FirstCrash string
}

// commands are those that can have a flaw.
var commands = strings.Split("GET,SET,DEL,MGET,INCR,TTL,TYPE,KEYS,DBSIZE,FLUSHALL,ROLE,INFO,COMMAND,CONFIG,CLIENT,DEBUG,EVAL,FUNCTION,ACL,HELLO,"+
	"MULTI,DUMP,PUBLISH,PSYNC,READONLY,ASKING,CLUSTER INFO,CLUSTER MYID,CLUSTER SLOTS,CLUSTER SHARDS,CLUSTER LINKS,CLUSTER NODES,"+
	"CLUSTER ADDSLOTSRANGE,CLUSTER ADDSLOTS,CLUSTER MEET,CLUSTER SETSLOT,CLUSTER FAILOVER,CLUSTER SAVECONFIG,CLUSTER COUNTKEYSINSLOT", ",")

var fields = strings.Fields("redis_version redis_mode role cluster_enabled blocked_clients master_repl_offset cluster_state " +
	"cluster_known_nodes cluster_slots_assigned cluster_current_epoch")

// Draw returns the server of a seed, which has three to five kinds of flaw, and may also make cases wait in vain.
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
