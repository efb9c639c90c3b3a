package busgen

import (
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/wire/bus"
)

func TestTourHasEveryRoleAndSender(t *testing.T) {
	want := map[role]standing{
		emptyMaster: {}, master: {hasSlots: true}, masterOfQ: {hasSlots: true}, replicaOfP: {isReplica: true, master: ActorIDs[ActorP]},
	}
	for r, wanted := range want {
		g := newGenerator(fromSeed(0), Options{})
		g.e.Met = []int{ActorP, ActorQ}
		g.guarded(func(p *guard.Progress) { g.travel(Leg{role: r}, p) })
		if q, _ := g.sched.n.See(ActorIDs[ActorQ]); g.ownRole() != wanted || (q.Master == NodeID) != (r == masterOfQ) {
			t.Errorf("role %d: the node is %+v, and q follows %s", r, g.ownRole(), q.Master)
		}
	}
	packets := map[[2]int]int{}
	for _, leg := range Tour() {
		packets[[2]int{int(leg.role), leg.sender}] += leg.Packets()
	}
	for pair, n := range packets {
		if known := len(knownPackets()); n != known || len(packets) != 3*len(want) {
			t.Errorf("role and sender %v, one of %d pairs, has %d of %d packets", pair, len(packets), n, known)
		}
	}
}

func TestLegGoesOnAfterThePacketThatHasEndedAnEpisode(t *testing.T) {
	ping := newSeed("ping", headerOnly(ActorP, bus.TypePing), headerOnly(ActorQ, bus.TypePing))
	e, rest := Options{}.Travel(Leg{master, ActorU, []*seed{ping, ping, ping}})
	var types []bus.Type
	var left []int
	for i, op := range e.Ops {
		if op.Do == DoSend && op.Link.Actor == ActorU {
			types, left = append(types, bus.View(op.Frame).Type()), append(left, rest(i).Packets())
		}
	}
	if !slices.Equal(types, slices.Repeat([]bus.Type{bus.TypePing, bus.TypeMeet}, 3)) || !slices.Equal(left, []int{2, 2, 1, 1, 0, 0}) {
		t.Errorf("the stranger sends %v, which leave %v packets", types, left)
	}
	if n := rest(0).Packets(); n != 2 {
		t.Errorf("a failure in the set-up leaves %d packets", n)
	}
}
