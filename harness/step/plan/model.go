package plan

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/harness/observe/topology"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/slot"
)

// model follows the topology that the steps of a case declare, without running them.
type model struct {
	// current is the topology so far: the nodes of the case and the puppets that they know. A change replaces the whole value, so that the plans of
	// earlier steps keep their topologies.
	current topology.Topology
	peers   map[string]*announcement
	// ids maps each node id that the case writes literally, instead of as $a.id, to the node or puppet that has it.
	ids map[string]string
	// apart holds the nodes of the case that have not met the others.
	apart map[string]bool
	// formed is set for the steps at which all nodes of the case are in one cluster.
	formed map[*verb.Reading]bool
	// whyExact is the first reason why the case needs its own puppets and files. It is empty as long as real nodes can take the place of those.
	whyExact string
	// adminOnly is set once a step does what only Redis's CLUSTER commands can do. current may be wrong from then on.
	adminOnly bool
	// kills is set once a step has killed or restarted a node.
	kills bool
	// hasKeys is set once a step has written a key.
	hasKeys bool
	// hasReplica is set once a member is a replica.
	hasReplica bool
}

// announcement is what a puppet announces about itself.
type announcement struct {
	slots    slot.Set
	epoch    uint64
	hostname string
	replica  bool
	master   string // the value of replicaof=, as written
	answers  bool   // the puppet answers PING and MEET by itself (auto=pong)
}

func newModel() *model {
	return &model{peers: map[string]*announcement{}, ids: map[string]string{}, apart: map[string]bool{}, formed: map[*verb.Reading]bool{}}
}

// needsExact notes that the case can only be set up as it is written.
func (m *model) needsExact(why string) { m.whyExact = cmp.Or(m.whyExact, why) }

// follow updates the predicted topology with one step of the case, and returns how the step affects it, for example by starting a node or claiming
// slots. meets is the puppet that the step introduces to a node.
func (m *model) follow(st *verb.Reading) (role Role, meets string) {
	m.formed[st] = len(m.apart) == 0
	m.hasReplica = m.hasReplica || slices.ContainsFunc(m.current, func(n topology.Node) bool { return n.Master != "" })
	succeeds := verb.Is(st.Step.Expect, verb.OK)
	switch op := st.Op.(type) {
	case *verb.StartNode:
		m.startNode(op)
		if succeeds {
			return RoleNode, ""
		}
		m.needsExact("a node must refuse to start")
	case *verb.StartPuppet:
		m.peers[op.Name] = &announcement{}
		m.announce(op.Name, op.Fields, "role", "replicaof", "auto", "id", "shardid")
		return RolePeer, ""
	case *verb.Set:
		m.announce(st.Actor, op.Fields)
		if m.peers[st.Actor].answers {
			return m.claim(st.Actor), ""
		}
		return RoleSilent, ""
	case *verb.SendPacket:
		if !succeeds || !isHeartbeat(op) {
			m.needsExact("a puppet sends what a real node would not")
		}
		before := *m.peers[st.Actor]
		defer func() { *m.peers[st.Actor] = before }()
		m.announce(st.Actor, op.Fields)
		return m.claim(st.Actor), ""
	case *verb.Dial, *verb.Fence:
		if !succeeds {
			m.needsExact("a puppet's link must fail")
		}
		return RoleSilent, ""
	case *verb.Command:
		m.checkIDs(st)
		m.hasKeys = m.hasKeys || sends(st, "SET", "MSET", "HSET", "LPUSH", "RPUSH", "SADD", "XADD", "ZADD", "INCR", "APPEND", "RESTORE")
		if slices.Equal(st.Step.Expect, []string{"+OK"}) {
			return m.command(st.Actor, op.Words)
		}
	case *verb.Handover:
		m.current = m.current.Clone()
		if succeeds && m.handOver(st.Actor, op) {
			return RoleAdmin, ""
		}
	case *verb.Kill:
		m.kills = true
		if op.OnlyParent {
			m.needsExact("a node's child processes must survive it")
		}
	case *verb.Restart:
		m.kills = true
		if op.Other || !succeeds {
			m.needsExact("a node restarts as another build, or must refuse to")
		}
	case *verb.Wait:
		m.checkIDs(st)
		if readinessQuery(st) != 0 {
			return RoleReady, ""
		}
	case *verb.Send, *verb.Recv, *verb.CloseConn, *verb.Snapshot, *verb.FullSnapshot, *verb.Agree, *verb.Columns, *verb.Row,
		*verb.Traffic, *verb.Dataset, *verb.Preload, *verb.Window, *verb.Download:
		m.checkIDs(st)
	default:
		m.needsExact("a step has no counterpart among real nodes")
	}
	return RoleNone, ""
}

// isHeartbeat reports whether a puppet sends one plain PING or PONG, as a real node does by itself.
func isHeartbeat(op *verb.SendPacket) bool {
	typ := op.Type.String()
	plain := len(op.Lines) == 0 && len(op.Cuts) == 0 && op.Times <= 1
	return plain && (typ == "PING" || typ == "PONG")
}

// handOver moves a slot to another member. It does nothing, and returns false, unless source owns the slot and the destination is a member.
func (m *model) handOver(source string, op *verb.Handover) bool {
	owner, to := m.current.Owner(op.Slot), m.current.Node(op.To)
	if to == nil || owner == nil || owner.Name != source {
		return false
	}
	var moved slot.Set
	moved.Add(op.Slot)
	m.assign(moved, to)
	return true
}

// clusterFormed matches the lines of CLUSTER INFO for which a case waits until its cluster is formed.
var clusterFormed = lazyre.New(`^cluster_(state:ok|known_nodes:|size:)`)

// readinessQuery returns the command with which a step waits for the cluster to be formed or for a node to be a replica, or 0.
func readinessQuery(st *verb.Reading) client.Missing {
	switch op, isWait := st.Op.(*verb.Wait); {
	case !isWait || op.Always:
	case sends(st, "CLUSTER INFO") && slices.ContainsFunc(st.Step.Expect, clusterFormed.MatchString):
		return client.NoClusterInfo
	case sends(st, "INFO") && slices.Contains(st.Step.Expect, "role:slave"):
		return client.NoInfoReplication
	}
	return 0
}

// checkIDs notes that the case must be set up as written if a step has the literal id of a node or puppet, because a real node in its place would
// have another id.
func (m *model) checkIDs(st *verb.Reading) {
	for id := range m.ids {
		if strings.Contains(st.Step.Text(), id) {
			m.needsExact("a step spells out an id")
		}
	}
}

// actor returns the actor that an id stands for, written as "$p.id" or spelled out.
func (m *model) actor(id string) string {
	if name, isRef := strings.CutPrefix(id, "$"); isRef {
		return strings.TrimSuffix(name, ".id")
	}
	return m.ids[id]
}

// announce applies the fields that a puppet announces. The model always follows slots, epochs and the host name. Any other field must be listed in
// also, or else real nodes cannot replace the case's puppets.
func (m *model) announce(name string, fields []scenario.Word, also ...string) {
	a := m.peers[name]
	for _, f := range fields {
		key, value, _ := strings.Cut(f.String(), "=")
		var err error
		switch {
		case key == "slots":
			a.slots, err = slot.Parse(value)
		case key == "configEpoch":
			a.epoch, err = strconv.ParseUint(value, 10, 32)
		case key == "hostname":
			a.hostname = strings.TrimPrefix(value, "-")
		case key == "currentEpoch":
		case !slices.Contains(also, key):
			m.needsExact("a puppet announces a field that no topology has")
		case key == "role":
			a.replica = value == "replica"
		case key == "replicaof":
			a.master = value
		case key == "auto":
			a.answers = value == "pong"
		case key == "id":
			m.ids[value] = name
		}
		if err != nil {
			m.needsExact("a puppet announces slots or an epoch that no topology can have")
		}
	}
}

// claim gives a puppet the slots and the host name that it announces. If a node would ignore the claim, that must be the point of the case, so real
// nodes cannot replace its puppets.
func (m *model) claim(name string) Role {
	a := m.peers[name]
	if m.current.Node(name) == nil {
		m.needsExact("a puppet announces itself before it is a member")
		return RoleSilent
	}
	m.current = m.current.Clone()
	claimant := m.current.Node(name)
	if a.replica != (claimant.Master != "") {
		m.needsExact("a puppet changes its role")
	}
	gained := a.slots.Minus(&claimant.Slots)
	if a.replica {
		gained = slot.Set{} // a replica announces its master's slots
	}
	renamed := a.hostname != "" && a.hostname != claimant.Hostname
	if a.hostname == "" && claimant.Hostname != "" {
		m.needsExact("a puppet withdraws its host name")
	}
	claimant.Epoch = max(claimant.Epoch, a.epoch)
	if gained.Empty() && !renamed {
		return RoleSilent
	}
	if m.adminOnly {
		m.needsExact("a puppet makes a claim after a command that the model cannot follow")
	}
	claimant.Hostname = a.hostname
	for i := range m.current {
		n := &m.current[i]
		for s := range n.Importing {
			if gained.Has(s) {
				m.needsExact("a puppet claims a slot that is being imported")
			}
		}
		if n.Slots.Intersects(&gained) && n.Epoch >= a.epoch {
			m.needsExact("a puppet claims a slot without a higher epoch")
		}
	}
	m.assign(gained, claimant)
	return RoleClaim
}

// assign moves slots to a new owner. As in Redis, a master that loses its last slot becomes a replica of the new owner, and so do its replicas.
func (m *model) assign(slots slot.Set, owner *topology.Node) {
	for i := range m.current {
		n := &m.current[i]
		if n == owner || !n.Slots.Intersects(&slots) {
			continue
		}
		for s := range n.Migrating {
			if slots.Has(s) {
				delete(n.Migrating, s)
			}
		}
		n.Slots = n.Slots.Minus(&slots)
		if !n.Slots.Empty() {
			continue
		}
		if m.hasKeys && m.peers[owner.Name] != nil {
			m.needsExact("a puppet sends no data, so its new replica keeps its keys")
		}
		for j := range m.current {
			if follower := &m.current[j]; follower == n || follower.Master == n.Name {
				follower.Master, follower.Migrating, follower.Importing = owner.Name, nil, nil
			}
		}
	}
	owner.Slots = owner.Slots.Union(&slots)
}

// puppetAddress matches the address by which a nodes.conf line names an actor, without a host name.
var puppetAddress = lazyre.New(`^\$\w+\.(addr|ip:\$\w+\.port)@\$\w+\.cport(,,.*)?$`)

// startNode adds a node, with the members of its nodes.conf.
func (m *model) startNode(op *verb.StartNode) {
	if op.FromOracle {
		m.needsExact("a node runs the reference's server on both sides")
	}
	m.current = append(m.current.Clone(), topology.Node{Name: op.Name})
	m.apart[op.Name] = true
	if len(m.current) == 1 {
		clear(m.apart)
	}
	var lines []client.NodeLine
	for _, text := range op.Lines {
		l, isNode := client.ParseNodeLine(text)
		if !isNode {
			if !strings.HasPrefix(text, "vars ") {
				m.needsExact("a node's files have more than members and variables")
			}
			continue
		}
		lines = append(lines, l)
		if l.Has("myself") {
			m.ids[l.ID] = op.Name
		}
		if shard := l.Aux("shard-id"); shard != "" && !strings.HasPrefix(shard, "$") && m.ids[shard] == "" {
			m.ids[shard] = "" // the id names no actor, but a real node would have another shard id
		}
	}
	for _, l := range lines {
		m.addLine(op.Name, l)
	}
	for _, l := range lines {
		for _, other := range referredTo(l) {
			if m.current.Node(m.actor(other)) == nil {
				m.needsExact("nodes.conf refers to a node that is no member")
			}
		}
	}
	for _, l := range lines {
		if name := m.actor(l.ID); m.peers[name] != nil && m.peers[name].answers {
			m.claim(name) // the puppet makes its claims in its first PONG
		}
	}
}

func referredTo(l client.NodeLine) (ids []string) {
	if l.Master != "" {
		ids = append(ids, l.Master)
	}
	for _, open := range []map[uint16]string{l.Migrating, l.Importing} {
		ids = slices.AppendSeq(ids, maps.Values(open))
	}
	return ids
}

// hasPlainRole reports whether a line has only the flags of a healthy node, and names a master if and only if it describes a replica.
func hasPlainRole(l client.NodeLine) bool {
	unusual := func(flag string) bool { return flag != "myself" && flag != "master" && flag != "slave" }
	return !slices.ContainsFunc(l.Flags, unusual) && l.Has("slave") == (l.Master != "")
}

// addLine adds what one line of a node's nodes.conf says.
func (m *model) addLine(self string, l client.NodeLine) {
	name := m.actor(l.ID)
	reachable := name == self || puppetAddress.MatchString(l.Address)
	if name == "" || !reachable || !hasPlainRole(l) {
		m.needsExact("nodes.conf has a member that no healthy node can replace")
		return
	}
	if name != self && m.peers[name] == nil { // a node that was started before
		delete(m.apart, self)
		if m.current.Node(name) == nil || m.current.Node(name).Slots != l.Slots {
			m.needsExact("nodes.conf disagrees with a running node")
		}
		return
	}
	n := topology.Node{
		Name: name, Slots: l.Slots, Epoch: l.Epoch, Master: m.actor(l.Master), Migrating: map[uint16]string{},
		Importing: map[uint16]string{},
	}
	for s, id := range l.Migrating {
		n.Migrating[s] = m.actor(id)
	}
	for s, id := range l.Importing {
		n.Importing[s] = m.actor(id)
	}
	if known := m.current.Node(name); known != nil {
		*known = n
	} else {
		m.current = append(m.current, n)
	}
}
