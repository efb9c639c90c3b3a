package command

import (
	"strings"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/access"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/commandinfo"
	"github.com/slotdiff/slotdiff/node/internal/datacmd"
	"github.com/slotdiff/slotdiff/node/internal/pubsub"
	"github.com/slotdiff/slotdiff/node/internal/replication"
	"github.com/slotdiff/slotdiff/node/internal/scripting"
	"github.com/slotdiff/slotdiff/node/internal/stats"
	"github.com/slotdiff/slotdiff/node/internal/tracking"
	"github.com/slotdiff/slotdiff/slot"
)

// handler runs a command that has passed all checks. The command is in c.Cmd and c.Argv.
type handler = func(e *Engine, c *client.Conn)

// boundHandler is a handler of any part of the engine, bound to that part.
type boundHandler func(c *client.Conn)

// commandTable returns the handlers of all commands by ID. It is the only place where commands are registered.
func (e *Engine) commandTable(standalone bool) []boundHandler {
	t := make([]boundHandler, table.IDs)
	bind(t, e, engineCommands())
	bind(t, &e.persistence, persistenceCommands())
	bind(t, e.keys, datacmd.Commands())
	bind(t, e.pubsub, pubsub.Commands())
	bind(t, e.tracking, tracking.Commands())
	bind(t, e.users, access.Commands())
	bind(t, e.scripts, scripting.Commands())
	bind(t, e.downstream, replication.Commands())
	bind(t, e.stats, stats.Commands())
	bind(t, &e.env, commandinfo.Commands())
	t[cmdReplicate.ID] = func(c *client.Conn) { replicateAsIs(e, c) }
	for _, container := range table.All() {
		for _, sub := range container.SubCommands() {
			switch {
			case standalone && container.Name == "cluster":
				t[sub.ID] = func(c *client.Conn) { clusterDisabled(e, c) }
			case strings.HasSuffix(sub.Name, "|help"):
				t[sub.ID] = containerHelp
			}
		}
	}
	if standalone {
		for name := range standaloneCommands() {
			t[table.LookupName(name).ID] = nil
		}
		bind(t, e, standaloneCommands())
	}
	return t
}

// bind adds the commands of one part to a table.
func bind[Part any](t []boundHandler, part Part, commands map[string]func(Part, *client.Conn)) {
	for name, run := range commands {
		cmd := table.LookupName(name)
		if cmd == nil || t[cmd.ID] != nil {
			panic("node/command: " + name + " is no command, or has two handlers")
		}
		t[cmd.ID] = func(c *client.Conn) { run(part, c) }
	}
}

// persistenceCommands returns the commands that write files.
func persistenceCommands() map[string]func(*persistence, *client.Conn) {
	return map[string]func(*persistence, *client.Conn){
		"save":         save,
		"bgsave":       bgsave,
		"bgrewriteaof": bgRewriteAOF,
		"lastsave":     func(p *persistence, c *client.Conn) { c.Int(p.saves.last) },
	}
}

// engineCommands returns the commands that involve several parts of the engine.
func engineCommands() map[string]handler {
	return map[string]handler{
		"ping":   ping,
		"echo":   func(_ *Engine, c *client.Conn) { c.Bulk(c.Argv[1]) },
		"quit":   func(_ *Engine, c *client.Conn) { c.OK(); c.Flags |= client.CloseAfterReply },
		"select": onlyDB(1, "ERR SELECT is not allowed in cluster mode", (*client.Conn).OK),
		"hello":  hello,
		"reset":  reset,
		"move":   move,
		"swapdb": func(_ *Engine, c *client.Conn) { c.Err("ERR SWAPDB is not allowed in cluster mode") },

		"client|id":       func(_ *Engine, c *client.Conn) { c.Int(int64(c.ID)) },
		"client|getname":  clientGetName,
		"client|setname":  clientSetName,
		"client|setinfo":  clientSetInfo,
		"client|info":     func(e *Engine, c *client.Conn) { c.Verbatim(e.clients.AppendInfo(nil, c)) },
		"client|list":     clientList,
		"client|kill":     clientKill,
		"client|reply":    clientReply,
		"client|no-evict": func(_ *Engine, c *client.Conn) { clientFlag(c, client.NoEvict) },
		"client|no-touch": func(_ *Engine, c *client.Conn) { clientFlag(c, client.NoTouch) },
		"client|pause":    clientPause,
		"client|unpause":  clientUnpause,
		"client|unblock":  clientUnblock,

		"multi": func(_ *Engine, c *client.Conn) {
			if c.Has(client.InMulti) {
				c.Err("ERR MULTI calls can not be nested")
				return
			}
			c.Flags |= client.InMulti
			c.OK()
		},
		"discard": func(e *Engine, c *client.Conn) {
			if !c.Has(client.InMulti) {
				c.Err("ERR DISCARD without MULTI")
				return
			}
			e.discardTransaction(c)
			c.OK()
		},
		"exec":    exec,
		"watch":   watch,
		"unwatch": func(e *Engine, c *client.Conn) { e.watchers.remove(c); c.Flags &^= client.DirtyCAS; c.OK() },

		"cluster|addslots":              clusterAddSlots,
		"cluster|delslots":              clusterAddSlots,
		"cluster|addslotsrange":         clusterAddSlotsRange,
		"cluster|delslotsrange":         clusterAddSlotsRange,
		"cluster|bumpepoch":             func(e *Engine, c *client.Conn) { e.do(c, cluster.BumpEpoch{}) },
		"cluster|count-failure-reports": func(e *Engine, c *client.Conn) { e.do(c, cluster.CountFailureReports{Node: string(c.Argv[2])}) },
		"cluster|failover":              clusterFailover,
		"cluster|flushslots":            func(e *Engine, c *client.Conn) { e.do(c, cluster.FlushSlots{Keys: e.DB.Len()}) },
		"cluster|forget":                func(e *Engine, c *client.Conn) { e.do(c, cluster.Forget{Node: string(c.Argv[2])}) },
		"cluster|meet":                  clusterMeet,
		"cluster|replicate":             func(e *Engine, c *client.Conn) { e.do(c, cluster.Replicate{Node: string(c.Argv[2]), Keys: e.DB.Len()}) },
		"cluster|reset":                 clusterReset,
		"cluster|saveconfig":            saveConfig,
		"cluster|set-config-epoch":      clusterSetConfigEpoch,
		"cluster|setslot":               clusterSetSlot,
		"asking":                        modeCommand(func(_ *Engine, c *client.Conn) { c.Flags |= client.Asking; c.OK() }),
		"readonly":                      modeCommand(func(_ *Engine, c *client.Conn) { c.Flags |= client.ReadOnly; c.OK() }),
		"readwrite":                     modeCommand(func(_ *Engine, c *client.Conn) { c.Flags &^= client.ReadOnly; c.OK() }),

		"cluster|countkeysinslot": clusterCountKeysInSlot,
		"cluster|getkeysinslot":   clusterGetKeysInSlot,
		"cluster|keyslot":         func(_ *Engine, c *client.Conn) { c.Int(int64(slot.Of(c.Argv[2]))) },
		"cluster|myid":            func(e *Engine, c *client.Conn) { id := e.Cluster.ID(); c.Bulk(id[:]) },
		"cluster|myshardid":       func(e *Engine, c *client.Conn) { id := e.Cluster.ShardID(); c.Bulk(id[:]) },
		"cluster|info":            clusterInfo,
		"cluster|nodes":           func(e *Engine, c *client.Conn) { c.Verbatim(e.Cluster.AppendNodes(nil, false)) },
		"cluster|links":           clusterLinks,
		"cluster|replicas":        clusterReplicas,
		"cluster|slaves":          clusterReplicas,
		"cluster|slots":           clusterSlots,
		"cluster|shards":          clusterShards,

		"cluster|migration": clusterMigration,
		"cluster|syncslots": clusterSyncSlots,

		"trimslots": trimSlots,

		"migrate": migrate,

		"dbsize":   dbSize,
		"flushall": flush,
		"flushdb":  flush,

		"publish":  func(e *Engine, c *client.Conn) { e.publish(c, false) },
		"spublish": func(e *Engine, c *client.Conn) { e.publish(c, true) },

		"script|kill": func(e *Engine, c *client.Conn) { e.killScript(c, false) },

		"function|stats": functionStats,
		"function|kill":  func(e *Engine, c *client.Conn) { e.killScript(c, true) },

		"config|get":       configGet,
		"config|set":       configSet,
		"config|resetstat": configResetStat,
		"config|rewrite":   configRewrite,

		"info": func(e *Engine, c *client.Conn) {
			var words []string
			for _, a := range c.Argv[1:] {
				words = append(words, table.Option(a))
			}
			e.infoText = e.appendInfo(e.infoText[:0], words)
			c.Verbatim(e.infoText)
		},

		"debug": debug,

		"monitor": monitor,

		"wait":    wait,
		"waitaof": waitAOF,

		"shutdown": shutdown,

		"time":        timeCmd,
		"replicaof":   func(_ *Engine, c *client.Conn) { c.Err("ERR REPLICAOF not allowed in cluster mode.") },
		"slaveof":     func(_ *Engine, c *client.Conn) { c.Err("ERR REPLICAOF not allowed in cluster mode.") },
		"module|list": func(_ *Engine, c *client.Conn) { c.Array(0) },

		"failover": func(_ *Engine, c *client.Conn) {
			// Mirrors cluster_legacy.c:clusterAllowFailoverCmd.
			c.Err("ERR FAILOVER not allowed in cluster mode. Use CLUSTER FAILOVER command instead.")
		},

		"lolwut": lolwut,
	}
}

// standaloneCommands replace those of [engineCommands] in standalone mode.
func standaloneCommands() map[string]handler {
	return map[string]handler{
		"replicaof": replicaOf,
		"slaveof":   replicaOf,
		"failover":  func(e *Engine, c *client.Conn) { e.downstream.Failover(c) },
		"select":    onlyDB(1, datacmd.NoSuchDB, (*client.Conn).OK),
		"move":      onlyDB(2, datacmd.NoSuchDB, func(c *client.Conn) { c.Err("ERR source and destination objects are the same") }),
		"swapdb":    swapDB,
		"asking":    clusterDisabled,
		"readonly":  clusterDisabled,
		"readwrite": clusterDisabled,
		"trimslots": clusterDisabled,
	}
}

func clusterDisabled(_ *Engine, c *client.Conn) {
	c.Err("ERR This instance has cluster support disabled")
}

// containerHelp answers X HELP with the recorded lines.
func containerHelp(c *client.Conn) { c.Lines(table.Help(c.Cmd.Parent.Name)) }

// refusals holds the reason why the node refuses each of these commands.
var refusals = map[string]string{
	"module|load":   "modules are machine code for Redis's own process",
	"module|loadex": "modules are machine code for Redis's own process",
	"module|unload": "modules are machine code for Redis's own process",
}

// Support describes whether the node implements a command or subcommand.
type Support struct {
	Name    string
	Refused string // why the node refuses it; empty if it runs
}

// Supported returns the status of every command and subcommand. A container command is represented by its subcommands.
func Supported() []Support {
	handlers := new(Engine).commandTable(false)
	var out []Support
	for _, top := range table.All() {
		for _, c := range append([]*table.Command{top}, top.SubCommands()...) {
			switch {
			case handlers[c.ID] != nil:
				out = append(out, Support{Name: c.Name})
			case !c.Container():
				out = append(out, Support{c.Name, refusal(c)})
			}
		}
	}
	return out
}

// refusal returns why a command has no handler.
func refusal(c *table.Command) string {
	switch {
	case refusals[c.Name] != "":
		return refusals[c.Name]
	case c.Has(table.Module):
		return "there are no vector sets"
	}
	return "not yet"
}
