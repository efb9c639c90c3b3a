// Package plan derives three things from a parsed case: what the case needs of a driver, a server and the host; which topology it declares; and which
// profile it belongs to. The package reads the typed steps, the header and the recorded answers.
//
// It does not talk to a server: package execute gives a target the topology, and runs the steps.
package plan

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/observe/topology"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/scenario/contract"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// Plan is what the steps of a case say about the server that they need, and about the topology that they declare.
//
// A case declares its topology with puppets, nodes.conf lines and CLUSTER commands. If the point of the case is visible to clients, those steps are
// only a means to it, and a server that lacks Redis's bus, nodes.conf or the commands can be given the same topology in another way.
type Plan struct {
	// Needs are the features without which the case cannot run. asWritten are the further features that its own set-up steps need. The case does
	// without those if its topology is built in another way.
	Needs, asWritten feature.Set
	// Portable is set if real nodes can take the place of the puppets, and CLUSTER commands can take the place of nodes.conf.
	Portable bool
	// hookable is set if the user's topology hook can also take the place of the CLUSTER commands.
	hookable bool
	// HasEvents is set if nodes die, return or are promoted, in a way that the user's topology hook can reproduce. It is not set for a case about
	// replication, whose point is how the server itself handles such events.
	HasEvents bool
	// oneFullNode is set if the only topology that the case uses is a single master with every slot.
	oneFullNode bool
	// seesEmptyNode is set if the answers show that a new node has no slots.
	seesEmptyNode bool
	// AnyTopology is set if any topology will do: the case has one node, never gives that node a topology, and never looks at the topology.
	AnyTopology bool
	// NoFailover is set if the case starts a node with cluster-replica-no-failover yes.
	NoFailover bool
	peers      bool
	// several is set if the topology ever has more than one member.
	several bool

	c     *verb.Case
	topic topic
	steps map[*verb.Reading]*Step
}

// Role is how a step affects the topology.
type Role int

// These are the roles of a step.
const (
	RoleNone   Role = iota // the step runs as written
	RoleNode               // the step starts a node
	RolePeer               // the step starts a puppet
	RoleAdmin              // the step changes the topology with a CLUSTER command
	RoleClaim              // a puppet announces slots that it did not own
	RoleSilent             // a puppet does something that leaves the topology as it is
	RoleReady              // the step waits for the cluster to be formed
)

// Step is the plan for one step.
type Step struct {
	Role Role
	// Setup is set if the step only prepares what the case is about.
	Setup bool
	// Before and After are the topologies before and after the step. They have the nodes of the case, and the puppets that those nodes know.
	Before, After topology.Topology
	// Meets is the puppet that the step introduces to a node.
	Meets string
	// Asks is the command that a step polls with to wait for the cluster to be formed (RoleReady). The wait is skipped on a server that lacks the
	// command.
	Asks client.Missing
	// More is set if this step and the next are both set-up, and the next one changes the topology again.
	More bool
	// Event is the death, return or promotion of a node that the step stands for if the user's hook builds the topology ([WithHook]). It is only
	// for steps of RoleNone.
	Event Event
	// Timer is the line of an earlier command whose timeout, pause or expiry time may still be running, or zero.
	Timer int
	// Running is the topology of the nodes that run after an EventReturn or an EventPromotion.
	Running topology.Topology
}

func (p *Step) changes() bool {
	return p.Role == RoleNode || p.Role == RolePeer || p.Role == RoleAdmin || p.Role == RoleClaim
}

// Declares reports whether the case uses puppets, nodes.conf or administrative CLUSTER commands.
func (p *Plan) Declares() bool { return p.asWritten != 0 }

// Login returns the user and the password of the case, or nil.
func (p *Plan) Login() []string { return p.c.Header.Login }

// Of returns the plan for a step of the case.
func (p *Plan) Of(st *verb.Reading) *Step { return p.steps[st] }

// NewForAnySetUp is [New] for two sides whose topologies are built in the same way. A snapshot as the last step then needs no features, because the
// sides are comparable however they were set up.
func NewForAnySetUp(c *verb.Case) *Plan {
	last := len(c.Steps) - 1
	if last < 0 || !verb.Has[*verb.FullSnapshot](c.Steps[last]) {
		return New(c)
	}
	shorter := *c
	shorter.Steps = c.Steps[:last]
	p := New(&shorter)
	p.steps[c.Steps[last]] = &Step{}
	return p
}

// New follows the steps of a case, without running them.
func New(c *verb.Case) *Plan {
	steps := c.Steps
	p := &Plan{c: c, topic: topics[contract.Short(c.Header.Scenario)], steps: map[*verb.Reading]*Step{}, oneFullNode: true}
	p.Needs = c.Declared.Features | p.topic.needs
	m := newModel()
	if c.Header.Login != nil {
		p.Needs |= feature.ACL
		m.needsExact("a hook and the nodes that replace puppets would not have the password")
	}
	for _, st := range steps {
		p.steps[st] = &Step{}
		ofMatrix := verb.Has[*verb.Columns](st) || verb.Has[*verb.Row](st) // a sheet's step counts even if a condition skips it
		if st.Op == nil || conditionalOnFeature(st.Step) && !ofMatrix {
			continue
		}
		needs, asWritten := stepFeatures(st)
		p.Needs |= needs
		p.asWritten |= asWritten
		step := p.steps[st]
		step.Before = m.current
		step.Role, step.Meets = m.follow(st)
		if step.After = m.current; step.Role == RoleReady {
			step.Asks = readinessQuery(st)
		}
		p.several = p.several || len(step.After) > 1
		if step.Role == RoleAdmin && step.Meets == "" && sends(st, "CLUSTER MEET") {
			p.asWritten |= feature.Meet // a CLUSTER MEET between two real nodes
		}
		if asWritten.Has(feature.Admin) && step.Role != RoleAdmin {
			m.adminOnly = true
		}
	}
	if p.NoFailover = slices.ContainsFunc(steps, startsWithNoFailover); p.NoFailover && slices.ContainsFunc(steps, showsNoFailover) {
		p.Needs |= feature.RedisConf
	}
	if ForValkey(c.Case) {
		p.Needs &^= feature.AtomicMigration // Valkey's CLUSTER SYNCSLOTS is part of its own MIGRATESLOTS
	}
	p.markSetup()
	p.markTimers()
	p.peers = len(m.peers) > 0
	if c.Declared.Features.Has(feature.Bus | feature.NodesConf) {
		m.needsExact("the header asks for it")
	}
	if p.peers && slices.ContainsFunc(steps, dependsOnPuppets) {
		m.needsExact("an answer depends on the puppets")
	}
	declarable := p.topic.forClients && m.whyExact == ""
	p.Portable = declarable && !m.kills
	p.HasEvents = declarable && p.several && !p.peers && !p.topic.replicates && p.followEvents()
	p.hookable = p.Portable && !m.adminOnly || p.HasEvents
	for _, st := range steps {
		step := p.steps[st]
		if step.Role == RoleAdmin && !step.Setup {
			p.hookable = false
		}
		if step.Role != RoleNone {
			continue
		}
		p.hookable = p.hookable && m.formed[st]
		full := len(step.After) == 1 && step.After[0].Slots.Len() == 16384 && len(step.After[0].Migrating) == 0
		p.oneFullNode = p.oneFullNode && full
		p.seesEmptyNode = p.seesEmptyNode || showsTopology(st)
	}
	p.AnyTopology = p.asWritten == 0 && len(m.current) == 1 && !p.seesEmptyNode
	if p.topic.replicates && m.hasReplica {
		p.Needs |= feature.Replication
	}
	return p
}

// showsTopology reports whether the answer to a step depends on which node has which slots.
func showsTopology(st *verb.Reading) bool {
	return sends(st, "CLUSTER INFO", "CLUSTER NODES", "CLUSTER SLOTS", "CLUSTER SHARDS", "CLUSTER SLOT-STATS") ||
		views(st, verb.ViewNodes, verb.ViewInfo, verb.ViewSlots, verb.ViewShards, verb.ViewState, verb.ViewMembers, verb.ViewOwners) ||
		slices.ContainsFunc(st.Step.Expect, func(line string) bool { return strings.Contains(line, "CLUSTERDOWN") })
}

// shownByPuppets matches the replies that show a silent peer or a master that sends no data. Puppets cause such replies, and healthy real nodes in
// their place would not.
var shownByPuppets = lazyre.New(`[ ,](fail\??|handshake|noaddr)[ ,]|_p?fail:[1-9]|master_link_status:down|MASTERDOWN|"(connect|connecting|loading|fail)"`)

// dependsOnPuppets reports whether a step would be answered differently if real nodes took the place of the puppets. A case that depends
// on them in another way, such as inside a script, says so with `needs: bus nodes-conf`.
func dependsOnPuppets(st *verb.Reading) bool {
	return sends(st, "CLUSTER LINKS", "CLUSTER FAILOVER", "CLUSTER BUMPEPOCH", "CLUSTER COUNT-FAILURE-REPORTS") || views(st, verb.ViewLinks) ||
		selectsExactNumbers(st) || slices.ContainsFunc(st.Step.Expect, shownByPuppets.MatchString)
}

// selectsExactNumbers reports whether the filter of a step ("| FIELD ...") keeps a count of packets, or whether the step is a command CLUSTER INFO
// whose filter keeps nothing but epochs. Real nodes would show other numbers there than puppets do.
func selectsExactNumbers(st *verb.Reading) bool {
	q := verb.QuestionOf(st.Op)
	if q == nil || len(q.Fields) == 0 {
		return false
	}
	onlyEpochs := verb.Has[*verb.Command](st) && sends(st, "CLUSTER INFO")
	for _, field := range q.Fields {
		if strings.HasPrefix(field, "cluster_stats_") {
			return true
		}
		onlyEpochs = onlyEpochs && strings.HasSuffix(field, "_epoch")
	}
	return onlyEpochs
}

// markSetup finds the steps that only prepare what the case is about. These are the leading steps up to the last start of an actor or wait for the
// cluster. If the CLUSTER commands are not the point of the case, each such command that changes the topology is set-up too. The last step of a case
// is never set-up.
func (p *Plan) markSetup() {
	steps, adminIsMeans := p.c.Steps, p.topic.forClients && !p.topic.aboutAdmin
	end, leading := 0, true
	for i, st := range steps[:max(0, len(steps)-1)] {
		step := p.steps[st]
		switch {
		case step.Role == RoleNone || step.Role == RoleClaim || step.Role == RoleSilent:
			leading = false
		case step.Role == RoleAdmin:
			step.Setup = adminIsMeans
		case leading:
			end = i + 1
		}
	}
	for i, st := range steps {
		step := p.steps[st]
		if step.Role == RoleReady && i >= end {
			step.Role = RoleNone
		}
		step.Setup = step.Setup || i < end
		if i > 0 && step.Setup && step.changes() {
			p.steps[steps[i-1]].More = p.steps[steps[i-1]].Setup
		}
	}
}

// Method is how the topology of a case is built on the target.
type Method int

// These are the methods.
const (
	AsWritten    Method = iota // with the puppets, files and commands of the case
	WithCommands               // with real nodes and Redis's CLUSTER commands
	WithHook                   // with real nodes and the user's hook
	AsStarted                  // the server's only topology is the one that the case wants
)

// Choose returns a way to build the case's topology that the target t supports, and the missing features that keep the target from running the
// case.
func (p *Plan) Choose(t feature.Server, hook, canStartPeers bool) (Method, feature.Set) {
	missing, written := p.Needs&t.Lacks, p.asWritten&t.Lacks
	noAdmin := t.Lacks.Has(feature.Admin)
	buildable := p.Portable && (canStartPeers || !p.peers)
	switch {
	case hook && p.HasEvents && p.hookable && (written != 0 || noAdmin):
		return WithHook, missing &^ feature.Failover
	case hook && buildable && p.hookable && (written != 0 || noAdmin):
		return WithHook, missing
	case written == 0 && noAdmin && t.StartsFull && p.seesEmptyNode && p.asWritten == 0:
		return AsWritten, missing | feature.Admin
	case written == 0:
		return AsWritten, missing
	case buildable && !noAdmin && p.several:
		return WithCommands, missing | t.Lacks&feature.Meet
	case buildable && !noAdmin:
		return WithCommands, missing
	case t.StartsFull && p.hookable && p.oneFullNode && !p.peers:
		return AsStarted, missing
	case buildable:
		return AsWritten, missing | feature.Admin // with the CLUSTER commands alone, the case could run
	default:
		return AsWritten, missing | written
	}
}
