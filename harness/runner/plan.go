package runner

import (
	"regexp"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/client"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/target/feature"
	"github.com/slotdiff/slotdiff/internal/target/topology"
)

// plan is what the steps of a case say about the server that they need, and about the topology that they declare.
//
// A case declares its topology with puppets, nodes.conf lines and CLUSTER commands. If its point is visible to clients, those steps are only
// a means, and a server that lacks Redis's bus, nodes.conf or the commands can be given the same topology in another way.
type plan struct {
	// needs are the features without which the case cannot run. asWritten are those that it also needs unless its topology is built in
	// another way.
	needs, asWritten feature.Set
	// portable is set if real nodes can take the place of the puppets, and CLUSTER commands that of nodes.conf.
	portable bool
	// hookable is set if a hook can also take the place of the CLUSTER commands.
	hookable bool
	// oneFullNode is set if the only topology that the case uses is a single master with every slot.
	oneFullNode bool
	// seesEmptyNode is set if the answers show that a new node has no slots.
	seesEmptyNode bool
	// anyTopology is set if the case has one node, never gives it a topology, and does not look at it.
	anyTopology bool
	peers       bool
	// several is set if the topology ever has more than one member.
	several bool
	steps   map[*Reading]*planned
}

// stepRole is what a step has to do with the topology.
type stepRole int

const (
	roleNone   stepRole = iota // it runs as written
	roleNode                   // it starts a node
	rolePeer                   // it starts a puppet
	roleAdmin                  // it changes the topology with a CLUSTER command
	roleClaim                  // a puppet announces slots that it did not own
	roleSilent                 // a puppet does something that leaves the topology as it is
	roleReady                  // it waits for the cluster to be formed
)

// planned is the plan for one step.
type planned struct {
	role stepRole
	// setup is set if the step only prepares what the case is about.
	setup bool
	// after is the topology after the step, of the members that have met.
	after topology.Topology
	// meets is the puppet that the step introduces to a node.
	meets string
	// asks is the command with which a step of roleReady waits. A server that is missing it is not waited for.
	asks client.Missing
	// more is set if the next step is set-up that changes the topology again.
	more bool
}

func (p *planned) changes() bool {
	return p.role == roleNode || p.role == rolePeer || p.role == roleAdmin || p.role == roleClaim
}

// clientScenarios are those whose point clients can see. The others are about packets, files and timers.
var clientScenarios = []string{
	"E001", "E002", "E003", "E004", "E005", "E008", "E013", "E017", "E022", "E024", "E025", "E026", "E027", "E028", "E029", "E033",
}

// adminScenarios are those in which a CLUSTER command that changes the topology is the point, unless it comes before the cluster is formed.
var adminScenarios = []string{"E001", "E008", "E022", "E033"}

// inScenario reports whether a case belongs to one of these scenarios.
func inScenario(c *scenario.Case, ids ...string) bool {
	return slices.ContainsFunc(ids, func(id string) bool { return strings.HasSuffix(c.Header.Scenario, id) })
}

func newPlan(c *scenario.Case, steps []*Reading) *plan {
	p := &plan{steps: map[*Reading]*planned{}, needs: declaredFeatures(c), oneFullNode: true}
	m := newModel()
	for _, st := range steps {
		p.steps[st] = &planned{}
		if st.Op == nil || conditionalOnFeature(st.Step) {
			continue
		}
		needs, asWritten := stepFeatures(st)
		p.needs |= needs
		p.asWritten |= asWritten
		step := p.steps[st]
		step.role, step.meets = m.follow(st)
		if step.after = m.current; step.role == roleReady {
			step.asks = readinessQuery(st)
		}
		p.several = p.several || len(step.after) > 1
		if op, is := st.Op.(*Command); is && step.role == roleAdmin && step.meets == "" && op.describe() == "CLUSTER MEET" {
			p.asWritten |= feature.Meet // of two real nodes
		}
		if asWritten.Has(feature.Admin) && step.role != roleAdmin {
			m.adminOnly = true
		}
	}
	if forValkey(c) {
		p.needs &^= feature.AtomicMigration // its SYNCSLOTS belongs to MIGRATESLOTS
	}
	p.markSetup(c, steps)
	p.peers = len(m.peers) > 0
	clientVisible := c.Header.Scenario == "" || inScenario(c, clientScenarios...)
	p.portable = clientVisible && !m.exact && !(p.peers && slices.ContainsFunc(steps, dependsOnPuppets))
	p.hookable = p.portable && !m.adminOnly
	for _, st := range steps {
		step := p.steps[st]
		if step.role == roleAdmin && !step.setup {
			p.hookable = false
		}
		if step.role != roleNone {
			continue
		}
		p.hookable = p.hookable && m.formed[st]
		full := len(step.after) == 1 && step.after[0].Slots.Len() == 16384 && len(step.after[0].Migrating) == 0
		p.oneFullNode = p.oneFullNode && full
		p.seesEmptyNode = p.seesEmptyNode || showsTopology.MatchString(st.Step.Text()) ||
			slices.ContainsFunc(st.Step.Expect, clusterDown.MatchString)
	}
	p.anyTopology = p.asWritten == 0 && len(m.current) == 1 && !p.seesEmptyNode
	p.needs |= scenarioFeatures(c, m)
	return p
}

var (
	showsTopology = regexp.MustCompile(`(?i)\bCLUSTER (INFO|NODES|SLOTS|SHARDS|SLOT-STATS)\b|\bsnapshot (\S+ )?(nodes|info|slots|shards|state|members)\b`)
	clusterDown   = regexp.MustCompile(`CLUSTERDOWN`)

	// These show what only puppets bring about: a peer that is silent, a master that sends no data, exact epochs, counts of packets, and
	// the time of a pending ping, which a script compares with the clock.
	askedOfPuppets = regexp.MustCompile(`(?i)\bCLUSTER (LINKS|FAILOVER|BUMPEPOCH|COUNT-FAILURE-REPORTS)\b|\blinks$|'time'.*'nodes'|\|.*cluster_stats_|^\S+ CLUSTER INFO \|( \w+_epoch)+$`)
	shownByPuppets = regexp.MustCompile(`[ ,](fail\??|handshake|noaddr)[ ,]|_p?fail:[1-9]|master_link_status:down|MASTERDOWN|"(connect|connecting|loading|fail)"`)
)

// dependsOnPuppets reports whether a step would be answered differently if real nodes took the place of the puppets.
func dependsOnPuppets(st *Reading) bool {
	return askedOfPuppets.MatchString(st.Step.Text()) || slices.ContainsFunc(st.Step.Expect, shownByPuppets.MatchString)
}

// markSetup finds the steps that only prepare what the case is about: those up to the last start or wait for the cluster, and, where the
// CLUSTER commands are not the point, every one that changes the topology. The last step of a case is never set-up.
func (p *plan) markSetup(c *scenario.Case, steps []*Reading) {
	adminIsMeans := inScenario(c, clientScenarios...) && !inScenario(c, adminScenarios...)
	end, leading := 0, true
	for i, st := range steps[:max(0, len(steps)-1)] {
		step := p.steps[st]
		switch {
		case step.role == roleNone || step.role == roleClaim || step.role == roleSilent:
			leading = false
		case step.role == roleAdmin:
			step.setup = adminIsMeans
		case leading:
			end = i + 1
		}
	}
	for i, st := range steps {
		step := p.steps[st]
		if step.role == roleReady && i >= end {
			step.role = roleNone
		}
		step.setup = step.setup || i < end
		if i > 0 && step.setup && step.changes() {
			p.steps[steps[i-1]].more = p.steps[steps[i-1]].setup
		}
	}
}

// setupMethod is how the topology of a case is built on the target.
type setupMethod int

const (
	asWritten    setupMethod = iota // with the puppets, files and commands of the case
	withCommands                    // with real nodes and Redis's CLUSTER commands
	withHook                        // with real nodes and the user's hook
	asStarted                       // the server's only topology is the one that the case wants
)

// choose returns the method that a target supports, and the missing features that keep it from running the case.
func (p *plan) choose(t feature.Server, hook, canStartPeers bool) (setupMethod, feature.Set) {
	missing, written := p.needs&t.Lacks, p.asWritten&t.Lacks
	noAdmin := t.Lacks.Has(feature.Admin)
	buildable := p.portable && (canStartPeers || !p.peers)
	switch {
	case hook && buildable && p.hookable && (written != 0 || noAdmin):
		return withHook, missing
	case written == 0 && noAdmin && t.StartsFull && p.seesEmptyNode && p.asWritten == 0:
		return asWritten, missing | feature.Admin
	case written == 0:
		return asWritten, missing
	case buildable && !noAdmin && p.several:
		return withCommands, missing | t.Lacks&feature.Meet
	case buildable && !noAdmin:
		return withCommands, missing
	case t.StartsFull && p.hookable && p.oneFullNode && !p.peers:
		return asStarted, missing
	case buildable:
		return asWritten, missing | feature.Admin // this feature alone would suffice
	default:
		return asWritten, missing | written
	}
}
