package command

import (
	"fmt"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// following returns the master that this node replicates, nil for a master. Where
// the core has changed the role in this turn, the answer does not wait for the
// effect to be performed: Redis changes both at once.
func (e *Engine) following() *masterLink {
	if !e.IsReplica() {
		return nil
	}
	if e.master != nil {
		return e.master
	}
	v := e.Cluster.View()
	i := v.Nodes[v.Self].Master
	if i < 0 || v.Nodes[i].Flags.Any(bus.FlagNoAddr) {
		return nil
	}
	return &masterLink{v.Nodes[i].IP, v.Nodes[i].Port}
}

// PromotionPending reports whether the core has made this node a master while the data plane still follows the old one. A write in that
// state would not be propagated, so the driver must perform the core's effects before the next command.
func (e *Engine) PromotionPending() bool { return e.master != nil && !e.IsReplica() }

// Perform does an effect of the cluster core on the data plane.
func (e *Engine) Perform(op cluster.DataOp) {
	defer e.commit()
	switch op := op.(type) {
	case cluster.SlotsLost:
		e.slotsLost(op.Slots)
	case cluster.DropKeys:
		op.Slots, e.moves.kept = op.Slots.Minus(&e.moves.kept), slot.Set{}
		for s := op.Slots.Next(0); s >= 0; s = op.Slots.Next(s + 1) {
			for _, k := range e.DB.DropSlot(uint16(s)) {
				e.touched([]byte(k))
				e.also(e.deletion("lazyfree-lazy-server-del"), []byte(k))
				e.commit()
			}
		}
	case cluster.DropShardChannels:
		e.dropShardChannels(op.Slots)
		for s := op.Slots.Next(0); s >= 0 && len(e.slotUse) > 0; s = op.Slots.Next(s + 1) {
			delete(e.slotUse, s)
		}
	case cluster.Follow:
		e.follow(op.Host, op.Port)
	case cluster.Unfollow:
		e.unfollow()
	case cluster.EmptyData:
		e.moves.CancelTrims()
		e.touchedAll()
		e.DB.Flush()
		e.slotUse = nil
		e.logOnly("FLUSHALL") // Redis does not say so, and its log brings the keys back
	case cluster.Deliver:
		e.deliver(op.Channel, op.Message, op.Shard)
	case cluster.PauseWrites:
		e.pause.failover = op.Until
		e.cancelMoves("manual failover")
		e.keepExpired()
	case cluster.ResumeWrites:
		e.pause.failover = 0
		e.keepExpired()
	default:
		panic(fmt.Sprintf("node/command: unknown effect %T", op))
	}
}
