package leakcheck

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"

	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// core is a cluster core with a minimal driver.
type core struct {
	src   *source
	n     *cluster.Node
	now   cluster.Time
	in    cluster.LinkID // the link that carries the packets, or 0
	ins   uint64
	out   []cluster.LinkID // established outbound links
	peers map[string]int   // node index by address, during the handshakes
	ip    netip.Addr

	progress *guard.Progress
}

const (
	linkLife   = 64 // packets sent before a link is replaced
	start      = 1_700_000_000_000
	tickPeriod = 100
	port       = 6379
)

// InProcess feeds mutated packets to a cluster core. If that panics or loops, the error is a [*guard.Bug].
func InProcess(ctx context.Context, o Options) ([]Sample, error) {
	var samples []Sample
	var err error
	if fault := guard.Run(func(p *guard.Progress) { samples, err = feed(ctx, o, p) }); fault != nil {
		return nil, fault
	}
	return samples, err
}

func feed(ctx context.Context, o Options, p *guard.Progress) ([]Sample, error) {
	src, err := newSource(o.Seed)
	if err != nil {
		return nil, err
	}
	set := cluster.DefaultSettings(port)
	set.NodeTimeout = 1000
	c := &core{progress: p, src: src, now: start, ip: netip.AddrFrom4([4]byte{10, 0, 0, 1}), peers: map[string]int{}}
	c.n, err = cluster.New(cluster.Config{
		Rand: rand.NewPCG(o.Seed, 1), Now: start, Saved: src.file, Settings: set, LogLevel: cluster.LevelDebug,
	})
	if err != nil {
		return nil, fmt.Errorf("garbage: %w", err)
	}
	return o.run(ctx, c.begin, func(i uint64) (uint64, error) { return 1, c.packet(i) })
}

// begin resets the node and makes it meet the others again: as a master with slots in even rounds, and as a replica in odd ones.
func (c *core) begin(number uint64) error {
	var replicate cluster.Request
	requests := []cluster.Request{cluster.Reset{Hard: true}, cluster.SetConfigEpoch{Epoch: 1}}
	for i := range c.src.file.Nodes {
		line := &c.src.file.Nodes[i]
		switch {
		case !line.Myself():
			c.peers[line.IP] = hostOf(line)
			requests = append(requests, cluster.Meet{IP: line.IP, Port: port, CPort: port + bus.PortIncrement})
			if line.Master.IsZero() && line.Slots != nil {
				replicate = cluster.Replicate{Node: line.ID.String()}
			}
		case line.Slots != nil && number%2 == 0:
			var add cluster.AddSlots
			for s := range line.Slots.All() {
				add.Slots = append(add.Slots, int(s))
			}
			requests = append(requests, add)
		}
	}
	for _, r := range requests {
		if err := c.do(r); err != nil {
			return err
		}
	}
	if err := c.tick(); err != nil { // the node dials its peers
		return err
	}
	clear(c.peers)
	if known := c.n.Known(); known != nodes {
		return fmt.Errorf("after a reset the node knows %d nodes, not %d", known, nodes)
	}
	if number%2 == 1 {
		return c.do(replicate)
	}
	return nil
}

func (c *core) do(r cluster.Request) error {
	a, err := c.n.Do(c.now, r)
	if err != nil {
		return err
	}
	if a.Err() {
		return fmt.Errorf("%T: %s", r, a.Text)
	}
	return c.perform()
}

func (c *core) step(ev cluster.Event) error {
	if err := c.n.Step(c.now, ev); err != nil {
		return err
	}
	return c.perform()
}

func (c *core) tick() error {
	c.now += tickPeriod
	return c.step(cluster.Tick{})
}

// packet feeds one packet. It periodically replaces the link and advances the time.
func (c *core) packet(i uint64) error {
	if i%linkLife == 0 || c.in == 0 {
		if c.in != 0 {
			if err := c.step(cluster.LinkDown{Link: c.in, Reason: "EOF"}); err != nil {
				return err
			}
		}
		c.ins++
		c.in = cluster.Inbound(c.ins)
		if err := c.step(cluster.LinkUp{Link: c.in, Local: c.ip, Peer: c.ip}); err != nil {
			return err
		}
	}
	if i%linkLife == 0 {
		if err := c.tick(); err != nil {
			return err
		}
	}
	link := c.in
	if len(c.out) > 0 && c.src.rand.IntN(4) == 0 {
		link = c.out[c.src.rand.IntN(len(c.out))]
	}
	frame, _ := c.src.next(nil)
	c.progress.Next(frame)
	return c.step(cluster.Recv{Link: link, Frame: frame})
}

// perform applies the core's effects. Every dial succeeds, and every outgoing frame must be valid.
func (c *core) perform() error {
	for c.n.HasReady() {
		rd := c.n.Ready()
		for _, snd := range rd.Send {
			if v := bus.Check(snd.Frame); v.Action != bus.Accept {
				return fmt.Errorf("the node sent an invalid packet: %v", v.Rule)
			}
		}
		for _, id := range rd.Close {
			if id == c.in {
				c.in = 0
			}
			c.out = slices.DeleteFunc(c.out, func(out cluster.LinkID) bool { return out == id })
		}
		for _, d := range slices.Clone(rd.Dial) {
			if err := c.n.Step(c.now, cluster.LinkUp{Link: d.Link, Local: c.ip, Peer: c.ip}); err != nil {
				return err
			}
			c.out = append(c.out, d.Link)
			if host, ok := c.peers[d.Host]; ok {
				if err := c.n.Step(c.now, cluster.Recv{Link: d.Link, Frame: c.src.pongs[host]}); err != nil {
					return err
				}
			}
		}
	}
	return nil
}
