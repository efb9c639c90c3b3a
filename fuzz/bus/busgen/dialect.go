package busgen

import (
	"bytes"
	"encoding/binary"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// An episode is in the target's dialect of the bus. If the oracle speaks another, the compared episodes keep to what the two share, and only
// the solo episodes have the rest. The model's core speaks Redis's dialect, so the model translates for it.

// otherDialect holds back bytes that mean different things to the oracle and the target.
const otherDialect = "other-dialect"

// valkeyExts are the extensions that Redis does not know, or interprets differently.
var valkeyExts = func() (own bus.Omit) {
	for t := range bus.ExtType(bus.ValkeyExtCount) {
		if bus.Valkey.ExtName(t) != bus.Redis.ExtName(t) {
			own.Exts = append(own.Exts, t)
		}
	}
	return own
}()

func isValkeyExt(e bus.Extension) bool { return slices.Contains(valkeyExts.Exts, e.Type) }

// sameInBoth reports whether every dialect frames the bytes of a link alike, and interprets each packet alike.
func sameInBoth(b []byte) bool {
	for {
		frame, rest, err := bus.CutFrame(b)
		other, _, otherErr := bus.Valkey.CutFrame(b)
		if len(frame) != len(other) || (err == nil) != (otherErr == nil) {
			return false
		}
		if frame == nil {
			return true
		}
		if bus.Check(frame).Action != bus.Valkey.Check(frame).Action || len(valkeyExts.Apply(bytes.Clone(frame))) != len(frame) {
			return false
		}
		b = rest
	}
}

// forCore translates a frame, so that it affects the core as the original affects a node of the model's dialect. Where the core reads beyond a
// frame and Valkey does not, the frame stays as it is: older versions of Valkey read beyond it too.
func (t *model) forCore(frame []byte) []byte {
	if t.dialect == bus.Redis {
		return frame
	}
	v := bus.Valkey.Check(frame)
	switch {
	case v.Action == bus.CloseLink:
		return binary.BigEndian.AppendUint32([]byte(bus.Signature), 0)
	case bus.View(frame).Light(), v.Rule == bus.RuleTypeOnly:
		counted := headerOnly(ActorU, bus.View(frame).BaseType()) // a packet with version 0 is counted and dropped
		bus.View(counted).SetVer(0)
		return counted
	case v.Action == bus.Accept:
		return valkeyExts.Apply(bytes.Clone(frame))
	}
	return frame
}

// lightFromStranger reports whether the node closes a link for a light packet, because it does not know which node the link belongs to.
func (t *model) lightFromStranger(l *modelLink, frame []byte) bool {
	return t.dialect == bus.Valkey && l.bound.IsZero() && l.name.Which != In && bus.View(frame).Light() &&
		bus.Valkey.Check(frame).Action == bus.Accept
}

// drop closes a link as the node does.
func (t *model) drop(l *modelLink, eff *effect) {
	l.open = false
	eff.closed.Add(l.name)
	t.stepInto(cluster.LinkDown{Link: l.id, Reason: "closed by the node"}, eff)
}

// takesLight reports whether a light packet may go on a link. The model cannot always tell which node Valkey attributes a link to, so compared
// episodes use only the links that plainly belong to an actor whom the node has met.
func (g *generator) takesLight(l Link) bool {
	return g.Solo || slices.Contains(g.e.Met, l.Actor) && (l.Which == In || g.sched.links[l.Index()].bound == ActorIDs[l.Actor])
}

// One in lightEvery packets of a burst has a light header, on average.
const lightEvery = 8

// light returns a packet with a light header: mostly of a type that may have one, and sometimes cut short or with wrong inner lengths.
func (g *generator) light(l Link) Op {
	p := plan{seed: -1, typ: g.packetType(), field: noFields, disruption: -1}
	if !g.oneIn(4) {
		p.typ = pick(g.rng, []bus.Type{bus.TypePublish, bus.TypePublish, bus.TypePublishShard, bus.TypeModule})
	}
	op := g.packet(l, p)
	if g.Solo && g.oneIn(4) {
		op = g.overrun(l)
	}
	if len(op.Frame) < bus.HeaderLen {
		return op
	}
	v := bus.View(bus.Lighten(op.Frame))
	switch g.Intn(16) {
	case 0:
		v = v[:bus.LightHeaderLen+g.Intn(len(v)-bus.LightHeaderLen+1)]
		v.SetTotLen(len(v))
	case 1:
		v = append(v, make([]byte, 1+g.Intn(16))...)
		v.SetTotLen(len(v))
	case 2:
		v.SetVer(pick(g.rng, []uint16{0, 2}))
	case 3:
		v.SetCount(int(g.small16()))
	case 4:
		v.SetTotLen(g.Intn(bus.LightHeaderLen))
	}
	op.Frame, op.plan.light = v, true
	return op
}

// valkeyExtension returns one of the extensions that Valkey adds. Unless it must be safe, its value may be one that no node would send.
func (c *rng) valkeyExtension() bus.Extension {
	t := pick(c, valkeyExts.Exts)
	switch {
	case t == bus.ExtClientPort || t == bus.ExtClientTLSPort:
		return bus.PortExt(t, pick(c, []uint16{0, deadPort, 65535}))
	case t == bus.ExtZone || !c.safe && c.oneIn(2):
		return bus.TextExt(t, c.name())
	case !c.safe && c.oneIn(4):
		return bus.TextExt(t, strings.Repeat("1", pick(c, []int{bus.IPLen - 1, bus.IPLen, 1000})))
	case t == bus.ExtClientIPv4:
		return bus.TextExt(t, pick(c, []string{"", "127.0.0.1", "127.0.0.2"}))
	}
	return bus.TextExt(t, pick(c, []string{"", "::1"}))
}
