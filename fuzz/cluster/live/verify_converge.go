package live

import (
	"context"
	"strconv"

	"github.com/slotdiff/slotdiff/fuzz/check"
	"github.com/slotdiff/slotdiff/fuzz/cluster/plan"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/observe/state"
)

// checkViews returns the views, or nil if a node does not answer, and the first way in which they are not those of a healthy cluster.
func (ob *observer) checkViews(ctx context.Context) (views, *record.Violation) {
	all, err := ob.pollAll(ctx)
	if err != nil || len(all) == 0 {
		return nil, record.Violated(record.Converges, record.NoAnswer, "%v", err)
	}
	var nodes []check.Node
	for _, v := range all {
		nodes = append(nodes, check.Node{Name: v.name, View: v.View})
	}
	v := check.Agree(nodes, len(ob.members), !ob.Lacks().Has(feature.Bus))
	if v != nil && v.Cause == check.EpochsDiffer && plan.ReusesAddresses(&ob.setup) {
		return all, v.Like(bugs.EpochOfAnotherNode)
	}
	if v == nil && plan.ChangesIPs(&ob.setup) {
		v = checkAddresses(all)
	}
	return all, v
}

// checkAddresses checks that each node has the present address of every node. A peer that it cannot dial may still look healthy, because packets
// arrive on the link that the peer has opened.
func checkAddresses(all views) *record.Violation {
	for _, v := range all {
		for _, other := range all {
			if address, ok := v.wrongAddressOf(other); ok {
				return record.Violated(record.Converges, "a node keeps an address that a node has left", "%s has %s at %.80q, not at %s",
					v.name, other.name, address, other.at().announced)
			}
		}
	}
	return nil
}

// checkReplication checks that each replica has reached the offset that its master had a moment ago.
func (ob *observer) checkReplication(ctx context.Context, all views) *record.Violation {
	for _, v := range all {
		master := all.byID(v.Self.Master)
		if master == nil || ob.mayNotSync(v.member, master.member) {
			continue
		}
		ahead, _ := master.do(ctx, "INFO", "replication") // a server that does not say is not waited for
		behind, _ := v.do(ctx, "INFO", "replication")
		if info := state.ParseInfo(behind); info["master_link_status"] == "down" {
			return ob.unconnected(v.member, master.member, info)
		}
		want, _ := strconv.ParseInt(state.ParseInfo(ahead)["master_repl_offset"], 10, 64)
		if got, err := strconv.ParseInt(state.ParseInfo(behind)["slave_repl_offset"], 10, 64); err == nil && got < want-offsetSlack {
			return record.Violated(record.Converges, "a replica does not catch up", "%s is at %d and %s at %d", v.name, got, master.name, want)
		}
	}
	return nil
}

// unconnected returns the violation of a replica whose link to its master is down. info is its INFO replication.
func (ob *observer) unconnected(replica, master *member, info state.Info) *record.Violation {
	dialed := info["master_host"] + ":" + info["master_port"]
	if plan.Addresses(&ob.setup) != "" && info["master_port"] != "" && !master.endpoint().IsAt(dialed) {
		return record.Violated(record.Converges, "a replica dials an address that its master has left", "%s dials %s for %s", replica.name, dialed, master.name).
			Like(bugs.ReplicaKeepsOldAddress)
	}
	return record.Violated(record.Converges, "a replica does not connect to its master", "%s to %s", replica.name, master.name)
}

// offsetSlack is how many bytes a replica may be behind: one small write that is still in the relay.
const offsetSlack = 64

// mayNotSync reports whether a replica is older than its master, whose snapshots it may not be able to read.
func (ob *observer) mayNotSync(replica, master *member) bool {
	ob.mu.Lock()
	defer ob.mu.Unlock()
	return ob.Old != ob.New && replica.server == ob.Old && master.server == ob.New
}
