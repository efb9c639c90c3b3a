package drive

import (
	"cmp"
	"context"
	"crypto/sha1"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/check"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/observe/topology"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/oracle/crash"
)

var hotSlot = strconv.Itoa(trace.HotSlot)

// cluster is the nodes of one set-up. One goroutine uses it at a time.
type cluster struct {
	setup  trace.Setup
	server *Server
	world  world
	nodes  []*node
	// bus is nil in real time.
	bus *check.Bus
	manager
	// ctx lasts as long as the cluster, and has its transport. cancel ends it.
	ctx      context.Context
	cancel   context.CancelFunc
	patience time.Duration
	// stepping is set until a trace's last step has ended.
	stepping bool
	// spent is set if the cluster cannot serve another trace. history has the episodes that it has served.
	spent   bool
	history []*trace.Trace
}

// node returns the node with a role. The master stands in for one that the set-up lacks.
func (c *cluster) node(r trace.Role) *node {
	if i := slices.IndexFunc(c.nodes, func(n *node) bool { return n.role == r }); i >= 0 {
		return c.nodes[i]
	}
	return c.node(trace.Master)
}

// each calls f for one node after another, up to the first error.
func (c *cluster) each(f func(*node) error) error {
	for _, n := range c.nodes {
		if err := f(n); err != nil {
			return err
		}
	}
	return nil
}

// limit returns the deadline for something that the nodes must do within d.
func (c *cluster) limit(d time.Duration) clock.Deadline {
	var addrs []netip.AddrPort
	for _, n := range c.nodes {
		if n.Node != nil { // its last start may have failed
			addrs = append(addrs, n.Addr())
		}
	}
	return clock.ClusterLimit(c.ctx, d, addrs...)
}

// poll calls look, less and less often, until it returns true or an error. done is false if the time has run out.
func (c *cluster) poll(within time.Duration, look func() (bool, error)) (done bool, err error) {
	const longest = 120 * time.Millisecond
	end := c.limit(within)
	for pause := time.Millisecond; c.ctx.Err() == nil; pause = min(3*pause, longest) {
		late := end.Passed()
		if done, err = look(); done || err != nil || late {
			return done, err
		}
		c.sleep(pause)
	}
	return false, c.ctx.Err()
}

// form starts the nodes and makes a cluster of them. reference is the build of the nodes in the set-up's Reference.
func (c *cluster) form(reference *Server) error {
	var t topology.Topology
	for _, role := range c.setup.Nodes {
		n := &node{cluster: c, server: c.server, role: role}
		if slices.Contains(c.setup.Reference, role) {
			n.server = reference
		}
		if err := c.world.start(n, specWith(role, n.server.StartDirectives(&c.setup))); err != nil {
			return n.startFailure(err)
		}
		c.nodes = append(c.nodes, n)
		n.server.AwaitStart(c.ctx, n.Node)
		if err := n.identify(); err != nil {
			return err
		}
		t = append(t, c.member(n))
	}
	if err := c.build(t); isDeclined(err) {
		return declinedError{err}
	} else if err != nil {
		failed, _ := errors.AsType[*topology.Error](err)
		return record.Violated(record.Converges, "the cluster does not form: "+cmp.Or(failed, &topology.Error{Cause: "a node fails"}).StoredCause(),
			"%v", err)
	}
	// A new master refuses keys for two seconds, and polling with GET is cheaper than settle.
	if _, err := c.poll(c.patience, func() (bool, error) {
		reply, err := c.nodes[0].do("GET", trace.Counter)
		return !client.NotReady(reply), err
	}); err != nil {
		return err
	}
	// A replica starts to receive the replication stream some time after it has loaded its data. Replicating this write proves that it has started.
	if _, err := c.nodes[0].ask(c.nodes[0].supported([]string{"FLUSHALL"})...); err != nil {
		return err
	}
	_, err := c.settle()
	return err
}

// identify reads the node's id. A server that has none before it gets its topology is given one.
func (n *node) identify() error {
	n.id = fmt.Sprintf("%x", sha1.Sum([]byte(n.Addr().String())))
	if n.server.Hook != "" && n.server.Missing&client.NoClusterMyID == 0 {
		if reply, err := n.do("CLUSTER", "MYID"); err != nil || client.Listing(reply) != "" {
			n.id = client.Listing(reply)
			return err
		}
	}
	if n.server.Missing&client.NoClusterNodes != 0 {
		return nil
	}
	reply, err := n.do("CLUSTER", "NODES")
	n.id = cmp.Or(client.OwnID(client.Listing(reply), n.Addr().Port()), n.id)
	return err
}

func (c *cluster) member(n *node) topology.Node {
	m := topology.Node{Name: string(n.role), ID: n.id, Addr: n.Addr(), Bus: n.BusAddr()}
	m.Master = string(n.role.Master())
	for i, shard := range c.setup.Shards() {
		if shard.Master == n.role {
			m.Epoch = uint64(i + 1)
			m.Slots.AddRange(shard.First, shard.Last)
		}
	}
	return m
}

func (c *cluster) build(t topology.Topology) error {
	switch s := c.server; {
	case s.Hook != "":
		c.hook.Command, c.wanted = s.Hook, t
		return c.hook.Build(c.ctx, t)
	case len(t) == 1 && (s.StartsFull || s.Lacks.Has(feature.Admin)):
		return nil
	default:
		return topology.Commands{Serial: s.Missing&client.NoPipelines != 0}.Build(c.ctx, t)
	}
}

// crashed returns the crash of the first node that has one.
func (c *cluster) crashed() (v *record.Violation) {
	for _, n := range c.nodes {
		v = cmp.Or(v, n.crashed())
	}
	return v
}

// logged returns the reports that the nodes have survived, such as UBSan's.
func (c *cluster) logged() (all []*record.Violation) {
	for _, n := range c.nodes {
		for r := crash.Survived(n.Node); r != nil; r = crash.Survived(n.Node) {
			v := n.violated(record.Logged, r.Identity(), "%s\n%s", n.role, r.Excerpt())
			v.Located, c.spent = r.Located(), true // a process reports each place once
			all = append(all, v)
		}
	}
	return all
}

func (c *cluster) logs() map[string]string {
	const most = 256 << 10
	logs := map[string]string{}
	for _, n := range c.nodes {
		log := n.Log()
		logs[string(n.role)] = log[max(0, len(log)-most):]
	}
	return logs
}

// abort kills the nodes, which ends whatever waits for them. It may be called while a trace runs.
func (c *cluster) abort() {
	c.cancel()
	var wg sync.WaitGroup
	for _, n := range c.nodes {
		wg.Go(func() { _ = n.Kill() }) // stop reports a node that is left
	}
	wg.Wait()
}

// stop releases the ports only when no node can dial them any more.
func (c *cluster) stop() (err error) {
	c.abort()
	c.awaitMove()
	for _, n := range c.nodes {
		n.admin.Close()
		err = errors.Join(err, n.Stop())
	}
	return err
}
