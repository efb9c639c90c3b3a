package busgen

import (
	"strconv"

	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/slot"
)

// This file picks epochs, nodes, slots and commands for an episode, based on what the node under test knows at that point.

// learnEpochs collects the epochs that the node knows, because most conflicts are decided by values at or next to those epochs.
func (g *generator) learnEpochs() {
	own := g.sched.n.Epochs()
	g.epochs = append(g.epochs[:0], own.Current, own.Vote)
	for _, id := range idsOfNodes {
		if s, ok := g.sched.n.See(id); ok {
			g.epochs = append(g.epochs, s.ConfigEpoch)
		}
	}
}

// nearEpoch usually returns an epoch within one of a known epoch.
func (g *generator) nearEpoch() uint64 {
	if g.oneIn(4) || len(g.epochs) == 0 {
		return g.epoch()
	}
	return pick(g.rng, g.epochs) + uint64(g.Intn(3)) - 1
}

// knownNode picks one of the nodes that the node under test knows, according to the model. That may be the node itself.
func (g *generator) knownNode() cluster.Sight {
	for {
		if s, ok := g.sched.n.See(pick(g.rng, idsOfNodes)); ok {
			return s
		}
	}
}

// ownedSlots returns all the slots of a known node, because a master that loses its last slot changes its role.
func (g *generator) ownedSlots() slot.Set {
	for range 4 {
		if owned := g.knownNode().Slots; !owned.Empty() {
			return *owned
		}
	}
	return g.slots()
}

// command returns a CLUSTER command that changes the effect of later packets.
func (g *generator) command() []string {
	num := strconv.Itoa
	s := pick(g.rng, []int{0, 1, 50, 199, 5000, 5050, 10000, 12000, 16382})
	id := pick(g.rng, []string{string(ActorIDs[g.Intn(3)][:]), string(OtherIDs[0][:]), string(NodeID[:])})
	if g.oneIn(8) {
		if other := g.id(); plain.Match(other[:]) {
			id = string(other[:])
		}
	}
	args := pick(g.rng, [][]string{
		{"ADDSLOTSRANGE", num(s), num(min(s+g.Intn(100), slot.Count-2))},
		{"DELSLOTSRANGE", num(s), num(s)},
		{"FORGET", id},
		{"FORGET", id},
		{"SETSLOT", num(s), "NODE", id},
		{"SETSLOT", num(s), "MIGRATING", id},
		{"SETSLOT", num(s), "IMPORTING", id},
		{"SETSLOT", num(s), "STABLE"},
		{"BUMPEPOCH"},
		{"COUNT-FAILURE-REPORTS", id},
		{"MEET", "127.0.0.1", num(deadPort), num(deadPort)},
		{"REPLICATE", id},
		{"FLUSHSLOTS"},
		{"SAVECONFIG"},
		{"SET-CONFIG-EPOCH", num(g.Intn(5))},
	})
	return append([]string{"CLUSTER"}, args...)
}

// plain matches an ID that needs no quotes in a case.
var plain = lazyre.New(`^[0-9a-zA-Z]+$`)
