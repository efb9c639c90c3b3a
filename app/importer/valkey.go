package importer

import (
	"slices"

	"github.com/slotdiff/slotdiff/app/importer/session"
	"github.com/slotdiff/slotdiff/app/traffic"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// lightHeader is the word with which a puppet sends a light packet.
const lightHeader = "header=light"

// needsValkey reports whether a case has a step that only Valkey understands.
func needsValkey(c *scenario.Case) bool {
	return slices.ContainsFunc(c.StepList(), func(s *scenario.Step) bool {
		return len(s.Words) > 1 && feature.IsMigrateSlots(s.Words[0].String(), s.Words[1].String()) ||
			len(s.Words) > 2 && s.Words[0].String() == "send" && s.Words[2].String() == lightHeader
	})
}

// export is one migration that CLUSTER MIGRATESLOTS starts.
type export struct {
	slots slot.Set
	to    string // the id of the destination
}

// exportsOf returns the migrations of a CLUSTER MIGRATESLOTS, up to the first that is malformed.
func exportsOf(a *session.Action) (list []export) {
	for start, end := 2, 3; end+1 < len(a.Args) && a.Arg(start) == "SLOTSRANGE"; end++ {
		if a.Arg(end) != "NODE" {
			continue
		}
		ranges := session.Action{Args: slices.Concat([]string{"CLUSTER", "ADDSLOTSRANGE"}, a.Args[start+1:end])}
		slots := ranges.SlotArguments()
		if slots.Empty() {
			break
		}
		list = append(list, export{slots, a.Args[end+1]})
		start, end = end+2, end+2
	}
	return list
}

// trackExports gives the slots of a CLUSTER MIGRATESLOTS to their destinations.
func (b *builder) trackExports(a *session.Action, h *host) {
	for _, e := range exportsOf(a) {
		if to := b.withID(e.to); to != nil && to != h && to.master == nil {
			b.assign(e.slots, to)
			b.unsettled[to] = true
			b.done |= session.HintMove
		}
	}
}

// replayLight writes the steps of a packet with Valkey's light header. That header names no sender, so a puppet that has no link to the node yet first
// sends a PING.
func (r *replayer) replayLight(e *traffic.Event) {
	if e.Sender.IsZero() {
		r.Note(eventPlace(e), "a light packet was left out, because no other packet of its link names the sender")
		return
	}
	p, from := e.Packet, r.peer(e.Sender)
	if !r.dialed[from] {
		r.step(from.name, "dial", r.node.name)
		r.step(from.name, "send", bus.TypePing.String())
		r.dialed[from] = true
	}
	words := slices.Concat([]string{"send", p.Type.String(), lightHeader}, packetOverrides(p), r.bodyFields(p))
	r.fieldStep(from.name, words...).Comment = eventPlace(e)
	r.packets++
	r.step(from.name, "fence", r.node.name, "within=5s")
	r.deliverPacket(p)
}
