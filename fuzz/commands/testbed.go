package commands

import (
	"cmp"
	"context"
	"net/netip"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/peer/puppet"
	"github.com/slotdiff/slotdiff/oracle"
)

// testbed is the two sides and their clusters.
type testbed struct {
	sides  [2]*side
	layout cmdgen.Layout
	// server and hook are what the feature probe found out about the target, and the user's topology hook.
	server feature.Server
	hook   string
	// alike is set if server and hook hold for the oracle too, which is then another build of the target.
	alike bool
	// support is complete once the target has been probed.
	support *cmdgen.Support
	// puppets are shared by both sides, so that their ports and ids are equal in replies.
	puppets map[string]*puppet.Puppet
	// ports has the pair that is reserved for each puppet's name.
	ports map[string]*oracle.Port
	// topo is the topology that was built last. intact is set while no command can have changed its slot table.
	topo   *cmdgen.Topology
	intact bool
	// restarts counts the failures after which a side had to be started again.
	restarts uint64
	// settleTime is how long the facts of the sides may take to agree.
	settleTime time.Duration
}

// Once a fact has differed for firstSettleTime, it is likely to do so in many episodes, and later episodes wait only for retrySettleTime.
const (
	firstSettleTime = 2 * time.Second
	retrySettleTime = 200 * time.Millisecond
)

const (
	oracleSide = iota
	targetSide
)

func newTestbed(opts Options) *testbed {
	bed := &testbed{support: cmdgen.NewSupport(), settleTime: firstSettleTime, ports: map[string]*oracle.Port{}, sides: [2]*side{
		{name: "oracle", index: oracleSide, driver: opts.Oracle, settings: map[string]string{}},
		{name: "target", index: targetSide, driver: opts.Target, settings: map[string]string{}},
	}}
	if p := opts.Probed; p != nil {
		bed.server, bed.hook, bed.sides[targetSide].missing = p.Server, p.Hook, p.Missing
		if r := p.Reference; r != nil {
			bed.alike, bed.sides[oracleSide].missing = true, r.Missing
			bed.server.Lacks, bed.server.Refused = p.Lacks|r.Lacks, slices.Concat(p.Refused, r.Refused)
			bed.server.ServesLate = p.ServesLate || r.ServesLate
		}
	}
	return bed
}

// bind ties all connections to ctx from now on.
func (bed *testbed) bind(ctx context.Context) {
	for _, s := range bed.sides {
		s.disconnect()
		s.ctx = ctx
		s.stalled.Store(false)
	}
}

func (bed *testbed) close() {
	bed.closePuppets()
	bed.stopSides()
	for name := range bed.ports {
		bed.releasePort(name)
	}
}

func (bed *testbed) stopSides() {
	for _, s := range bed.sides {
		s.stop()
	}
}

// ended returns how a node has exited, or nil if none has.
func (bed *testbed) ended() error {
	return cmp.Or(bed.sides[oracleSide].ended(), bed.sides[targetSide].ended())
}

// can reports whether both drivers have the capabilities.
func (bed *testbed) can(caps oracle.Capabilities) bool {
	return bed.sides[oracleSide].driver.Capabilities().Has(caps) && bed.sides[targetSide].driver.Capabilities().Has(caps)
}

// layouts returns the layouts that the target's features allow, best first.
func (bed *testbed) layouts() (out []cmdgen.Layout) {
	const puppetsNeed = feature.Bus | feature.Admin | feature.NodesConf | feature.RedisConf | feature.Config
	if bed.server.Lacks&puppetsNeed == 0 {
		out = append(out, cmdgen.LayoutPuppets)
	}
	canBuild := bed.hook != "" || !bed.server.Lacks.Has(feature.Admin)
	limited := slices.ContainsFunc(bed.sides[:], func(s *side) bool { _, ok := s.driver.(oracle.Limited); return ok })
	apart := bed.alike && bed.hook == "" && bed.server.Lacks.Has(feature.Meet)
	canHavePeers := canBuild && !limited && !apart && bed.can(oracle.CapMany)
	if canHavePeers {
		out = append(out, cmdgen.LayoutOpenSlots, cmdgen.LayoutPeers)
	}
	if canBuild || bed.server.StartsFull {
		out = append(out, cmdgen.LayoutSingle)
	}
	return out
}

// build gives both sides a topology and no data, whatever the last episode has left.
func (bed *testbed) build(ctx context.Context, t *cmdgen.Topology) error {
	bed.topo, bed.intact = t, false
	build := bed.buildWithPeers
	if bed.layout == cmdgen.LayoutPuppets {
		build = bed.buildWithPuppets
	}
	if err := build(ctx, t); err != nil {
		return err
	}
	return bed.configure(t)
}

// reuse is build for a short list of commands. If the topology is still intact, it only drops data and connections.
func (bed *testbed) reuse(ctx context.Context, t *cmdgen.Topology, ops []cmdgen.Op) (err error) {
	reusable := bed.intact && bed.topo.SameCluster(t)
	if reusable && bed.sides[oracleSide].flush() && bed.sides[targetSide].flush() {
		bed.topo, err = t, bed.configure(t)
	} else {
		err = bed.build(ctx, t)
	}
	bed.intact = err == nil && !slices.ContainsFunc(ops, func(o cmdgen.Op) bool { return o.ChangesTable() })
	return err
}

// addrs returns the addresses of the nodes that are running.
func (bed *testbed) addrs() (addrs []netip.AddrPort) {
	for _, s := range bed.sides {
		if s.node != nil {
			addrs = append(addrs, s.node.Addr())
		}
	}
	return addrs
}
