package draw

import (
	"slices"

	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/reach"
)

// Clue is what may have made a server run a changed line of its source: the commands, redis.conf directives and events of one step. Later episodes
// repeat a clue to reach that line again. The zero value is empty.
type Clue struct {
	nodes []trace.Role
	start [][2]string
	// directives are the redis.conf directives that have been set on all nodes.
	directives [][2]string
	// calls are the commands that have reached the server in one write.
	calls  [][]string
	events []string
	// checks has operations of [trace.Check], if the line has run after the steps.
	checks []string
}

// Calls returns how many commands may have run the line.
func (c Clue) Calls() int { return len(c.calls) }

// ClueAt returns the clue of a step. Steps count from 1. Zero stands for the time before the first step, and a number beyond the last step stands for
// the final checks.
func ClueAt(t *trace.Trace, plan *reach.Plan, step int) Clue {
	c, afterSteps := Clue{nodes: t.Nodes, start: t.Start}, step > len(t.Steps)
	done := t.Steps[:min(step, len(t.Steps))]
	for _, s := range done {
		if s.Node == trace.All && s.Is("CONFIG", "SET") && len(s.Args) == 4 {
			c.directives = slices.DeleteFunc(c.directives, func(d [2]string) bool { return d[0] == s.Args[2] })
			c.directives = append(c.directives, [2]string{s.Args[2], s.Args[3]})
		} else if s.Verb == trace.Check && afterSteps {
			c.checks = append(c.checks, s.Args[0])
		}
	}
	for _, v := range plan.Events {
		if v.First < step && (step <= v.End || afterSteps) {
			c.events = append(c.events, v.Name)
		}
	}
	if step > 0 && !afterSteps {
		c.calls = lastWrite(done)
	}
	return c
}

// lastWrite returns the commands that the last step has sent, including those that its connection had held back.
func lastWrite(steps []trace.Step) (calls [][]string) {
	last := &steps[len(steps)-1]
	for i := len(steps) - 1; i >= 0; i-- {
		s := &steps[i]
		if s.Node != last.Node || s.Conn != last.Conn {
			continue
		}
		if isHeld := s.Verb == trace.Queue || s.Verb == trace.Call || s.Verb == trace.Tear; !isHeld && s != last {
			break
		}
		if s.IsCommand() {
			calls = append(calls, s.Args)
		}
	}
	return calls
}

// keptCall is a command of a [Clue] that an act (one phase of an episode) repeats, with the options that its new calls should have.
type keptCall struct {
	cmdgen.Drawable
	options []string
}

// keepCalls chooses which calls of the episode's [Clue] an act (one phase of the episode) repeats, and returns their commands.
func (e *episode) keepCalls() (commands []cmdgen.Drawable) {
	e.kept = nil
	if e.clue.calls == nil {
		return nil
	}
	for _, i := range e.Perm(len(e.clue.calls)) {
		call := e.clue.calls[i]
		named := e.Target.Catalog.Named(call)
		if named == nil {
			continue
		}
		if c, isDrawn := e.byName[named.Name]; isDrawn && len(commands) < keptPerAct {
			options := slices.DeleteFunc(c.Keywords(), func(word string) bool { return !slices.Contains(call[1:], word) })
			e.kept, commands = append(e.kept, keptCall{c, some(e, keptOptionChance, options)}), append(commands, c)
		}
	}
	return commands
}

// keptCall returns, with the probability keptCallChance, one of the commands of the episode's [Clue] with new arguments. Otherwise it returns nil.
func (e *episode) keptCall() (best []string) {
	if e.kept == nil || !e.Chance(keptCallChance) {
		return nil
	}
	k := pick(e, e.kept...)
	if !e.admit(k.Drawable) {
		return nil
	}
	e.stuck = e.stuck || k.Blocks || listens.MatchString(k.Name)
	defer func(usual float64) { e.Optional = usual }(e.Optional)
	fewest := len(k.options) + 1
	for try := 0; try < optionTries && fewest > 0; try++ {
		call := e.Call(k.Drawable)
		missing := slices.DeleteFunc(slices.Clone(k.options), func(word string) bool { return slices.Contains(call, word) })
		if len(missing) < fewest {
			best, fewest = call, len(missing)
		}
		e.Optional = pick(e, optionalChances...)
	}
	return best
}

// keepDirectives sets a random majority of the redis.conf directives in the episode's [Clue] to the values that they had there.
func (e *episode) keepDirectives() {
	for _, d := range some(e, keptChance, e.clue.directives) {
		if slices.ContainsFunc(e.directives, func(known directive) bool { return known.name == d[0] }) { // a mixed cluster has fewer directives
			e.set(trace.All, d[0], d[1])
		}
	}
}

// keepEvents adds most events of the episode's [Clue] to the events that were chosen at random.
func (e *episode) keepEvents() {
	for _, name := range some(e, keptChance, e.clue.events) {
		if at := slices.IndexFunc(e.possible, func(v *event) bool { return v.name == name }); at >= 0 {
			e.chosenEvents = append(e.chosenEvents, e.possible[at])
		}
	}
}
