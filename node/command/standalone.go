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
func (e *Engine) IsReplica() bool { return e.standalone && e.master != nil || e.Cluster.Replica() }

// clusterOnly is true for the IDs of the commands that a standalone node refuses.
var clusterOnly = func() []bool {
	only := make([]bool, table.IDs)
	for _, name := range []string{"asking", "readonly", "readwrite", "trimslots"} {
		only[table.LookupName(name).ID] = true
	}
	for _, sub := range table.LookupName("cluster").SubCommands() {
		only[sub.ID] = true
	}
	return only
}()

func clusterDisabled(_ *Engine, c *Client) { c.err("ERR This instance has cluster support disabled") }
