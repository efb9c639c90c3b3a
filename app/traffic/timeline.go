package traffic

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// timeline follows what the nodes say about themselves and each other.
type timeline struct {
	senders   map[bus.ID]*sender
	owners    [slot.Count]bus.ID // the latest node to claim each slot
	opinions  map[[2]bus.ID]bus.NodeFlags
	announced map[string]bool // a packet that a node sends to all others is reported only once
	epoch     uint64          // the highest current epoch
}

// Timeline writes one line for each change that the packets announce: epochs, slot owners, roles, cluster state, failures and votes.
// The filter selects changes by the packet that shows them.
func (p *Printer) Timeline(w io.Writer, t *Traffic) error {
	if err := t.Readable(); err != nil {
		return err
	}
	sides := map[string]*timeline{} // a finding's capture holds two clusters
	ids, shown := p.selected(t), 0
	for e := range t.Events() {
		if !e.Has("sender") {
			continue
		}
		side := ""
		if e.Side == "oracle" || e.Side == "target" {
			side = e.Side
		}
		if sides[side] == nil {
			sides[side] = &timeline{senders: map[bus.ID]*sender{}, opinions: map[[2]bus.ID]bus.NodeFlags{}, announced: map[string]bool{}}
		}
		for _, change := range sides[side].changes(e) {
			if (len(p.Nodes) == 0 || ids[e.Sender] || mentions(change, ids)) && p.hasType(e) {
				fmt.Fprintln(w, strings.TrimSpace(strings.TrimSpace(e.Clock()+" "+side)+"  "+t.byID[e.Sender].String()+"  "+change))
				shown++
			}
		}
	}
	switch {
	case len(sides) == 0:
		return errors.New("no timeline: the input has no cluster-bus packet that shows its sender; capture the bus ports with tcpdump -s 0")
	case shown == 0:
		return fmt.Errorf("nothing matches the filter; %s", t.NodeList())
	}
	return nil
}

func mentions(change string, ids map[bus.ID]bool) bool {
	for id, selected := range ids {
		if selected && strings.Contains(change, shortID(id)) {
			return true
		}
	}
	return false
}

func (t *timeline) changes(e *Event) []string {
	p := e.Packet
	if !e.IsCut() && guard.Check(e.Dialect(), e.Bytes).Action != bus.Accept {
		return nil
	}
	var out []string
	s := t.senders[p.Sender]
	if s == nil {
		s = &sender{}
		t.senders[p.Sender] = s
	}
	if before := s.last; s.advance(e) {
		out = t.header(e, before)
	}
	for _, g := range e.Gossip() {
		out = append(out, t.opinion(p.Sender, g.ID, g.Flags&(bus.FlagPFail|bus.FlagFail))...)
	}
	once := func(format string, args ...any) {
		text := fmt.Sprintf(format, args...)
		if key := p.Sender.String() + text; !t.announced[key] {
			t.announced[key], out = true, append(out, text)
		}
	}
	switch p.Type {
	case bus.TypeMeet:
		once("meets %s", receiver(e))
	case bus.TypeAuthRequest:
		once("asks for votes in epoch %d", p.CurrentEpoch)
	case bus.TypeAuthAck:
		once("votes for %s in epoch %d", receiver(e), p.CurrentEpoch)
	case bus.TypeMFStart:
		out = append(out, "starts a manual failover")
	}
	switch body := p.Body.(type) {
	case *bus.Fail:
		out = append(out, t.opinion(p.Sender, body.About, bus.FlagFail)...)
	case *bus.Update:
		once("sends UPDATE to %s: %s owns %s with configEpoch %d", receiver(e), shortID(body.Node), body.Slots, body.ConfigEpoch)
	}
	return out
}

func receiver(e *Event) string {
	switch {
	case !e.Receiver.IsZero():
		return shortID(e.Receiver)
	case e.To.IsValid():
		return e.To.String()
	}
	return "a node"
}

func (t *timeline) opinion(of, about bus.ID, flags bus.NodeFlags) []string {
	key := [2]bus.ID{of, about}
	if t.opinions[key] == flags {
		return nil
	}
	t.opinions[key] = flags
	switch {
	case flags.Has(bus.FlagFail):
		return []string{"marks " + shortID(about) + " as FAIL"}
	case flags.Has(bus.FlagPFail):
		return []string{"suspects " + shortID(about) + " (PFAIL)"}
	}
	return []string{"sees " + shortID(about) + " again"}
}

func role(p *bus.Packet) string {
	if p.ReplicaOf.IsZero() {
		return "a master"
	}
	return "a replica of " + shortID(p.ReplicaOf)
}

// header compares a packet with its sender's previous one, which is nil for the first.
func (t *timeline) header(e, before *Event) (out []string) {
	p := e.Packet
	both := func(field string) bool { return before != nil && before.Has(field) && e.Has(field) }
	var had, has slot.Set // a replica announces the slots of its master
	if e.Has("replicaof") && p.ReplicaOf.IsZero() {
		has = p.Slots
	}
	if before == nil {
		text := fmt.Sprintf("has configEpoch %d, currentEpoch %d", p.ConfigEpoch, p.CurrentEpoch)
		if e.Has("replicaof") {
			text = "is " + role(p) + " and " + text
		}
		if !has.Empty() {
			text += ", slots " + has.String()
		}
		t.claim(p.Sender, has)
		t.epoch = max(t.epoch, p.CurrentEpoch)
		return []string{text}
	}
	old := before.Packet
	if p.CurrentEpoch > t.epoch {
		out, t.epoch = append(out, fmt.Sprintf("currentEpoch %d -> %d", t.epoch, p.CurrentEpoch)), p.CurrentEpoch
	}
	if both("replicaof") && p.ReplicaOf != old.ReplicaOf {
		out = append(out, "becomes "+role(p))
	}
	if p.ConfigEpoch != old.ConfigEpoch && p.ReplicaOf.IsZero() {
		out = append(out, fmt.Sprintf("configEpoch %d -> %d", old.ConfigEpoch, p.ConfigEpoch))
	}
	if both("replicaof") {
		if old.ReplicaOf.IsZero() {
			had = old.Slots
		}
		out = append(out, t.claim(p.Sender, has.Minus(&had))...)
		if lost := had.Minus(&has); !lost.Empty() {
			out = append(out, "no longer claims slots "+lost.String())
		}
	}
	if both("state") && p.State != old.State {
		out = append(out, fmt.Sprintf("cluster state %s -> %s", old.State, p.State))
	}
	return out
}

// claim records that a node now owns slots. It returns one line for each previous owner, such as "claims slots 0-99 from 1a2b3c4d".
func (t *timeline) claim(id bus.ID, slots slot.Set) (out []string) {
	from := map[bus.ID]*slot.Set{}
	var order []bus.ID
	for s := range slots.All() {
		previous := t.owners[s]
		if from[previous] == nil {
			from[previous], order = &slot.Set{}, append(order, previous)
		}
		from[previous].Add(s)
		t.owners[s] = id
	}
	for _, previous := range order {
		text := "claims slots " + from[previous].String()
		if !previous.IsZero() && previous != id {
			text += " from " + shortID(previous)
		}
		out = append(out, text)
	}
	return out
}
