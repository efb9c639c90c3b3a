// Package feature names the parts of Redis Cluster that a server may lack, and probes a server for them.
//
// Which features a case needs is decided by harness/runner, from the steps of the case.
//
// Limit: features are tried on one node, so failover and atomic migration are judged only by the replies to their commands. A feature counts as
// present even if it has no effect.
package feature

import (
	"fmt"
	"iter"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/internal/suggest"
)

// Set is a set of features. Each constant is a set of one.
type Set uint32

// The features, in the order in which they are listed.
const (
	Admin Set = 1 << iota
	Bus
	NodesConf
	RedisConf
	Replication
	Failover
	AtomicMigration
	SlotKeys
	Dump
	Transactions
	Scripts
	Functions
	PubSub
	RESP3
	ACL
	Config
	Debug
	Meet
	Data
	Inline
	// TLS is probed only on request; see [ProbeTLS].
	TLS

	// All is every feature of a default run.
	All = TLS - 1
	// Commands are the features whose absence only makes commands fail, so that the rest of a case can still run.
	Commands = All &^ Topology
	// Topology are the features with which cases set up their clusters, and which a topology hook replaces.
	Topology = Admin | Bus | NodesConf | RedisConf | Meet
)

// info describes one feature.
type info struct {
	name  string // in flags and in the needs of a case
	title string // after "lacks"; baselines store it, so it must not change
	// commands are those whose use makes a case need the feature.
	commands []string
	// probe is a command that succeeds on any server with the feature. It is nil where [Probe] has a test of its own.
	probe []string
}

// table has one entry for each feature, in the order of the constants.
var table = []info{
	{
		name: "admin", title: "CLUSTER administration",
		commands: []string{
			"CLUSTER ADDSLOTS", "CLUSTER ADDSLOTSRANGE", "CLUSTER DELSLOTS", "CLUSTER DELSLOTSRANGE", "CLUSTER FLUSHSLOTS", "CLUSTER SETSLOT",
			"CLUSTER MEET", "CLUSTER FORGET", "CLUSTER REPLICATE", "CLUSTER RESET", "CLUSTER BUMPEPOCH", "CLUSTER SET-CONFIG-EPOCH",
			"CLUSTER SAVECONFIG", "CLUSTER COUNT-FAILURE-REPORTS", "CLUSTER REPLICAS", "CLUSTER SLAVES", "CLUSTER LINKS", "CLUSTER MYSHARDID",
		},
	},
	{name: "bus", title: "Redis's cluster bus"},
	{name: "nodes-conf", title: "nodes.conf"},
	{name: "redis-conf", title: "redis.conf"},
	{
		name: "replication", title: "replication",
		commands: []string{"PSYNC", "SYNC", "REPLCONF", "WAIT", "WAITAOF"}, probe: []string{"REPLCONF", "capa", "psync2"},
	},
	{name: "failover", title: "failover", commands: []string{"CLUSTER FAILOVER"}},
	{
		name: "atomic-migration", title: "atomic slot migration",
		commands: []string{"CLUSTER MIGRATION", "CLUSTER SYNCSLOTS"}, probe: []string{"CLUSTER", "MIGRATION", "STATUS", "ALL"},
	},
	{
		name: "slot-keys", title: "keys by slot",
		commands: []string{"CLUSTER COUNTKEYSINSLOT", "CLUSTER GETKEYSINSLOT", "CLUSTER SLOT-STATS"},
		probe:    []string{"CLUSTER", "COUNTKEYSINSLOT", "0"},
	},
	{
		name: "dump", title: "DUMP and RESTORE",
		commands: []string{"DUMP", "RESTORE", "RESTORE-ASKING", "MIGRATE"}, probe: []string{"DUMP", "slotdiff:probe"},
	},
	{
		name: "transactions", title: "transactions",
		commands: []string{"MULTI", "EXEC", "DISCARD", "WATCH"}, probe: []string{"MULTI"},
	},
	{
		name: "scripts", title: "scripts",
		commands: []string{"EVAL", "EVAL_RO", "EVALSHA", "EVALSHA_RO", "SCRIPT"}, probe: []string{"EVAL", "return 1", "0"},
	},
	{
		name: "functions", title: "functions",
		commands: []string{"FUNCTION", "FCALL", "FCALL_RO"}, probe: []string{"FUNCTION", "LIST"},
	},
	{
		name: "pubsub", title: "pub/sub",
		commands: []string{"SUBSCRIBE", "PSUBSCRIBE", "SSUBSCRIBE", "PUBLISH", "SPUBLISH", "PUBSUB"},
		probe:    []string{"PUBLISH", "slotdiff:probe", ""},
	},
	{name: "resp3", title: "RESP3", commands: []string{"HELLO 3"}, probe: []string{"HELLO", "3"}},
	{name: "acl", title: "ACL", commands: []string{"ACL"}, probe: []string{"ACL", "WHOAMI"}},
	{
		name: "config", title: "CONFIG", commands: []string{"CONFIG"},
		probe: []string{"CONFIG", "GET", "maxmemory"},
	},
	{name: "debug", title: "DEBUG", commands: []string{"DEBUG"}, probe: []string{"DEBUG", "SLEEP", "0"}},
	{name: "meet", title: "CLUSTER MEET"},
	{
		name: "data", title: "data commands",
		commands: strings.Fields("GET SET DEL EXISTS MGET MSET INCR APPEND EXPIRE HSET LPUSH RPUSH SADD ZADD XADD BLPOP"),
	},
	{name: "inline", title: "inline commands"},
	{name: "tls", title: "TLS"},
}

// Has reports whether s contains every feature of other.
func (s Set) Has(other Set) bool { return s&other == other }

// Each yields the features of s one at a time.
func (s Set) Each() iter.Seq[Set] {
	return func(yield func(Set) bool) {
		for i := range table {
			if f := Set(1) << i; s.Has(f) && !yield(f) {
				return
			}
		}
	}
}

// join lists one property of each feature of s.
func (s Set) join(sep string, of func(*info) string) string {
	var parts []string
	for i := range table {
		if s.Has(1 << i) {
			parts = append(parts, of(&table[i]))
		}
	}
	return strings.Join(parts, sep)
}

// String lists the names, as flags take them: "bus,nodes-conf".
func (s Set) String() string { return s.join(",", func(i *info) string { return i.name }) }

// Title lists the features in users' words.
func (s Set) Title() string { return s.join(", ", func(i *info) string { return i.title }) }

// Parse returns the features with these names.
func Parse(names ...string) (Set, error) {
	known := strings.Split((All | TLS).String(), ",")
	var s Set
	for _, name := range names {
		i := slices.Index(known, name)
		if i >= 0 {
			s |= 1 << i
			continue
		}
		hint := suggest.DidYouMean(name, known)
		if hint == "" {
			hint = "features: " + strings.Join(known, ", ")
		}
		return 0, fmt.Errorf("unknown feature %q (%s)", name, hint)
	}
	return s, nil
}

// byCommand maps the commands of the table to their features.
var byCommand = func() map[string]Set {
	m := map[string]Set{}
	for i := range table {
		for _, c := range table[i].commands {
			m[c] = 1 << i
		}
	}
	return m
}()

// OfCommand returns the feature that a command belongs to, or 0. second is the command's first argument, if it has one.
func OfCommand(first, second string) Set {
	first = strings.ToUpper(first)
	return byCommand[first] | byCommand[first+" "+strings.ToUpper(second)]
}
