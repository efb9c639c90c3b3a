package command

import (
	"fmt"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/internal/clock"
	"github.com/slotdiff/slotdiff/slot"
)

// Perform applies an effect of the cluster core to the data plane.
func (e *Engine) Perform(op cluster.DataOp) {
	defer e.propagation.Commit()
	switch op := op.(type) {
	case cluster.SlotsLost:
		e.slotsLost(op.Slots)
	case cluster.DropKeys:
		op.Slots, e.migration.keptForTrim = op.Slots.Minus(&e.migration.keptForTrim), slot.Set{}
		for s := op.Slots.Next(0); s >= 0; s = op.Slots.Next(s + 1) {
			for _, k := range e.DB.DropSlot(uint16(s)) {
				e.keys.Modified([]byte(k))
				e.propagation.AlsoDelete(e.settings.LazyFreeLazyServerDel, []byte(k))
				e.propagation.Commit()
			}
		}
	case cluster.DropShardChannels:
		e.pubsub.DropShardChannels(op.Slots)
		for s := op.Slots.Next(0); s >= 0 && !e.stats.Slots.Empty(); s = op.Slots.Next(s + 1) {
			e.stats.Slots.Forget(s)
		}
	case cluster.LeaveShard:
		e.upstream.Link.OtherShard = true
	case cluster.Follow:
		e.follow(op.Host, op.Port)
	case cluster.Unfollow:
		e.unfollow()
	case cluster.EmptyData:
		e.migration.CancelTrims()
		e.beforeFlush()
		e.DB.Flush()
		e.stats.Slots.Reset()
		e.propagation.ToAOFOnly("FLUSHALL") // Redis omits this, so its AOF restores the keys
		if e.scripts.Libraries != nil {
			e.scripts.Libraries = nil
			e.propagation.ToAOFOnly("FUNCTION", []byte("FLUSH"))
		}
	case cluster.Deliver:
		e.pubsub.Deliver(op.Channel, op.Message, op.Shard)
	case cluster.PauseWrites:
		e.pause.failover = clock.Mono(op.Until)
		e.cancelMigration("manual failover")
		e.keepExpired()
	case cluster.ResumeWrites:
		e.pause.failover = 0
		e.keepExpired()
	default:
		panic(fmt.Sprintf("node/command: unknown effect %T", op))
	}
}
