package cluster

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/wire/bus"
)

// oddWorld is a core that knows three puppets in random roles and states, and packets of theirs with something odd in many of them.
type oddWorld struct {
	*stage
	r     *rand.Rand
	links []LinkID
}

func newOddWorld(t *testing.T, seed uint64) *oddWorld {
	w := &oddWorld{stage: newStage(t), r: rand.New(rand.NewPCG(seed, 1))}
	for _, c := range "pqr" {
		p := w.know(byte(c))
		w.links = append(w.links, w.reach(p), w.accept())
		switch w.r.IntN(5) {
		case 0, 4:
			w.n.setFlags(p, bus.FlagFail, 0)
		case 1:
			w.n.setFlags(p, 0, flagMaster) // as gossip can make a node known
		case 2:
			w.n.updateShard(p, w.n.myself.shardID)
		}
	}
	if w.r.IntN(3) == 0 {
		w.do(Replicate{Node: puppetID('q').String()})
	}
	w.links = append(w.links, w.accept())
	w.marks = nil
	return w
}

func pickOf[T any](r *rand.Rand, list ...T) T { return list[r.IntN(len(list))] }

func (w *oddWorld) id() bus.ID {
	return pickOf(w.r, puppetID('p'), puppetID('q'), puppetID('r'), puppetID('s'), w.n.ID(), puppetID('!'))
}

// link returns an arbitrary link, or the outbound one to the packet's sender.
func (w *oddWorld) link(p *bus.Packet) LinkID {
	if i := strings.IndexByte("pqr", p.Sender[0]); i >= 0 && w.r.IntN(2) == 0 {
		return w.links[2*i]
	}
	return pickOf(w.r, w.links...)
}

func (w *oddWorld) packet() *bus.Packet {
	r := w.r
	odd := func() bool { return r.IntN(4) == 0 }
	return packet(pickOf[byte](r, 'p', 'q', 'r', 's'), func(p *bus.Packet, body *bus.Ping) {
		p.Type = pickOf(r, bus.TypePing, bus.TypePong, bus.TypeMeet, bus.TypePing)
		p.ConfigEpoch = uint64(r.IntN(3))
		if odd() {
			p.Sender = w.id()
		}
		if odd() {
			p.ReplicaOf, p.Flags = w.id(), flagReplica|bus.FlagMyself
		}
		if odd() {
			p.IP = bus.IPFrom(pickOf(r, "10.0.0.9", "::1%x y", "a,b", "::1%x\x01", string(bytes.Repeat([]byte("1"), bus.IPLen))))
		}
		for range r.IntN(3) {
			body.Gossip = append(body.Gossip, bus.Gossip{
				ID: pickOf(r, w.id(), p.Sender), IP: bus.IPFrom(pickOf(r, "10.0.0.50", "10.0.0.8", "x y", string(bytes.Repeat([]byte("1"), bus.IPLen)))), Port: 7050, CPort: 17050,
				Flags: pickOf(r, flagMaster, flagMaster|bus.FlagMyself, bus.FlagNoAddr, bus.FlagFail|flagMaster, 0),
			})
		}
		for range r.IntN(3) {
			body.Exts = append(body.Exts, pickOf(r,
				bus.HostnameExt(pickOf(r, "host", "ho st", "ho:st", "a,b")), bus.NodenameExt(pickOf(r, "node", "no:de", "no\nde")),
				bus.ForgottenExt(w.id(), 60), bus.ShardIDExt(w.id()), bus.Extension{Type: bus.ExtShardID, Payload: []byte("short\x00\x00\x00")},
			))
		}
	})
}

// Foresee finds exactly the rules that processing the packet finds.
func TestForeseen(t *testing.T) {
	met := map[Unsafe]int{}
	for seed := range uint64(600) {
		w := newOddWorld(t, seed)
		for range 6 {
			p := w.packet()
			l, frame, before := w.link(p), p.Append(nil), w.nodes()
			foreseen := w.n.Foresee(l, frame)
			w.marks = nil
			w.step(Recv{Link: l, Frame: frame})
			if got, whole := foreseeable(w.marks); whole && got != foreseen {
				text, _ := p.MarshalText()
				t.Fatalf("seed %d, link %d: meets %v, foreseen were %v\n%s\nknown were\n%s", seed, l, slices.Collect(got.All()), slices.Collect(foreseen.All()), text, before)
			}
			for u := range foreseen.All() {
				met[u]++
			}
		}
	}
	for _, u := range []Unsafe{
		UnsafeForgetsItself, UnsafeOwnID, UnsafeShardID, UnsafeName, UnsafeAddress, UnsafeMyselfGossiped, UnsafeReplicaOfItself, UnsafeReplicaCircle,
		UnsafeRolelessReplica, UnsafeLinkFreed, UnsafeFrame,
	} {
		if met[u] < 5 {
			t.Errorf("%s was met %d times", u, met[u])
		}
	}
}

// state returns what the core would save, except for failure flags, which a reply clears.
func (w *oddWorld) state() string {
	return strings.ReplaceAll(foldTimes(string(w.n.AppendConfig(nil))), ",fail", "")
}

// A refused packet has no effect, except that a PING is answered and its sender is not suspected.
func TestRefuse(t *testing.T) {
	refused := 0
	for seed := range uint64(200) {
		w := newOddWorld(t, seed)
		var asked []Suspect
		w.n.judge = func(s *Suspect) Response {
			asked = append(asked, *s)
			return Refuse
		}
		for range 6 {
			p := w.packet()
			l, frame := w.link(p), p.Append(nil)
			foreseen := w.n.Foresee(l, frame)
			if foreseen == 0 || foreseen.Has(UnsafeFrame) || w.n.links[l] == nil {
				continue
			}
			refused++
			before, epochs, sender := w.state(), w.n.Epochs(), w.n.senderOf(w.n.links[l], p)
			w.marks, w.wrote, asked = nil, nil, nil
			w.net.now += 10
			w.step(Recv{Link: l, Frame: frame})
			if after := w.state(); after != before || w.n.Epochs() != epochs {
				t.Fatalf("seed %d: %v\n%s\nbecame\n%s", seed, slices.Collect(foreseen.All()), before, after)
			}
			if len(asked) != 1 || asked[0].Unsafe != foreseen || asked[0].Sender != p.Sender || asked[0].Link != l {
				t.Fatalf("seed %d: asked about %+v", seed, asked)
			}
			for _, m := range w.marks {
				if m.Response != Refuse || !foreseen.Has(m.Unsafe) {
					t.Fatalf("seed %d: %+v", seed, m)
				}
			}
			if answered := len(w.wrote) == 1 && w.wrote[0].Type == bus.TypePong; answered != (p.Type != bus.TypePong) {
				t.Fatalf("seed %d: %s is answered with %v", seed, p.Type, w.wrote)
			}
			if sender != nil && sender.dataReceived != w.net.now {
				t.Fatalf("seed %d: the sender counts as silent", seed)
			}
		}
	}
	if refused < 200 {
		t.Errorf("%d packets were refused", refused)
	}
}
