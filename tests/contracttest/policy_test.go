package contracttest

import (
	"slices"

	"github.com/slotdiff/slotdiff/app/lever/inprocess"
	"github.com/slotdiff/slotdiff/harness/scenario/contract"
	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/policy"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// allowlist holds the classes of defense that the contract allows.
var allowlist = []string{"BoundedParserDiagnostics", "MetadataSanitization", "ResourceClamp"}

// odd are packets that break Redis. Those that are allowed may be defended against.
var odd = []struct {
	name    string
	allowed bool
	edit    func(p *bus.Packet, body *bus.Ping)
}{
	{"a role for this node", false, func(p *bus.Packet, _ *bus.Ping) {
		p.Sender, p.ReplicaOf, p.Flags = bus.IDFrom(inprocess.NodeID(0)), bus.IDFrom(inprocess.NodeID(1)), bus.FlagReplica
	}},
	{"a host name with a space", true, func(_ *bus.Packet, body *bus.Ping) { body.Exts = append(body.Exts, bus.HostnameExt("a b")) }},
	{"an address with a line end", true, func(p *bus.Packet, _ *bus.Ping) { p.IP = bus.IPFrom("127.0.0.1\nx") }},
	{"a shard id that none can have", true, func(_ *bus.Packet, body *bus.Ping) {
		body.Exts = append(body.Exts, bus.ShardIDExt(bus.IDFrom("no id")))
	}},
	{"a replica of itself", true, func(p *bus.Packet, _ *bus.Ping) { p.ReplicaOf, p.Flags = p.Sender, bus.FlagReplica }},
	{"another that is this node", true, func(_ *bus.Packet, body *bus.Ping) {
		body.Gossip = append(body.Gossip, bus.Gossip{ID: bus.IDFrom(meshID(9)), Flags: bus.FlagMaster | bus.FlagMyself, IP: bus.IPFrom("127.0.0.9"), Port: 7009, CPort: 17009})
	}},
}

// noted is a judge that records when it is asked.
type noted struct {
	cluster.Judge
	asked *bool
}

func (n noted) Decide(s *cluster.Suspect) cluster.Response {
	*n.asked = true
	return n.Judge.Decide(s)
}

// U012: in hardened mode a node deviates from strict mode only with a record of an allowed defense that is within its budget. In every
// other case it ignores the packet, as in strict mode.
func onlyAllowedDefensesDeviate(x *trial) {
	var records []*policy.Record
	judge := x.mode.policy(func(r *policy.Record) { records = append(records, r) })
	start := func(judge cluster.Judge) *inprocess.Node {
		n, err := inprocess.New(inprocess.Options{Conf: plainConf, Directives: "cluster-node-timeout 60000", Rand: newTrial(x.mode, 0), Judge: judge})
		x.no(err)
		return n
	}
	asked := false
	node, twin := start(noted{judge, &asked}), start(strict.policy(nil))
	used := map[string]int{}
	deviated := false
	for i := range 1 + x.IntN(3*budget) {
		o := odd[x.IntN(len(odd))]
		body := &bus.Ping{}
		p := &bus.Packet{
			Sender: bus.IDFrom(inprocess.NodeID(2)), Type: bus.TypePing, Port: 7002, CPort: 17002, Flags: bus.FlagMaster, CurrentEpoch: 9, Body: body,
		}
		o.edit(p, body)
		frame := p.Seal().Append(nil)
		x.given("%s", o.name)
		asked = false
		before, known := string(node.Core.AppendConfig(nil)), len(records)
		for _, n := range []*inprocess.Node{node, twin} {
			n.Step(cluster.LinkUp{Link: cluster.Inbound(uint64(i + 1))})
			n.Step(cluster.Recv{Link: cluster.Inbound(uint64(i + 1)), Frame: frame})
			n.Settle()
		}
		if !asked { // an earlier defense has made the packet safe
			x.must(deviated, "nobody notices it")
			continue
		}
		after := string(node.Core.AppendConfig(nil))
		x.got("%s changes nodes.conf: %v", o.name, before != after)
		defended := false
		for _, r := range records[known:] {
			x.got("%s %v %s", r.Action, r.Classes, r.ReasonCode)
			if r.Action != "A1" {
				continue
			}
			defended = true
			x.must(len(r.Classes) > 0, "a defense without a class")
			for _, c := range r.Classes {
				used[c]++
				x.must(slices.Contains(allowlist, c) && used[c] <= budget, "%s is used for the %dth time", c, used[c])
			}
		}
		x.must(!defended || x.mode == hardened && o.allowed, "%s is defended against in %s mode", o.name, x.mode)
		x.must(defended || before == after, "nothing allows it, and nodes.conf changes:\n%s\n%s", before, after)
		if deviated = deviated || defended; !deviated {
			x.must(after == string(twin.Core.AppendConfig(nil)), "it differs from strict mode without a record")
		}
		if x.mode == hardened && !o.allowed && len(records) > known {
			x.must(records[known].ReasonCode == contract.ReasonNotAllowlisted, "it is rejected as %q", records[known].ReasonCode)
		}
	}
	x.must(x.mode == hardened || len(records) == 0, "strict mode has %d records", len(records))
}
