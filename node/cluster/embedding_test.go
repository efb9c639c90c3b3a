package cluster

import (
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/wire/bus"
)

// newShards returns three masters with a long node timeout. Host 3 replicates host 0.
func newShards(t *testing.T) *testNet {
	net := newCluster(t, 4, 3, func(s *Settings) { s.NodeTimeout, s.ReplicaValidityFactor = 15_000, 0 })
	net.hosts[3].do(Replicate{Node: net.hosts[0].id()})
	net.hosts[3].do(Announce{})
	return net
}

// reportStopped kills some hosts, and reports them to the others.
func (net *testNet) reportStopped(hosts ...int) {
	var r Stopped
	for _, i := range hosts {
		net.hosts[i].kill()
		r.Nodes = append(r.Nodes, net.hosts[i].id())
	}
	for _, h := range net.hosts {
		if !h.down {
			h.do(r)
		}
	}
}

func (net *testNet) awaitReplacement() {
	net.tb.Helper()
	net.until(1300, "the replica has taken over", func() bool { return net.hosts[3].n.myself.isMaster() && net.all(bus.StateOK) })
}

func TestStoppedMasterIsReplacedWithoutTheNodeTimeout(t *testing.T) {
	net := newShards(t)
	net.reportStopped(0)
	net.awaitReplacement()
}

func TestStoppedRepeatsALostElection(t *testing.T) {
	net := newShards(t)
	net.reportStopped(0)
	net.hosts[1].n.lastVoteEpoch = net.hosts[3].n.currentEpoch + 1 // as if it had voted for another replica
	net.run(4000)
	if net.hosts[3].n.myself.isMaster() {
		t.Fatal("the replica has won with one vote")
	}
	net.reportStopped(0)
	net.awaitReplacement()
}

func TestStoppedSparesNodesThatCannotBeReplaced(t *testing.T) {
	for name, hosts := range map[string][]int{"a replica": {3}, "no replica": {1}, "a whole shard": {0, 3}, "no majority": {0, 1}} {
		net := newShards(t)
		net.reportStopped(hosts...)
		net.run(3000)
		for _, h := range net.hosts {
			if slices.ContainsFunc(h.n.peers, func(p *peer) bool { return p.flags.Any(flagsFailing) }) {
				t.Errorf("%s: %s has a suspect\n%s", name, h.name, h.nodes())
			}
		}
	}
}
