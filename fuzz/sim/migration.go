package sim

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/node/asm"
	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/nodesconf"
	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// migrator is the atomic slot migration of one process. It drives the state machine of node/asm as the real node does. Its keys are lists
// of write numbers.
type migrator struct {
	h         *host
	m         *asm.Manager
	to        [2]*pipe              // to the source, by channel
	from      map[asm.Client]*pipe  // to the importing nodes; never iterated
	nodes     map[asm.Client]bus.ID // the ids that they have announced
	clients   uint64                // the number of connections so far
	taken     int64                 // bytes received
	paused    bool                  // writes are paused for a handoff
	kept      slot.Set              // lost slots whose keys the migration will trim
	waking    bool
	keptAlive int64 // the virtual time of the last TCP keepalive
	written   int64 // the virtual time of the clients' last write
}

// migrationTimeout is repl-timeout, in milliseconds.
const migrationTimeout = 5000

func (o *Import) apply(s *Sim) {
	h := s.hosts[o.To]
	if !h.running() || h.core.Replica() {
		return
	}
	var slots slot.Set
	owner := h.core.Owner(uint16(o.Lo))
	for n := o.Lo; n <= o.Hi && h.core.Owner(uint16(n)) == owner; n++ {
		slots.Add(uint16(n))
	}
	if _, reason := h.migrations().m.Import(h.migrations().now(), &slots); reason != "" {
		s.tracef("%d %s refuses to import: %s\n", s.now, h.name(), reason)
		return
	}
	if !slices.Contains(s.written, uint16(o.Lo)) {
		s.written = append(s.written, uint16(o.Lo))
	}
	h.migrations().run()
}

// migrations returns the migrator of a running host.
func (h *host) migrations() *migrator {
	if h.migrator == nil {
		h.migrator = &migrator{h: h, from: map[asm.Client]*pipe{}, nodes: map[asm.Client]bus.ID{}}
		h.migrator.m = asm.New(migrationNode{h}, rand.NewPCG(h.sim.setup.Seed, uint64(h.index)<<32|uint64(h.starts)))
	}
	return h.migrator
}

func (v *migrator) now() int64 { return v.h.clock.local(v.h.sim.now) }

// migrationNode is the state machine's view of its node.
type migrationNode struct{ *host }

func (n migrationNode) ID() bus.ID                   { return n.core.ID() }
func (n migrationNode) Replica() bool                { return n.core.Replica() }
func (n migrationNode) Owner(s uint16) bus.ID        { return n.core.Owner(s) }
func (n migrationNode) Resharding() bool             { return n.core.Resharding() }
func (n migrationNode) Master(id bus.ID) bool        { return n.core.KnowsMaster(id) }
func (n migrationNode) Knows(id bus.ID) bool         { return n.core.Knows(id) }
func (n migrationNode) Addr(id bus.ID) (string, int) { return n.core.ClientAddr(id) }
func (n migrationNode) Tracked() bool                { return false }
func (n migrationNode) DiskFails() bool              { return false }
func (n migrationNode) Paused() bool                 { return n.writesPaused() }
func (n migrationNode) Written(asm.Client) (taken, waiting int64) {
	if n.sim.full {
		waiting = 1
	}
	return n.migrator.taken, waiting
}

func (n migrationNode) Settings() asm.Settings {
	return asm.Settings{
		MaxLag: 1 << 20, PauseTimeout: 10_000, DrainTimeout: 60_000, MaxArchived: 32,
		Timeout: migrationTimeout, BufferLimit: 1 << 30,
	}
}

func (n migrationNode) Keys(slots *slot.Set) (count int) {
	for s := range n.keys {
		if slots.Has(s) {
			count++
		}
	}
	return count
}

func (h *host) writesPaused() bool {
	return h.clock.local(h.sim.now) < h.data.pauseUntil || h.migrator != nil && h.migrator.paused
}

// run applies the effects of an event, for as long as the process lives.
func (v *migrator) run() {
	h, s := v.h, v.h.sim
	if h.migrator != v || !h.running() || s.broken != nil {
		return
	}
	v.perform()
	if h.migrator == v && v.written != s.now { // at every event, so that each state sees a write
		v.written = s.now
		h.write()
		v.perform()
	}
	if h.migrator == v {
		v.m.BeforeSleep(v.now())
		v.perform()
	}
	if h.migrator != v {
		return
	}
	if s.watch != nil {
		s.watch(h)
	}
	if wake := v.m.NextWake(); wake != 0 && !v.waking {
		v.waking = true
		s.call(max(1, h.clock.virtual(wake, s.now)-s.now), func() {
			v.waking = false
			v.run()
		})
	}
}

func (v *migrator) perform() {
	for list := v.m.Effects(); len(list) > 0 && v.h.migrator == v; list = v.m.Effects() {
		for _, e := range list {
			if v.do(e); v.h.migrator != v {
				return // the power failed
			}
		}
	}
}

func (v *migrator) do(e asm.Effect) {
	h, s := v.h, v.h.sim
	switch e := e.(type) {
	case asm.Log:
		s.tracef("%d %s asm %s\n", s.now, h.name(), e.Text)
	case asm.Dial:
		v.dialPipe(e.Channel, e.Host, e.Port)
	case asm.Send:
		if p := v.to[e.Channel]; p != nil {
			p.send(&p.dest, &p.source, message{text: strings.Join(e.Words, " ")})
		}
	case asm.Hangup:
		if p := v.to[e.Channel]; p != nil {
			p.close(&p.dest, &p.source)
			v.to[e.Channel] = nil
		}
	case asm.Apply:
		v.apply(e.Channel, string(e.Bytes))
	case asm.Claim:
		h.do(cluster.TakeSlots{Slots: e.Slots})
		v.m.Claimed(v.now())
		s.turn(h)
	case asm.Trim:
		maps.DeleteFunc(h.keys, func(n uint16, _ []int) bool { return e.Slots.Has(n) })
	case asm.Write:
		if s.fault.is == "forget-write" && s.writes%4 == 0 {
			return
		}
		v.say(e.Client, string(e.Bytes))
	case asm.EndStream:
		v.say(e.Client, "STREAM-EOF\n")
	case asm.Drop:
		if p := v.from[e.Client]; p != nil {
			p.close(&p.source, &p.dest)
			delete(v.from, e.Client)
		}
	case asm.SendSlots:
		v.sendSlots(e)
	case asm.PauseWrites:
		v.paused = s.fault.is != "never-pause"
	case asm.ResumeWrites:
		v.paused = false
	case asm.PropagateTask, asm.PropagateTrim: // replicas copy their master's keys
	default:
		panic(fmt.Sprintf("fuzz/sim: unknown effect %T", e))
	}
}

func (v *migrator) say(to asm.Client, text string) {
	if p := v.from[to]; p != nil {
		p.send(&p.source, &p.dest, message{text: text})
	}
}

// sendTime is the time that a source takes to send its snapshot, in milliseconds. Clients write meanwhile.
const sendTime = 250

// sendSlots sends a snapshot of the keys, and reports its end a little later.
func (v *migrator) sendSlots(e asm.SendSlots) {
	for _, n := range v.h.sim.written {
		if e.Slots.Has(n) && v.h.keys[n] != nil {
			v.say(e.Client, fmt.Sprintf("keys %d %s\n", n, strings.Trim(fmt.Sprint(v.h.keys[n]), "[]")))
		}
	}
	v.h.sim.call(sendTime, func() {
		if v.h.migrator == v && v.from[e.Client] != nil {
			v.say(e.Client, "SNAPSHOT-EOF\n")
			v.m.SnapshotSent(v.now(), e.Client, true)
			v.do(asm.Drop{Client: e.Client})
			v.m.Gone(v.now(), e.Client)
			v.run()
		}
	})
}

// apply executes what the source has sent.
func (v *migrator) apply(ch asm.Channel, text string) {
	for line := range strings.Lines(text) {
		if !v.m.Accepts() {
			return
		}
		words := strings.Fields(line)
		switch words[0] {
		case "SNAPSHOT-EOF":
			v.m.SnapshotEnded(v.now())
		case "STREAM-EOF":
			v.m.StreamEnded(v.now())
		default:
			n := uint16(number(words[1]))
			if words[0] == "keys" {
				v.h.keys[n] = nil
			}
			for _, w := range words[2:] {
				v.h.keys[n] = append(v.h.keys[n], number(w))
			}
		}
		if ch == asm.Main {
			v.m.Applied(len(line))
		}
	}
}

func number(text string) int {
	n, err := strconv.Atoi(text)
	if err != nil {
		panic(err) // this package wrote it
	}
	return n
}

// handleSyncSlots handles a command from an importing node, as the real node handles CLUSTER SYNCSLOTS.
func (v *migrator) handleSyncSlots(p *pipe, text string) {
	words := strings.Fields(text)
	reply := func(text string) { v.say(p.client, text+"\r\n") }
	switch {
	case words[0] == "AUTH":
		reply("+OK")
	case words[2] == "CONF":
		v.nodes[p.client] = bus.IDFrom(words[4])
		reply("+OK")
	case words[2] == "SYNC":
		var slots slot.Set
		for i := 4; i < len(words); i += 2 {
			slots.AddRange(uint16(number(words[i])), uint16(number(words[i+1])))
		}
		if reason := v.m.Sync(v.now(), p.client, v.nodes[p.client], words[3], &slots); reason != "" {
			reply("-ERR " + reason)
		} else {
			reply("+RDBCHANNELSYNCSLOTS")
		}
	case words[2] == "RDBCHANNEL":
		if reason := v.m.OpenSnapshot(v.now(), p.client, words[3]); reason != "" {
			reply("-ERR " + reason)
		} else {
			reply("+SLOTSSNAPSHOT")
		}
	case words[2] == "ACK":
		v.m.Ack(v.now(), p.client, words[3], int64(number(words[4])))
	default:
		panic("fuzz/sim: unexpected command " + text)
	}
}

// dataOp applies an effect of the core to migrations and keys.
func (h *host) dataOp(op cluster.DataOp) {
	s := h.sim
	if len(s.written) == 0 {
		return
	}
	v := h.migrations()
	switch op := op.(type) {
	case cluster.SlotsLost:
		if v.m.SlotsLost(v.now(), &op.Slots) {
			v.kept = op.Slots
		}
	case cluster.DropKeys:
		drop := op.Slots.Minus(&v.kept)
		v.kept = slot.Set{}
		maps.DeleteFunc(h.keys, func(n uint16, _ []int) bool { return drop.Has(n) })
	case cluster.EmptyData:
		v.m.CancelTrims()
		clear(h.keys)
		s.excuse("a node was emptied")
	case cluster.Follow:
		v.m.CancelAll(v.now(), "switching to replica")
	case cluster.Unfollow:
		v.m.Promoted(v.now())
		s.excuse("a replica was promoted, and may lack the last writes")
	case cluster.PauseWrites:
		v.m.CancelAll(v.now(), "manual failover")
	}
}

// tickMigrations is the cron of migrations and of the clients.
func (h *host) tickMigrations() {
	if len(h.sim.written) == 0 || !h.running() {
		return
	}
	v := h.migrations()
	v.sendKeepAlives()
	v.m.Tick(v.now())
	v.run()
}

// reconcile matches the keys of a starting process with its slots, as node/server does.
func (h *host) reconcile() {
	if h.keys == nil {
		h.keys = map[uint16][]int{}
	}
	if len(h.keys) > 0 {
		var used slot.Set
		for n := range h.keys {
			used.Add(n)
		}
		h.do(cluster.Claim{Populated: used})
	}
}

// copyKeys gives a replica the keys of its master.
func (h *host) copyKeys(from *host) {
	if len(h.sim.written) > 0 && h.core != nil {
		h.keys = maps.Clone(from.keys)
		h.migrations().m.MasterTask(from.migrations().m.ActiveTask())
	}
}

// pipes returns all connections of a process, in a deterministic order.
func (v *migrator) pipes() (list []*pipe) {
	for _, p := range v.to {
		if p != nil {
			list = append(list, p)
		}
	}
	for _, c := range slices.Sorted(maps.Keys(v.from)) {
		list = append(list, v.from[c])
	}
	return list
}

// closeMigrations closes the connections of a process that ends.
func (h *host) closeMigrations() {
	if v := h.migrator; v != nil {
		for _, p := range v.pipes() {
			if p.dest.host == h {
				p.close(&p.dest, &p.source)
			} else {
				p.close(&p.source, &p.dest)
			}
		}
	}
}

// excuse records that writes may be lost in a way that Redis allows.
func (s *Sim) excuse(why string) {
	if len(s.written) > 0 && s.excused == "" {
		s.tracef("%d writes may be lost: %s\n", s.now, why)
		s.excused = why
	}
}

// write makes clients write to the migrating slots, at their owner.
func (h *host) write() {
	s := h.sim
	for _, n := range s.written {
		if owned := h.core.Owned(); h.core.Replica() || !owned.Has(n) || h.core.State() != bus.StateOK || h.writesPaused() {
			continue
		}
		v := h.migrations()
		if !v.m.Holds(n) && s.claimedElsewhere(h, n) || v.gaveUp(n) {
			s.excuse("the source stopped waiting for the claim")
		}
		s.writes++
		h.keys[n] = append(h.keys[n], s.writes)
		s.acked[n] = append(s.acked[n], s.writes)
		v.m.Feed(int(n), fmt.Appendf(nil, "write %d %d\n", n, s.writes))
	}
}

// gaveUp reports whether this node has handed a slot off and then stopped waiting for the claim. Redis does so after
// cluster-slot-migration-write-pause-timeout, and when the task is canceled.
func (v *migrator) gaveUp(n uint16) bool {
	for _, t := range v.m.Tasks() {
		if t.Slots.Has(n) { // the last one
			return !t.Import && strings.Contains(t.Error, "(state: "+asm.StreamEOF.String())
		}
	}
	return false
}

// claimedElsewhere reports whether another node owns a slot at a higher epoch, and this one does not know that yet.
func (s *Sim) claimedElsewhere(h *host, n uint16) bool {
	mine := h.core.Epochs().Config
	for _, x := range s.hosts {
		switch {
		case x == h:
		case x.core != nil:
			if owned := x.core.Owned(); owned.Has(n) && x.core.Epochs().Config > mine {
				return true
			}
		default:
			if f, err := nodesconf.Parse(x.disk.cached); err == nil {
				for i := range f.Nodes {
					if f.Nodes[i].Myself() && f.Nodes[i].Slots != nil && f.Nodes[i].Slots.Has(n) && f.Nodes[i].ConfigEpoch > mine {
						return true
					}
				}
			}
		}
	}
	return false
}

// unsettled returns an error while a migration is running, or its keys are about to be trimmed.
func (s *Sim) unsettled() error {
	for _, h := range s.hosts {
		if len(s.written) == 0 || !h.running() || h.migrator == nil || h.core.Replica() {
			continue
		}
		if m := h.migrator.m; m.Active() > 0 && !s.awaitsOperator(m) || m.AnyTrim() {
			return fmt.Errorf("%s is still migrating slots", h.name())
		}
	}
	return nil
}

// awaitsOperator reports whether an import cannot begin, because a move that was broken off has left a slot of its source open. As in Redis, the
// import is retried until an operator closes that slot, and no event does.
func (s *Sim) awaitsOperator(m *asm.Manager) bool {
	if !m.Importing() || m.Accepts() {
		return false
	}
	task := m.Tasks()[0]
	return task.Retries > 0 && slices.ContainsFunc(s.hosts, func(h *host) bool {
		return h.running() && h.core.ID() == task.Source && h.core.Resharding()
	})
}

// checkKeys compares the keys of the migrated slots with the acknowledged writes, once all nodes agree on the owners.
func (s *Sim) checkKeys() {
	for _, n := range s.written {
		for _, h := range s.hosts {
			if !h.running() || h.core.Replica() {
				continue
			}
			owned := h.core.Owned()
			switch keys := h.keys[n]; {
			case !owned.Has(n): // Redis leaves keys behind if a claim arrives early
			case s.excused != "":
				s.acked[n] = slices.Clone(keys)
			case !slices.Equal(keys, s.acked[n]):
				s.violate(KeepsKeys, h, "has %d writes in slot %d, and %d were acknowledged", len(keys), n, len(s.acked[n]))
			}
		}
	}
	s.excused = ""
}
