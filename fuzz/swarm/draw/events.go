package draw

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/fuzz/swarm/reach"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/oracle"
)

// event is something that happens while clients work. An event with a duration calls meanwhile, so that events can overlap.
type event struct {
	name string
	// weight is how often it is drawn. Those that take seconds have less, and those that few set-ups allow have more.
	weight int
	// most is how often it happens in an episode. Zero means its weight.
	most int
	// It needs a node with this role, a command, features and capabilities. Each may be zero.
	node     trace.Role
	command  string
	features feature.Set
	caps     oracle.Capabilities
	// appendOnly is set if the nodes must have started with an append-only file.
	appendOnly bool
	// allowed, if not nil, is a further condition.
	allowed func(*drive.Server) bool
	// directives lists substrings of the names of the directives that affect the event.
	directives string
	// loses is set if a cluster may then lose writes, and moves if it hands the keys to another node, which must lose none.
	loses, moves bool
	// slow is set if it may wait for seconds, and virtual if only episodes in virtual time have it.
	slow, virtual bool
	// damages is set if it needs the damaged payloads, which only a campaign without a reference has.
	damages bool
	// add adds the event's steps, and the checks that it took effect.
	add func(*episode)
}

// occurrence is an event in a trace.
type occurrence struct {
	*event
	*reach.Event
	// nodes are the nodes that the event holds in a transient state.
	nodes []trace.Role
}

func events() []*event {
	return slices.Concat(clientEvents, nodeEvents, clusterEvents, replicaEvents, []*event{longWait, automaticFailover})
}

// setting returns the condition that CONFIG SET takes some directives.
func setting(names ...string) func(*drive.Server) bool {
	return func(s *drive.Server) bool {
		return !slices.ContainsFunc(names, func(name string) bool { return !sets(s, name) })
	}
}

func (v event) fits(shape []trace.Role) bool { return v.node == "" || slices.Contains(shape, v.node) }

func (v event) allowedBy(s *drive.Server) bool {
	hasCommand := v.command == "" || s.Has(v.command)
	isAble := s.Lacks&v.features == 0 && s.Driver.Capabilities().Has(v.caps)
	return hasCommand && isAble && (v.allowed == nil || v.allowed(s))
}

func keepsFile(s *drive.Server) bool { return restarts(s) && sets(s, "appendonly") }

func restarts(s *drive.Server) bool { return s.Can(drive.Return) }

// cancelsShutdown reports whether SHUTDOWN takes arguments, so that it may have ABORT.
func cancelsShutdown(s *drive.Server) bool {
	return s.Catalog.ByName["shutdown"].Arity != 1 && restarts(s)
}

func failsOver(s *drive.Server) bool {
	return !s.Lacks.Has(feature.Failover) || s.Managed() && s.Can(drive.Promotion)
}

func migrates(s *drive.Server) bool {
	if s.Managed() {
		return s.Can(drive.After(trace.AfterMigration, false))
	}
	command, imports := s.Migration("")
	return command != nil && !(imports && s.Lacks.Has(feature.AtomicMigration))
}

func (e *episode) drawEvents() {
	for _, v := range e.events {
		takesTooLong := e.spins && v.slow || v.virtual && !e.Virtual
		lacksFile := v.appendOnly && !e.AppendOnly()
		if v.fits(e.Setup.Nodes) && !takesTooLong && !lacksFile {
			e.possible = append(e.possible, slices.Repeat([]*event{v}, e.weightOf(v))...)
		}
	}
	for range pick(e, eventCounts...) {
		e.chosenEvents = append(e.chosenEvents, pick(e, e.possible...))
	}
	named := slices.DeleteFunc(slices.Clone(e.possible), func(v *event) bool { return !e.favored.bearsOn(v) })
	if len(named) > 0 && e.Chance(favoredChance) {
		e.chosenEvents = append(e.chosenEvents, pick(e, named...))
	}
	if at := slices.IndexFunc(e.chosenEvents, func(v *event) bool { return v.moves }); at >= 0 && !e.FailsOver() && e.Chance(keepsWritesChance) {
		e.keepWritesThrough(e.chosenEvents[at])
	}
}

// weightOf evens the events out in virtual time, where waiting costs little.
func (e *episode) weightOf(v *event) int {
	if e.Virtual {
		return max(v.weight, leastVirtualWeight)
	}
	return v.weight
}

// keepWritesThrough makes a failover or a migration the only disruption of the episode, so that lost writes are checked.
func (e *episode) keepWritesThrough(only *event) {
	e.keepsWrites, e.counts, e.reshapes = true, true, false
	disrupts := func(v *event) bool { return v != only && (v.loses || v.moves) }
	e.chosenEvents, e.possible = slices.DeleteFunc(e.chosenEvents, disrupts), slices.DeleteFunc(e.possible, disrupts)
}

// happen adds an event. The rare ones, which are slow, come only once or twice.
func (e *episode) happen(v *event) {
	token := reach.EventToken(v.name)
	if e.sent[token] >= cmp.Or(v.most, v.weight) || len(e.plan.Events) == maxEvents {
		return
	}
	e.sent[token]++
	o := &occurrence{event: v, Event: &reach.Event{Name: v.name}}
	for _, n := range e.watched() {
		marks, _ := e.queryNodeState(n, "")
		o.Before = append(o.Before, marks...)
	}
	e.count()
	e.plan.Events, e.underway = append(e.plan.Events, o.Event), append(e.underway, o)
	o.First = len(e.Steps)
	v.add(e)
	e.underway = e.underway[:len(e.underway)-1]
}

// watched returns the node that serves the keys, and the nodes that an event holds in a transient state.
func (e *episode) watched() []trace.Role {
	nodes := []trace.Role{e.serving}
	for _, o := range e.underway {
		nodes = append(nodes, o.nodes...)
	}
	return slices.Compact(slices.Sorted(slices.Values(nodes)))
}

// meanwhile adds what happens during an event, which may hold some nodes in a state.
func (e *episode) meanwhile(held ...trace.Role) {
	o := e.underway[len(e.underway)-1]
	o.nodes = held
	var causes []string
	for _, n := range held {
		causes = append(causes, e.aimAtNode(n, fmt.Sprint(o.name, ", serving: ", n == e.serving))...)
	}
	e.traffic(pick(e, batchesMeanwhile...))
	e.count()
	if len(e.underway) < maxNesting && e.Chance(nestedChance) {
		e.happen(e.eventWithin(causes))
		e.traffic(pick(e, batchesBetween...))
	}
	for _, n := range held {
		e.queryNodeState(n, "")
	}
}

// someNode returns a node, mostly one that has the hot keys.
func (e *episode) someNode() trace.Role {
	if n := pick(e, e.serving, e.serving, e.backup, e.backup, pick(e, e.Setup.Nodes...)); e.Has(n) {
		return n
	}
	return e.serving
}
