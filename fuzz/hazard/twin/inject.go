package twin

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/packetmatrix"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// inject performs an "inject" step on the simulated node. It sends the PING that introduces the step's made-up peers, and then the step's packet from
// the packet matrix, each on a new link.
func (s *simulation) inject(from *actor, st *scenario.Step) {
	name, packet, err := packetmatrix.Of(st.Words[1:])
	to := s.actors[name]
	if err != nil || from == nil || !to.isRunningNode() {
		return
	}
	n := to.node
	n.injections++
	scene := packetmatrix.Scene{Peer: from.id, PeerPort: from.port, PeerBusPort: from.port + bus.PortIncrement, Number: n.injections}
	_, knowsPeer := n.core.See(bus.IDFrom(from.id))
	n.marks = nil
	for _, b := range [][]byte{scene.Introduction(), slices.Concat(packet.Writes(scene)...)} {
		l := n.accept(s)
		l.owner = &actor{} // unlike the puppet, this owner answers nothing
		s.receive(l, b)
		s.disconnect(l)
	}
	isComplete := s.fault == nil && (!s.done || n.marks != nil)
	if knowsPeer && isComplete {
		s.holdToRecording(st, n.marks, packet.Frame(scene))
	}
}

// holdToRecording reports a bug if the core marks a packet of the packet matrix as unsafe although the recording of Redis calls it safe, or the
// reverse. The fuzzers hold back whatever the core marks, so a core that marks too much would keep its own bugs from being tested.
func (s *simulation) holdToRecording(st *scenario.Step, marks []string, frame []byte) {
	harm, listed := packetmatrix.Recorded(st)
	if !listed || (harm == nil) == (marks == nil) {
		return
	}
	key, how := "a packet that is unsafe for Redis passes as safe", "Redis: "+strings.Join(harm, ", ")
	if marks != nil {
		key, how = "the rule "+marks[0]+" holds back a packet that is safe for Redis", "Redis survives it"
	}
	guard.Misjudged(key, st.Text()+"\n"+how, frame, scenario.Format(packetmatrix.Single(s.source, st)))
}
