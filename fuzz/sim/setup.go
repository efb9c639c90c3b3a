package sim

import (
	"fmt"
	"math/rand/v2"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/nodesconf"
	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// clientPort is the client port of every host. Each host has its own address.
const clientPort = 6379

// Setup describes the cluster that a run begins with. The masters own equal ranges of slots and have distinct config epochs from 1. The
// other hosts replicate them in turn.
type Setup struct {
	// Engine is what the schedule is meant for. It is empty if the text does not say.
	Engine  Engine
	Seed    uint64
	Nodes   int
	Masters int
	// Machines is the number of machines that the nodes run on. Zero means one for each node. A master and its replicas are as far apart as
	// possible, as in the zones of a data center.
	Machines int
	// Timeout is cluster-node-timeout, in milliseconds.
	Timeout int64
	// Validity is cluster-replica-validity-factor. Zero allows data of any age.
	Validity int
	// Barrier is cluster-migration-barrier.
	Barrier int
	// Meet makes the hosts find each other with CLUSTER MEET. Otherwise they begin with a saved configuration, as after a restart.
	Meet bool
	// Config lists further directives for real servers, such as "appendonly:yes,repl-diskless-load:swapdb". The simulator ignores them.
	Config string
}

// Engine names what runs a schedule.
type Engine string

// The engines.
const (
	Simulator Engine = "simulator" // this package, for fuzz schedule
	Servers   Engine = "servers"   // real clusters, for fuzz cluster
)

// inVirtualTime is the engine of fuzz cluster for servers that take turns.
const inVirtualTime Engine = "virtual"

// DefaultSetup returns a cluster of seven nodes, three of them masters.
func DefaultSetup(seed uint64) Setup {
	return Setup{Seed: seed, Nodes: 7, Masters: 3, Timeout: 1000, Barrier: 1}
}

func (s *Setup) check() error {
	switch {
	case s.Engine != "" && s.Engine != Simulator && s.Engine != Servers && s.Engine != inVirtualTime:
		return fmt.Errorf("sim: setup: the engine must be %s, %s or %s, got %q", Simulator, Servers, inVirtualTime, s.Engine)
	case s.Nodes < 1 || s.Nodes > 60_000:
		return fmt.Errorf("sim: setup: a cluster must have 1 to 60000 nodes, got %d", s.Nodes)
	case s.Masters < 1 || s.Masters > s.Nodes || s.Masters > slot.Count:
		return fmt.Errorf("sim: setup: a cluster of %d nodes must have 1 to %d masters, got %d",
			s.Nodes, min(s.Nodes, slot.Count), s.Masters)
	case s.Machines < 0 || s.Machines > s.Nodes:
		return fmt.Errorf("sim: setup: machines must be 1 to %d, or 0 for one per node, got %d", s.Nodes, s.Machines)
	case s.Timeout < 1:
		return fmt.Errorf("sim: setup: node timeout must be at least 1 ms, got %d", s.Timeout)
	case s.Validity < 0 || s.Barrier < 0:
		return fmt.Errorf("sim: setup: validity factor and migration barrier must not be negative, got %d and %d", s.Validity, s.Barrier)
	}
	return nil
}

func (s *Setup) settings(int) cluster.Settings {
	set := cluster.DefaultSettings(clientPort)
	set.NodeTimeout = s.Timeout
	set.ReplicaValidityFactor = s.Validity
	set.MigrationBarrier = s.Barrier
	return set
}

// single reports whether hosts apply the effects of each input before they read the next, as an idle server does. Otherwise they batch all
// simultaneous inputs, as a busy one does.
func (s *Setup) single() bool { return s.Seed%3 == 0 }

// machine returns the machine that a node runs on.
func (s *Setup) machine(node int) int {
	if s.Machines == 0 {
		return node
	}
	copies := (s.Nodes + s.Masters - 1) / s.Masters
	return (node%s.Masters + node/s.Masters*s.Machines/copies) % s.Machines
}

// share returns the range of slots that a master begins with.
func (s *Setup) share(master int) (lo, hi int) {
	return master * slot.Count / s.Masters, (master+1)*slot.Count/s.Masters - 1
}

// form gives the cluster its first configuration.
func (s *Sim) form() {
	if s.setup.Meet {
		s.meet()
		return
	}
	lines := s.firstLines()
	for i, h := range s.hosts {
		lines[i].Flags |= bus.FlagMyself
		f := nodesconf.File{Nodes: lines, CurrentEpoch: uint64(s.setup.Masters)}
		h.disk.write(f.Append(nil), true)
		lines[i].Flags &^= bus.FlagMyself
	}
	for _, h := range s.hosts {
		h.boot()
	}
}

// firstLines returns the initial nodes.conf lines of all hosts.
func (s *Sim) firstLines() []nodesconf.Node {
	rng := rand.New(rand.NewPCG(s.setup.Seed, 0x69647321))
	lines := make([]nodesconf.Node, len(s.hosts))
	for i, h := range s.hosts {
		n := &lines[i]
		n.ID, n.ShardID = hexID(rng), hexID(rng)
		n.IP, n.Port, n.CPort, n.Connected = h.ip.String(), clientPort, clientPort+10000, true
		if i < s.setup.Masters {
			lo, hi := s.setup.share(i)
			n.Flags, n.ConfigEpoch = bus.FlagMaster, uint64(i+1)
			n.Slots = new(slot.Set)
			n.Slots.AddRange(uint16(lo), uint16(hi))
			continue
		}
		master := &lines[i%s.setup.Masters]
		n.Flags, n.ConfigEpoch = bus.FlagReplica, master.ConfigEpoch
		n.Master, n.ShardID = master.ID, master.ShardID
	}
	return lines
}

func hexID(rng *rand.Rand) (id bus.ID) {
	for i := range id {
		id[i] = "0123456789abcdef"[rng.IntN(16)]
	}
	return id
}

// formTime is the time that hosts have to find each other, in milliseconds.
const formTime = 120_000

// meet forms the cluster as redis-cli does: slots and epochs first, then MEET, then REPLICATE.
func (s *Sim) meet() {
	for i, h := range s.hosts {
		h.boot()
		if i < s.setup.Masters {
			lo, hi := s.setup.share(i)
			h.do(cluster.AddSlotsRange{Ranges: []cluster.Range{{Start: lo, End: hi}}})
		}
		h.do(cluster.SetConfigEpoch{Epoch: int64(i + 1)})
		h.do(cluster.SaveConfig{})
		s.turn(h)
	}
	first := s.hosts[0]
	for _, h := range s.hosts[1:] {
		first.do(cluster.Meet{IP: h.ip.String(), Port: clientPort, CPort: clientPort + 10000})
		s.turn(first)
		s.throttle(h)
	}
	s.eventually(formTime, "all hosts know each other", func() bool {
		for _, h := range s.hosts {
			if h.core.Known() != len(s.hosts) {
				return false
			}
		}
		return true
	})
	if s.broken != nil {
		return
	}
	for i, h := range s.hosts[s.setup.Masters:] {
		id := s.hosts[(s.setup.Masters+i)%s.setup.Masters].core.ID()
		h.do(cluster.Replicate{Node: id.String()})
		s.turn(h)
		s.throttle(h)
	}
	for _, h := range s.hosts {
		h.do(cluster.SaveConfig{})
		s.turn(h)
	}
	s.converge(formTime)
}

// throttle limits an operator to eight hosts a millisecond. If a thousand hosts broadcast at once, the frames would not fit into memory.
func (s *Sim) throttle(h *host) {
	if h.index%8 == 7 {
		s.run(s.now + 1)
	}
}

// eventually lets time pass until cond holds.
func (s *Sim) eventually(within int64, what string, cond func() bool) {
	for end := s.now + within; s.broken == nil && !cond(); s.run(s.now + checkPeriod) {
		if s.now >= end {
			s.violate(Converges, nil, "not within %d ms: %s", within, what)
			return
		}
	}
}

// checkPeriod is the time between two checks of a condition, in milliseconds.
const checkPeriod = 250
