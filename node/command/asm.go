package command

import (
	"errors"
	"slices"

	"github.com/slotdiff/slotdiff/node/asm"
	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/bus"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// slotMoves is atomic slot migration, as far as the engine has to do with it.
type slotMoves struct {
	*asm.Manager
	host SlotHost

	kept   slot.Set   // slots that were lost to a task: their keys are not dropped but trimmed
	inbox  [2]*inflow // from the source, by channel; nil: nothing came yet
	trims  int64      // when the next keys go one after another, ms
	paused bool       // writes wait for the hand-off
	resume bool       // they do not any more, and nobody has told those that wait
	untold []byte     // for the replicas, when the pause of a manual failover is over without one
}

// SlotHost is a [Host] that takes part in atomic slot migration. Without it no node is found at the other end.
type SlotHost interface {
	// DialSource connects to the node that slots are imported from, and then calls Engine.SourceUp or SourceLost.
	DialSource(ch asm.Channel, host string, port int)
	SendSource(ch asm.Channel, b []byte)
	HangUpSource(ch asm.Channel)
	// SendSlots sends keys to a client, behind what is in its Out, and then calls Engine.SlotsSent.
	SendSlots(c *Client, s *SlotSnapshot)
	// Written is how many bytes of the client's output the network has taken, and how many wait besides those in Out.
	Written(c *Client) (taken, waiting int64)
}

// Stopper is a [SlotHost] that can stop as DEBUG REPL-PAUSE has it.
type Stopper interface {
	// StopProcess stops the whole process until it gets SIGCONT. It is false where the process is not this node's own: nothing stops then.
	StopProcess() bool
}

// Recorder is a [SlotHost] that keeps an append-only file.
type Recorder interface {
	// WriteJournal writes what has changed until now to the file. It comes before a claim of slots: the old owner deletes its keys when it
	// hears of that.
	WriteJournal()
}

var errNoSlotHost = errors.New("Operation not supported") //nolint:staticcheck // as the C library words it

func (e *Engine) newSlotMoves(h Host) slotMoves {
	host, _ := h.(SlotHost)
	return slotMoves{Manager: asm.New(moveNode{e}, e.rand), host: host}
}

// moveNode is what the migrations see of the engine.
type moveNode struct{ e *Engine }

func (n moveNode) ID() bus.ID                       { return n.e.Cluster.ID() }
func (n moveNode) Replica() bool                    { return n.e.Cluster.Replica() }
func (n moveNode) Owner(s uint16) bus.ID            { return n.e.Cluster.Owner(s) }
func (n moveNode) Resharding() bool                 { return n.e.Cluster.Resharding() }
func (n moveNode) Master(id bus.ID) bool            { return n.e.Cluster.KnowsMaster(id) }
func (n moveNode) Knows(id bus.ID) bool             { return n.e.Cluster.Knows(id) }
func (n moveNode) Addr(id bus.ID) (string, int)     { return n.e.Cluster.ClientAddr(id) }
func (n moveNode) Paused() bool                     { return n.e.paused(true) }
func (n moveNode) Tracked() bool                    { return n.e.tracking.clients > 0 }
func (n moveNode) Keys(slots *slot.Set) (count int) { return n.e.keysIn(slots) }

func (n moveNode) Written(id asm.Client) (taken, waiting int64) {
	c := n.e.clientByID(int64(id))
	if c == nil || n.e.moves.host == nil {
		return 0, 0
	}
	taken, waiting = n.e.moves.host.Written(c)
	return taken, waiting + int64(len(c.Out))
}

func (n moveNode) Settings() asm.Settings {
	c := n.e.Config
	return asm.Settings{
		MaxLag:       c.Int("cluster-slot-migration-handoff-max-lag-bytes"),
		PauseTimeout: c.Int("cluster-slot-migration-write-pause-timeout"),
		DrainTimeout: c.Int("cluster-slot-migration-sync-buffer-drain-timeout"),
		MaxArchived:  int(c.Int("cluster-slot-migration-max-archived-tasks")),
		Timeout:      c.Int("repl-timeout") * 1000,
		LoadDelay:    c.Int("key-load-delay"),
		BufferLimit:  n.e.syncBufferLimit(),
	}
}

// keysIn is how many keys there are in slots.
func (e *Engine) keysIn(slots *slot.Set) (count int) {
	used := e.DB.Populated()
	for s := range used.All() {
		if slots.Has(s) {
			count += e.DB.CountInSlot(s)
		}
	}
	return count
}

// performMoves performs the effects of the migrations, and those that follow from them.
func (e *Engine) performMoves() {
	for list := e.moves.Effects(); len(list) > 0; list = e.moves.Effects() {
		for _, effect := range list {
			e.performMove(effect)
		}
	}
}

func (e *Engine) performMove(effect asm.Effect) {
	m := &e.moves
	switch f := effect.(type) {
	case asm.Log:
		level := cluster.LevelNotice
		if f.Warning {
			level = cluster.LevelWarning
		}
		e.host.Log(level, f.Text)
	case asm.TellReplicas:
		m.untold = resp.AppendCommandStrings(nil, "CLUSTER", "SYNCSLOTS", "CONF", "ASM-TASK", f.Task)
		e.tellUntold()
	case asm.Trim:
		e.clearSlots(&f.Slots)
	case asm.TellTrim:
		e.repeatTrim(&f.Slots)
	case asm.Dial:
		m.inbox[f.Channel] = nil
		if m.host == nil {
			m.Lost(e.steady, f.Channel, errNoSlotHost.Error())
		} else {
			m.host.DialSource(f.Channel, f.Host, f.Port)
		}
	case asm.Send:
		m.host.SendSource(f.Channel, resp.AppendCommandStrings(nil, f.Words...))
	case asm.Hangup:
		m.inbox[f.Channel] = nil
		if m.host != nil {
			m.host.HangUpSource(f.Channel)
		}
	case asm.Stop:
		if s, ok := m.host.(Stopper); ok && s.StopProcess() {
			m.Step()
		}
	case asm.Apply:
		e.applySource(f.Channel, f.Bytes)
	case asm.Claim:
		e.claimSlots(f.Slots)
	case asm.Write:
		if c := e.clientByID(int64(f.Client)); c != nil {
			c.Out = append(c.Out, f.Bytes...)
			e.touch(c)
		}
	case asm.EndStream:
		if c := e.clientByID(int64(f.Client)); c != nil {
			c.Out = resp.AppendCommandStrings(c.Out, "CLUSTER", "SYNCSLOTS", "STREAM-EOF")
			e.touch(c)
		}
	case asm.Drop:
		if c := e.clientByID(int64(f.Client)); c != nil {
			c.flags |= closeNow
			e.touch(c)
		}
	case asm.SendSlots:
		e.sendSlots(f)
	case asm.PauseWrites:
		m.paused = true
		e.keepExpired()
	case asm.ResumeWrites:
		m.resume = m.resume || m.paused
		m.paused = false
		e.keepExpired()
	}
}

// tellUntold tells the replicas of the last state of a migration. In a manual failover it waits: the replica has been told at which
// offset the stream ends, and would wait for it in vain.
func (e *Engine) tellUntold() {
	if e.moves.untold != nil && e.steady >= e.pause.failover && !e.Cluster.Replica() {
		e.tellReplicas(e.moves.untold)
		e.moves.untold = nil
	}
}

// claimSlots makes the imported slots this node's own.
func (e *Engine) claimSlots(slots slot.Set) {
	if r, ok := e.moves.host.(Recorder); ok {
		r.WriteJournal()
	}
	if _, err := e.Cluster.Do(e.steady, cluster.TakeSlots{Slots: slots}); err != nil {
		panic(err) // the driver's time went backwards: our bug
	}
	for s := range slots.All() {
		delete(e.slotUse, int(s))
	}
	e.moves.Claimed(e.steady)
}

// BeforeSleep does what was put off while commands ran. The driver calls it when it has handled all events that were there, and then
// performs what the cluster core has ready.
func (e *Engine) BeforeSleep() {
	e.advanceHandover()
	e.limitTracking()
	e.broadcast()
	e.moves.BeforeSleep(e.steady)
	e.performMoves()
	e.releaseStream()
	if e.moves.resume || e.unpaused {
		e.moves.resume, e.unpaused = false, false
		e.resumeAll(slices.Clone(e.clients))
	}
}

// MigrationCron looks after migrations that do not get on. The driver calls it every 100 ms.
func (e *Engine) MigrationCron() {
	e.moves.Tick(e.steady)
	e.performMoves()
	e.tellUntold()
	e.trimSome()
}

// cancelMoves cancels the migration that goes on, if any.
func (e *Engine) cancelMoves(reason string) {
	e.moves.CancelAll(e.steady, reason)
	e.performMoves()
}

// slotsLost notes which keys the loss of slots in the cluster leaves to a migration.
func (e *Engine) slotsLost(lost slot.Set) {
	if e.moves.SlotsLost(e.steady, &lost) {
		e.moves.kept = lost
	}
	e.performMoves()
}
