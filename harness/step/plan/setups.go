package plan

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/observe/topology"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/slot"
)

// SetUp is something that a case sets up before it can compare anything: its topology, or a node with certain redis.conf directives.
type SetUp struct {
	// Kind is equal for set-ups that are so alike that a server which manages one of them can be expected to manage the others.
	Kind string
	// Cost ranks the set-ups of one kind. It is lower for a set-up that is quicker, and less likely to fail for a reason outside its kind.
	Cost int
	// Until is the line of the set-up's last step.
	Until int
}

// SetUps returns what the case sets up if its topology is built with the given method.
func (p *Plan) SetUps(method Method) (out []SetUp) {
	whole, traits, builds := SetUp{}, map[string]bool{}, 0
	for _, st := range p.c.Steps {
		step := p.steps[st]
		if method == AsWritten && !step.Setup {
			break // a set-up step after this one may depend on the ordinary steps before it
		}
		if step.Role == RoleNone {
			continue
		}
		whole.Until = st.Step.Line
		whole.Cost++
		if names := ownDirectives(st); names != nil {
			out = append(out, SetUp{Kind: "directives " + strings.Join(names, " "), Cost: whole.Cost, Until: st.Step.Line})
			whole.Cost += len(p.c.Steps) // rank it last, because these directives could make the topology fail
		}
		if knowsNodeWithoutAddress(st) {
			whole.Cost += len(p.c.Steps) // rank it last, because Valkey takes such a node for failed, and its cluster then never comes up
		}
		if step.Setup && (step.Role == RoleReady || step.Role == RoleAdmin && method != WithHook) {
			traits[stepTrait(st)] = true
		}
		if step.changes() && method != AsWritten && !step.More {
			traits[topologyTrait(step.After, builds > 0)] = true
			builds++
		}
	}
	if whole.Until == 0 {
		return out
	}
	if method == AsWritten {
		traits[fmt.Sprint(p.asWritten, " ", p.several)] = true
	}
	whole.Kind = fmt.Sprint("topology ", method, slices.Sorted(maps.Keys(traits)))
	return append(out, whole)
}

// ownDirectives returns the names of the redis.conf directives that a step starts a node with, except for those that only tune a server.
func ownDirectives(st *verb.Reading) (names []string) {
	if op, ok := st.Op.(*verb.StartNode); ok {
		for _, d := range op.Directives {
			if !IsTuning(d.Key, d.Value.String()) {
				names = append(names, d.Key)
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// knowsNodeWithoutAddress reports whether a step starts a node whose nodes.conf has a node with the flag noaddr.
func knowsNodeWithoutAddress(st *verb.Reading) bool {
	op, ok := st.Op.(*verb.StartNode)
	return ok && slices.ContainsFunc(op.Lines, func(line string) bool { return strings.Contains(line, "noaddr") })
}

// stepTrait describes a set-up step for [SetUp].Kind: its command, and whether it waits for a cluster that is down.
func stepTrait(st *verb.Reading) string {
	return fmt.Sprint(verb.Label(st), slices.Contains(st.Step.Expect, "cluster_state:fail"))
}

// topologyTrait describes a topology for [SetUp].Kind: whether it has several nodes, all slots, replicas, open slots and host names.
// rebuilt is set if the nodes had another topology before.
func topologyTrait(t topology.Topology, rebuilt bool) string {
	var served slot.Set
	var replica, open, named bool
	for _, n := range t {
		served = served.Union(&n.Slots)
		replica, named = replica || n.Master != "", named || n.Hostname != ""
		open = open || len(n.Migrating)+len(n.Importing) > 0
	}
	return fmt.Sprint(rebuilt, len(t) > 1, served == slot.Full(), replica, open, named)
}
