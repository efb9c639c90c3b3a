package contracttest

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/nodesconf"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// mesh is a few cores on one virtual clock. A packet reaches a node that is up in the same millisecond.
type mesh struct {
	x     *trial
	now   cluster.Time
	nodes []*member
	queue []func()
}

type member struct {
	core    *cluster.Node
	down    bool
	links   map[cluster.LinkID]end
	accepts uint64
	saved   uint64 // its config epoch in nodes.conf
}

type end struct {
	to   *member
	link cluster.LinkID
}

const meshTimeout = 1000

// newMesh starts masters that know each other, with these config epochs and equal shares of the slots.
func (x *trial) newMesh(epochs []uint64) *mesh {
	m := &mesh{x: x, now: 1_700_000_000_000}
	for i := range epochs {
		var b strings.Builder
		for j, epoch := range epochs {
			flags := "master"
			if i == j {
				flags = "myself,master"
			}
			fmt.Fprintf(&b, "%s %s:7000@17000,,tls-port=0,shard-id=%s %s - 0 0 %d connected %d-%d\n", meshID(j), meshIP(j), meshID(j), flags, epoch,
				j*16384/len(epochs), (j+1)*16384/len(epochs)-1)
		}
		fmt.Fprintf(&b, "vars currentEpoch %d lastVoteEpoch 0\n", epochs[i])
		saved, err := nodesconf.Parse([]byte(b.String()))
		x.no(err)
		set := cluster.DefaultSettings(7000)
		set.NodeTimeout = meshTimeout
		core, err := cluster.New(cluster.Config{Now: m.now, Rand: rand.NewPCG(x.Uint64(), 1), Saved: saved, Settings: set, Judge: x.mode.policy(nil)})
		x.no(err)
		m.nodes = append(m.nodes, &member{core: core, links: map[cluster.LinkID]end{}, saved: epochs[i]})
	}
	return m
}

// meshID increases with i.
func meshID(i int) string     { return strings.Repeat(string("0123456789abcdef"[i]), 40) }
func meshIP(i int) netip.Addr { return netip.AddrFrom4([4]byte{127, 0, 0, byte(1 + i)}) }

func (m *mesh) step(n *member, ev cluster.Event) {
	if n.down {
		return
	}
	m.x.no(n.core.Step(m.now, ev))
	rd := n.core.Ready()
	if rd.Persist != nil {
		f, err := nodesconf.Parse(rd.Persist)
		m.x.no(err)
		for i := range f.Nodes {
			if f.Nodes[i].Myself() {
				n.saved = f.Nodes[i].ConfigEpoch
			}
		}
	}
	for _, id := range rd.Close {
		m.hangUp(n, id)
	}
	for _, d := range rd.Dial {
		m.queue = append(m.queue, func() { m.connect(n, d) })
	}
	for _, s := range rd.Send {
		frame := bytes.Clone(s.Frame)
		claims := bus.View(frame).ConfigEpoch()
		m.x.must(claims <= n.saved, "%s claims config epoch %d, and %d is on disk", n.core.ID(), claims, n.saved)
		m.queue = append(m.queue, func() {
			if e, ok := n.links[s.Link]; ok {
				m.step(e.to, cluster.Recv{Link: e.link, Frame: frame})
			}
		})
	}
}

func (m *mesh) hangUp(n *member, id cluster.LinkID) {
	e, ok := n.links[id]
	delete(n.links, id)
	if ok {
		delete(e.to.links, e.link)
		m.queue = append(m.queue, func() { m.step(e.to, cluster.LinkDown{Link: e.link, Reason: "EOF"}) })
	}
}

func (m *mesh) connect(n *member, d cluster.Dial) {
	for i, to := range m.nodes {
		if meshIP(i).String() != d.Host || to.down {
			continue
		}
		to.accepts++
		there := cluster.Inbound(to.accepts)
		n.links[d.Link], to.links[there] = end{to, there}, end{n, d.Link}
		m.step(to, cluster.LinkUp{Link: there, Local: meshIP(i), Peer: meshIP(m.index(n))})
		m.step(n, cluster.LinkUp{Link: d.Link, Local: meshIP(m.index(n)), Peer: meshIP(i)})
		return
	}
	m.step(n, cluster.LinkDown{Link: d.Link, Reason: "connection refused"})
}

func (m *mesh) index(n *member) int {
	for i := range m.nodes {
		if m.nodes[i] == n {
			return i
		}
	}
	panic("no member of the mesh")
}

// run advances the clock in ticks, and calls each after every one.
func (m *mesh) run(ms int64, each func()) {
	for end := m.now + ms; m.now < end; {
		m.now += 100
		for _, n := range m.nodes {
			m.step(n, cluster.Tick{})
		}
		for len(m.queue) > 0 {
			next := m.queue[0]
			m.queue = m.queue[1:]
			next()
		}
		each()
	}
}

// set freezes a node and takes it off the network, or resumes it with its memory intact.
func (m *mesh) set(i int, down bool) {
	n := m.nodes[i]
	if n.down == down {
		return
	}
	m.x.given("%d: %d is down: %v", m.now%1_000_000, i, down)
	if down {
		for id := range n.links { // the order does not matter: all peers notice in the same millisecond
			m.hangUp(n, id)
		}
		n.down = true
		return
	}
	n.down = false
	for _, l := range n.core.View().Nodes {
		for _, v := range []*cluster.LinkView{l.In, l.Out} {
			if v != nil {
				m.step(n, cluster.LinkDown{Link: v.ID, Reason: "EOF"})
			}
		}
	}
}

// U007: whatever their initial epochs, masters end up with distinct ones. None decreases, and the greatest id keeps its epoch.
func collisionsEnd(x *trial) {
	epochs := make([]uint64, 2+x.IntN(5))
	for i := range epochs {
		epochs[i] = 1 + x.Uint64N(3)
	}
	x.given("epochs %v", epochs)
	m := x.newMesh(epochs)
	last := append([]uint64(nil), epochs...)
	distinct := false
	for round := 0; round < 60 && !distinct; round++ {
		m.run(500, func() {
			top := slices.Max(last)
			for i, n := range m.nodes {
				now := n.core.Epochs().Config
				x.must(now == last[i] || now > top, "the config epoch of %d goes from %d to %d, and there is %d", i, last[i], now, top)
				last[i] = now
			}
		})
		seen := map[uint64]bool{}
		for _, e := range last {
			seen[e] = true
		}
		distinct = len(seen) == len(last)
	}
	x.got("epochs %v", last)
	x.must(distinct, "after %d s the epochs are %v", (m.now-1_700_000_000_000)/1000, last)
	top := len(epochs) - 1
	x.must(last[top] == epochs[top], "the greatest id moves from epoch %d to %d", epochs[top], last[top])
	m.run(2000, func() {})
	for i, n := range m.nodes {
		x.must(n.core.Epochs().Config == last[i], "the epoch of %d changes without a collision", i)
		for s := range n.core.Sights() {
			j := strings.IndexByte("0123456789abcdef", s.ID[0])
			x.must(s.ConfigEpoch == last[j], "%d thinks that %d has epoch %d, and it has %d", i, j, s.ConfigEpoch, last[j])
		}
	}
}

// U008: a node is up only while every slot has a live owner and a majority of the masters is reachable. After being in a minority, it comes
// back once the rejoin delay has passed, and not much later.
func stateFollowsCoverageAndQuorum(x *trial) {
	m := x.newMesh([]uint64{1, 2, 3, 4, 5}[:3+x.IntN(3)])
	start := m.now
	type record struct{ minority, healthy cluster.Time } // when it was last in a minority, and since when it is healthy (0 if it is not)
	of := make([]record, len(m.nodes))
	state := make([]bus.State, len(m.nodes))
	for i := range state {
		state[i] = bus.StateFail
	}
	check := func() {
		for i, n := range m.nodes {
			if n.down {
				of[i].healthy = 0
				continue
			}
			size, reachable, owned := 0, 0, 0
			for s := range n.core.Sights() {
				if !s.Flags.Any(bus.FlagFail) {
					owned += s.Slots.Len()
				}
				if s.Flags.Any(bus.FlagMaster) && !s.Slots.Empty() {
					size++
					if !s.Flags.Any(bus.FlagFail | bus.FlagPFail) {
						reachable++
					}
				}
			}
			majority := reachable > size/2
			healthy := majority && owned == 16384
			r := &of[i]
			if !majority {
				r.minority = m.now
			}
			switch {
			case !healthy:
				r.healthy = 0
			case r.healthy == 0, n.core.State() != state[i]: // it may have changed between two checks
				r.healthy = m.now
			}
			now := n.core.State()
			what := fmt.Sprintf("%d ms after the start, %d: %d of %d masters are reachable, %d slots are covered", m.now-start, i, reachable, size, owned)
			x.must(healthy || now == bus.StateFail, "%s, and it is up", what)
			if now == bus.StateOK && state[i] != now {
				x.must(m.now-start >= 2000, "%s, and it is up already", what)
				x.must(m.now-r.minority >= meshTimeout, "%s, and it is up %d ms after a minority", what, m.now-r.minority)
			}
			x.must(now == bus.StateOK || r.healthy == 0 || m.now-max(r.healthy, start+2000) <= meshTimeout+200, "%s for %d ms, and it is down", what, m.now-r.healthy)
			if now != state[i] {
				x.got("%d %d %v", m.now-start, i, now)
			}
			state[i] = now
		}
	}
	m.run(4000, check)
	for range 6 {
		for i := range m.nodes {
			m.set(i, x.IntN(3) == 0)
		}
		m.run(int64(500+x.IntN(6000)), check)
	}
}
