package commands

import (
	"fmt"
	"slices"

	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/scenario/contract"
	"github.com/slotdiff/slotdiff/slot"
)

// discovery locates the command with which an episode first reached a pair of command and reply class.
type discovery struct {
	window, command int
	pair            uint32
}

// These limit a corpus case: the new tokens that it shows, the commands that lead up to each, and how far back those are looked for.
const (
	keepTokens   = 40
	keepBefore   = 3
	keepLookback = 400
)

// corpusCase returns a case of the commands that reached tokens which are new to the engine, each after the last commands on its slot. It
// returns nil if there are none.
func (e *Engine) corpusCase(ep *episode) func() *scenario.Case {
	var ops []cmdgen.Op
	n := 0
	for _, s := range ep.p.discoveries {
		token := ep.p.coverage.name(s.pair)
		if e.reached[token] {
			continue
		}
		e.reached[token] = true
		if n++; n <= keepTokens {
			ops = append(ops, ep.leadingOps(s)...)
		}
	}
	if n == 0 {
		return nil
	}
	c := caseOf(ep.topo, ops, "The commands that first reached a coverage token.", ep.seed)
	point, ok := contract.ScenarioByID("E003")
	if !ok {
		panic("fuzz/commands: no scenario E003")
	}
	c.Header = scenario.Header{
		Scenario: contract.Full("E003"), Contract: point.Row, Anchors: slices.Clone(point.Anchors), Class: contract.Edge,
		Reason: point.Reason, Source: fmt.Sprintf("slotdiff fuzz commands, episode seed %d", ep.seed),
	}
	return func() *scenario.Case { return c }
}

// leadingOps returns the command of a discovery, after the last commands on the same slot.
func (ep *episode) leadingOps(s discovery) []cmdgen.Op {
	w := ep.p.sent[s.window]
	last := cmdgen.Op{Conn: w.Conn, Argv: w.Argv(s.command)}
	out := []cmdgen.Op{last}
	if len(last.Argv) < 2 {
		return out
	}
	about := slot.Of(last.Argv[1])
	left := keepLookback
	at := s.command
	for i := s.window; i >= 0 && left > 0 && len(out) <= keepBefore; i-- {
		w := ep.p.sent[i]
		if i < s.window {
			at = w.Len()
		}
		for at--; at >= 0 && left > 0 && len(out) <= keepBefore; at-- {
			left--
			if w.Mode != cmdgen.ModeCount {
				continue
			}
			if argv := w.Argv(at); len(argv) > 1 && slot.Of(argv[1]) == about {
				out = append(out, cmdgen.Op{Conn: w.Conn, Argv: argv})
			}
		}
	}
	slices.Reverse(out)
	return out
}
