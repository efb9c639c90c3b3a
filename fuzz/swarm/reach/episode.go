package reach

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// Episode is the coverage of one run.
type Episode struct {
	// Commands counts the drawn commands that were answered, and Errors those that got an error.
	Commands, Errors int

	tokens map[string]bool
	// pairs maps each attempted pair to whether it was covered.
	pairs map[pair]bool
	looks []look
}

// pair is a state with the token of a command or an event.
type pair struct{ state, action string }

// look is the result of one state query.
type look struct {
	// step is its index in the trace. subject is the node or the connection that it is about, and question the command.
	step              int
	subject, question string
	mark              int
	cause             string
	states            []string
}

// CommandToken returns the coverage token of a command.
func CommandToken(c *cmdgen.Command) string { return "command:" + c.MaskName() }

// EventToken returns the coverage token of an event.
func EventToken(name string) string { return "event:" + name }

// Read evaluates the run of a drawn trace, from which steps may have been removed after it was drawn.
func Read(p *Plan, res *drive.Result, catalog *cmdgen.Catalog) *Episode {
	e := &Episode{tokens: map[string]bool{}, pairs: map[pair]bool{}}
	steps := res.Trace.Steps
	answers, marked := make([]*drive.Answer, len(steps)), map[int][]byte{}
	for _, c := range res.Clients {
		for i := range c.Answers {
			answers[c.Answers[i].Step-1] = &c.Answers[i]
		}
	}
	for i, a := range answers {
		if s := &steps[i]; s.Mark != 0 && a != nil && !a.Unsure {
			marked[s.Mark] = a.Reply
			e.addLook(i, s, p.marks[s.Mark-1], string(a.Reply))
		}
	}
	during := e.statesDuring(steps)
	for i, a := range answers {
		if a != nil {
			e.addCommand(&steps[i], a, during[i], catalog)
		}
	}
	for _, v := range p.Events {
		e.addEvent(v, v.isShown(marked))
	}
	return e
}

func (e *Episode) addLook(index int, s *trace.Step, m Mark, reply string) {
	if !m.Look {
		return
	}
	l := look{step: index, question: strings.Join(s.Args, " "), mark: s.Mark, cause: m.Cause}
	if s.Is("CLIENT", "INFO") {
		l.subject, l.states = s.Actor(), connectionStates(reply)
	} else {
		l.subject, l.states = string(s.Node), nodeStates(reply)
	}
	for _, state := range l.states {
		e.tokens["state:"+state] = true
	}
	e.looks = append(e.looks, l)
}

// spans yields each state query, narrowed to the states that the next identical query of its subject also reports. end is the step of that next
// query.
func (e *Episode) spans(yield func(lasting look, end int) bool) {
	last := map[[2]string]look{}
	for _, next := range e.looks {
		key := [2]string{next.subject, next.question}
		l := last[key]
		last[key] = next
		l.states = slices.DeleteFunc(slices.Clone(l.states), func(state string) bool { return !slices.Contains(next.states, state) })
		if len(l.states) > 0 && !yield(l, next.step) {
			return
		}
	}
}

// statesDuring returns for each step the states that its node or its connection has reported both before and after it.
func (e *Episode) statesDuring(steps []trace.Step) [][]string {
	during := make([][]string, len(steps))
	for l, end := range e.spans {
		node, conn, _ := strings.Cut(l.subject, "/")
		for i := l.step + 1; i < end; i++ {
			if s := &steps[i]; string(s.Node) == node && (conn == "" || s.Conn == conn) {
				during[i] = append(during[i], l.states...)
			}
		}
	}
	return during
}

// ofState matches the errors with which a server refuses a command because of a state. Such an error still covers the pair of that command and state.
var ofState = lazyre.New(`^-(LOADING|BUSY|OOM|NOPERM|READONLY|MASTERDOWN|ASK|TRYAGAIN|UNBLOCKED) `)

func (e *Episode) addCommand(s *trace.Step, a *drive.Answer, states []string, catalog *cmdgen.Catalog) {
	if s.Mark == 0 {
		e.Commands++
		if a.IsError() {
			e.Errors++
		}
	}
	c := catalog.Named(s.Args)
	if c == nil || !s.IsCommand() || a.Unsure {
		return
	}
	token := CommandToken(c)
	if !a.IsError() {
		e.tokens[token] = true
		if s.Is("CONFIG", "SET") {
			e.tokens["directive:"+s.Args[2]] = true
		}
	}
	e.addPairs(states, token, !a.IsError() || ofState.Match(a.Reply))
}

func (e *Episode) addEvent(v *Event, shown bool) {
	token := EventToken(v.Name)
	if shown {
		e.tokens[token] = true
	}
	for _, before := range e.looks {
		if !slices.Contains(v.Before, before.mark) {
			continue
		}
		e.addPairs(before.states, token, shown)
		for l, end := range e.spans {
			if l.step < before.step && before.step < end {
				e.addPairs(l.states, token, shown)
			}
		}
	}
}

func (e *Episode) addPairs(states []string, action string, met bool) {
	for _, state := range states {
		p := pair{state, action}
		e.pairs[p] = e.pairs[p] || met
	}
}
