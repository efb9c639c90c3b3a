// Package lever measures the bundled node's route cache: whether the cache changes any routing decision, and whether it makes the node faster. The
// project's contract calls such an optimization a lever, and this one LEV-007-01. The package writes the reports that the contract asks for.
//
// Whether the cache is on by default is decided in node/server.
package lever

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"math/rand/v2"

	fuzz "github.com/google/gofuzz"

	"github.com/slotdiff/slotdiff/app/lever/inprocess"
	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// Decisions is the result of [Compare].
type Decisions struct {
	Seed       uint64 `json:"seed"`
	Histories  int    `json:"histories"`
	Events     int    `json:"events"`
	Compared   int    `json:"compared"`
	Remembered int    `json:"remembered"` // cache hits among Compared
	Served     int    `json:"served"`     // decisions to run the command locally
	// Digest is the SHA-256 of all decisions in order. It is the same for the same code, seed and count.
	Digest string `json:"digest"`
}

// A history has eventsOfHistory events, and decisionsOfEvent routing decisions are compared after each.
const (
	eventsOfHistory  = 60
	decisionsOfEvent = 400
)

// Compare applies the same random events to two nodes, one of them with the route cache. After each event it compares their routing decisions, until at
// least count decisions have been compared. The error names the first difference.
func Compare(ctx context.Context, seed uint64, count int) (*Decisions, error) {
	d := &Decisions{Seed: seed}
	sum := sha256.New()
	for ; d.Compared < count; d.Histories++ {
		h, err := newHistory(seed, uint64(d.Histories))
		if err != nil {
			return d, err
		}
		for range eventsOfHistory {
			if err := ctx.Err(); err != nil {
				return d, err
			}
			event := h.event()
			d.Events++
			for range decisionsOfEvent {
				if err := h.decide(d); err != nil {
					return d, fmt.Errorf("history %d of seed %d, after %s: %w", d.Histories, seed, event, err)
				}
			}
			sum.Write(h.pending)
			h.pending = h.pending[:0]
		}
	}
	d.Digest = hex.EncodeToString(sum.Sum(nil))
	return d, nil
}

// history is two nodes that receive the same events.
type history struct {
	*rand.Rand
	with, without *inprocess.Node
	link          uint64
	pending       []byte // decisions since they were last added to the digest
	keys          [inprocess.Groups][]byte
}

// source adapts a history's random source to gofuzz.
type source struct{ *rand.PCG }

func (c source) Int63() int64 { return int64(c.Uint64() >> 1) }
func (c source) Seed(int64)   { panic("lever: a history has one seed") }

func newHistory(seed, number uint64) (*history, error) {
	src := rand.NewPCG(seed, number)
	var p inprocess.Plan
	fuzz.New().RandSource(source{src}).Fuzz(&p)
	p.FullCoverage = p.FullCoverage && number%8 == 0 // otherwise most clusters would be down, for an unassigned slot
	h := &history{Rand: rand.New(src)}
	for _, n := range []**inprocess.Node{&h.with, &h.without} {
		var err error
		if *n, err = inprocess.New(inprocess.Options{Conf: p.Conf(), Directives: p.Directives(), Rand: rand.NewPCG(seed, ^number)}); err != nil {
			return nil, fmt.Errorf("lever: %w", err)
		}
	}
	h.with.Core.SetRemember(true)
	for i := range h.keys {
		h.keys[i] = []byte(inprocess.Key(i, 0))
	}
	return h, nil
}

// event applies a random event to both nodes, and describes it.
func (h *history) event() string {
	switch h.IntN(8) {
	case 0, 1, 2:
		r := h.request()
		h.both(func(n *inprocess.Node) { n.Request(r) })
		return fmt.Sprintf("%T %+v", r, r)
	case 3, 4, 5:
		p, settle := h.packet(), h.IntN(4) > 0 // otherwise commands run before the core's effects are applied
		h.link++
		link := cluster.Inbound(h.link)
		h.both(func(n *inprocess.Node) {
			n.Step(cluster.LinkUp{Link: link})
			n.Step(cluster.Recv{Link: link, Frame: p.Append(nil)})
			if settle {
				n.Settle()
			}
		})
		text, _ := p.MarshalText() // the packet was built here, so it is valid
		return string(text)
	default:
		ms := int64(100 + h.IntN(3000))
		h.both(func(n *inprocess.Node) { n.Advance(ms) })
		return fmt.Sprintf("%d ms", ms)
	}
}

func (h *history) both(do func(*inprocess.Node)) {
	do(h.with)
	do(h.without)
}

// request returns a random admin command about slots, epochs or roles.
func (h *history) request() cluster.Request {
	s := int(inprocess.Palette()[h.IntN(inprocess.Groups)].Slot)
	id := inprocess.NodeID(h.IntN(1 + inprocess.Others))
	keys := h.IntN(4) / 3
	switch h.IntN(14) {
	case 0, 1:
		return cluster.SetSlot{Slot: s, Action: cluster.SetSlotMigrating, Node: id}
	case 2, 3:
		return cluster.SetSlot{Slot: s, Action: cluster.SetSlotImporting, Node: id}
	case 4:
		return cluster.SetSlot{Slot: s, Action: cluster.SetSlotStable}
	case 5:
		return cluster.SetSlot{Slot: s, Action: cluster.SetSlotNode, Node: id, Keys: keys}
	case 6:
		return cluster.AddSlots{Slots: []int{s}}
	case 7:
		return cluster.DelSlots{Slots: []int{s}}
	case 8:
		return cluster.BumpEpoch{}
	case 9:
		return cluster.Replicate{Node: id, Keys: keys}
	case 10:
		return cluster.Failover{Option: cluster.FailoverTakeover}
	case 11:
		return cluster.Forget{Node: id}
	case 12:
		set := cluster.DefaultSettings(7000)
		set.NodeTimeout, set.AllowReadsWhenDown, set.RequireFullCoverage = 60_000, h.IntN(2) == 0, h.IntN(8) == 0
		return cluster.Configure{Settings: set}
	default:
		if h.IntN(8) > 0 {
			return cluster.SaveConfig{}
		}
		return cluster.Reset{}
	}
}

// packet returns a random packet of a peer: a claim of slots, a FAIL, or a change of its master.
func (h *history) packet() *bus.Packet {
	from := 1 + h.IntN(inprocess.Others)
	epoch := h.Uint64N(30)
	p := &bus.Packet{
		Sender: bus.IDFrom(inprocess.NodeID(from)), CurrentEpoch: epoch, ConfigEpoch: epoch,
		Port: uint16(7000 + from), CPort: uint16(17000 + from), Flags: bus.FlagMaster,
	}
	lo := h.IntN(slot.Count)
	p.Slots.AddRange(uint16(lo), uint16(min(slot.Count-1, lo+h.IntN(slot.Count/2))))
	switch h.IntN(24) {
	case 0:
		p.Type, p.Body = bus.TypeFail, &bus.Fail{About: bus.IDFrom(inprocess.NodeID(1 + h.IntN(inprocess.Others)))}
	case 1, 2, 3, 4:
		p.Type, p.Body = bus.TypeUpdate, &bus.Update{ConfigEpoch: epoch, Node: bus.IDFrom(inprocess.NodeID(1 + h.IntN(inprocess.Others))), Slots: p.Slots}
	case 5, 6:
		p.Flags, p.ReplicaOf = bus.FlagReplica, bus.IDFrom(inprocess.NodeID(h.IntN(1+inprocess.Others)))
		fallthrough
	default:
		p.Type, p.Body = bus.TypePing, &bus.Ping{}
	}
	return p.Seal()
}

// decide compares one decision.
func (h *history) decide(d *Decisions) error {
	bits := h.Uint64()
	present := bits>>40&1 == 0
	q := cluster.Query{
		Keys:    [][]byte{h.keys[bits%inprocess.Groups]},
		Present: func([]byte) bool { return present },
		Write:   bits>>32&1 == 0, ReadOnly: bits>>33&1 == 0, Asking: bits>>34&1 == 0, Nested: bits>>35&1 == 0,
		Migrate: bits>>36&15 == 0,
	}
	if bits>>44&7 == 0 {
		q.Keys = append(q.Keys, h.keys[bits>>48%inprocess.Groups])
	}
	if h.with.Core.Remembered(q) {
		d.Remembered++
	}
	got, want := h.with.Core.Route(q), h.without.Core.Route(q)
	if got != want {
		return fmt.Errorf("the route cache changes the answer to %+v: %q with it, %q without it", q, got.Error(), want.Error())
	}
	d.Compared++
	if want.Kind == cluster.RouteServe {
		d.Served++
	}
	h.pending = binary.BigEndian.AppendUint16(append(h.pending, byte(want.Kind)), uint16(want.Port))
	return nil
}
