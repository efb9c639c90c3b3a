package command

import "github.com/slotdiff/slotdiff/node/command/table"

// Standalone reports whether the node runs with cluster-enabled no.
func (e *Engine) Standalone() bool { return e.standalone }

// Mode is "cluster" or "standalone", as INFO and HELLO report it.
func (e *Engine) Mode() string {
	if e.standalone {
		return "standalone"
	}
	return "cluster"
}

// IsReplica reports whether the node is a replica, in either mode.
func (e *Engine) IsReplica() bool {
	return e.standalone && e.master != nil || e.Cluster.Replica() && !e.promoted
}

// standaloneHandlers replace those of byCommand in standalone mode, where they are not nil.
var standaloneHandlers = make([]handler, table.IDs)

func init() {
	for name, h := range map[string]handler{
		"replicaof": replicaOf, "slaveof": replicaOf, "failover": failover,
		"select": selectStandalone, "move": moveStandalone, "swapdb": swapDB,
		"asking": clusterDisabled, "readonly": clusterDisabled, "readwrite": clusterDisabled, "trimslots": clusterDisabled,
	} {
		standaloneHandlers[table.LookupName(name).ID] = h
	}
	for _, sub := range table.LookupName("cluster").SubCommands() {
		standaloneHandlers[sub.ID] = clusterDisabled
	}
}

func (e *Engine) handlerOf(cmd *table.Command) handler {
	if e.standalone && standaloneHandlers[cmd.ID] != nil {
		return standaloneHandlers[cmd.ID]
	}
	return byCommand[cmd.ID]
}

func clusterDisabled(_ *Engine, c *Client) { c.err("ERR This instance has cluster support disabled") }
