package plan

import (
	"slices"

	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/observe/topology"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/slot"
)

// Event is something that happens to a formed cluster, such as the death of a node. Redis's nodes deal with an event themselves. Other servers
// leave that to their topology hook, the user's command that gives nodes a topology.
type Event int

// These are the events.
const (
	EventNone      Event = iota // the step runs as written
	EventPrepare                // the step only prepares Redis for a later event, and is left out
	EventDeath                  // the step kills a node, which keeps its slots
	EventReturn                 // the step restarts a node, which gets the topology again unless the step says hook=no
	EventPromotion              // the step makes a replica swap roles with its master; the hook does that instead
)

// shownByDetection matches the replies that only occur if nodes detect each other's failures.
var shownByDetection = lazyre.New(`disconnected|CLUSTERDOWN|cluster_state:fail|` + shownByPuppets.String())

// followEvents marks the steps at which a node dies, returns or is promoted. It reports true if the case has such events, and the topology hook can
// also replace each of the case's administrative commands.
func (p *Plan) followEvents() bool {
	var current topology.Topology // nil before the first event
	dead, preparing := map[string]bool{}, false
	for _, st := range p.c.Steps {
		step := p.steps[st]
		event, node := eventOf(st)
		if !hookCanFollow(st, step.Role, event) {
			return false
		}
		if step.changes() && current != nil { // the step's topology does not account for earlier events
			return false
		}
		if event == EventNone {
			continue
		}
		step.Event, preparing = event, event == EventPrepare
		if preparing {
			continue
		}
		if current == nil {
			current = step.Before.Clone()
		}
		dead[node] = event == EventDeath
		if event == EventDeath || restartsUnaided(st) { // the topology hook is not called for these events
			continue
		}
		if event == EventPromotion && !promote(current, node) {
			return false
		}
		var complete bool
		if step.Running, complete = without(current, dead); !complete {
			return false
		}
	}
	return current != nil && !preparing
}

// hookCanFollow reports whether a step keeps its meaning in a cluster that a hook manages.
func hookCanFollow(st *verb.Reading, role Role, event Event) bool {
	if slices.ContainsFunc(st.Step.Expect, shownByDetection.MatchString) {
		return false // nodes under a hook do not detect failures
	}
	if event != EventNone {
		return len(st.Step.Conds) == 0 // after an event that may be skipped, the topology is unknown
	}
	needs, asWritten := stepFeatures(st)
	operates := needs.Has(feature.Failover) || asWritten.Has(feature.Admin)
	return !operates || role == RoleAdmin // the hook replaces only the commands whose topology the model knows
}

func restartsUnaided(st *verb.Reading) bool {
	restart, ok := st.Op.(*verb.Restart)
	return ok && restart.Unaided
}

// eventOf returns the event of a step, and the node that it happens to.
func eventOf(st *verb.Reading) (Event, string) {
	switch op := st.Op.(type) {
	case *verb.Kill:
		return EventDeath, op.Node
	case *verb.Restart:
		return EventReturn, op.Node
	case *verb.Wait:
		if !op.Always && sends(st, "CLUSTER REPLICAS") {
			return EventPrepare, ""
		}
	case *verb.Command:
		switch {
		case !slices.Equal(st.Step.Expect, []string{"+OK"}):
		case sends(st, "CLUSTER SAVECONFIG"):
			return EventPrepare, ""
		case sends(st, "CLUSTER FAILOVER"):
			return EventPromotion, st.Actor
		}
	}
	return EventNone, ""
}

// promote makes a replica the master of its shard. It reports false if the node is no replica, or if a slot is open.
func promote(t topology.Topology, name string) bool {
	replica := t.Node(name)
	open := slices.ContainsFunc(t, func(n topology.Node) bool { return len(n.Migrating)+len(n.Importing) > 0 })
	if replica == nil || replica.Master == "" || open {
		return false
	}
	old, epoch := t.Node(replica.Master), uint64(0)
	for i := range t {
		epoch = max(epoch, t[i].Epoch)
		if t[i].Master == old.Name {
			t[i].Master = name
		}
	}
	replica.Master, replica.Slots, replica.Epoch = "", old.Slots, epoch+1
	old.Master, old.Slots = name, slot.Set{}
	return true
}

// without returns t without the dead nodes, because a hook connects to every node that it is given. complete is false if a master is among the dead
// nodes.
func without(t topology.Topology, dead map[string]bool) (running topology.Topology, complete bool) {
	running = slices.DeleteFunc(t.Clone(), func(n topology.Node) bool { return dead[n.Name] })
	return running, !slices.ContainsFunc(t, func(n topology.Node) bool { return dead[n.Name] && n.Master == "" })
}
