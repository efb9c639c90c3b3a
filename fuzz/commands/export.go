package commands

import (
	"fmt"
	"slices"

	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/scenario/contract"
)

// caseOf returns a self-contained case that sends ops one at a time.
func caseOf(t *cmdgen.Topology, ops []cmdgen.Op, note string, seed uint64) *scenario.Case {
	return pipelinedCase(t, oneAtATime(ops), note, seed)
}

func oneAtATime(ops []cmdgen.Op) []cmdgen.Op {
	single := slices.Clone(ops)
	for i := range single {
		single[i].Last = true
	}
	return single
}

// pipelinedCase returns a self-contained case that sends ops in the same windows as the engine.
func pipelinedCase(t *cmdgen.Topology, ops []cmdgen.Op, note string, seed uint64) *scenario.Case {
	c := &scenario.Case{
		Path:     fmt.Sprintf("fuzz/commands-%d.case", seed),
		Comments: []string{"Found by slotdiff fuzz commands, episode seed " + fmt.Sprint(seed) + ".", note},
	}
	if t.Layout != cmdgen.LayoutPuppets {
		c.Header.Scenario = contract.Full("E003") // the runner replaces puppets only in a scenario that is visible to clients
	}
	words := map[string]scenario.Word{}
	for _, n := range append(cmdgen.PuppetNames[:], cmdgen.NodeName) {
		words[nodeID(n)] = refWord("$" + n + ".id")
	}
	c.Sections = []scenario.Section{{Steps: setupSteps(t)}}
	if steps := streamSteps(ops, actorOf, words); len(steps) > 0 { // a server may fail in the set-up
		c.Sections = append(c.Sections, scenario.Section{Title: "the stream", Steps: steps})
	}
	return c
}

// streamSteps returns the steps that send ops. An argument that is in words is replaced.
func streamSteps(ops []cmdgen.Op, actorOf func(conn int) string, words map[string]scenario.Word) (steps []scenario.Step) {
	first := 0 // the index at which the current window begins
	for i, o := range ops {
		s := scenario.Step{Actor: actorOf(o.Conn)}
		if i == 0 || !joins(ops, first, i-first) {
			endsOne := i-first > 1 && o.Conn == ops[first].Conn && o.Mode == cmdgen.ModeCount
			if first = i; endsOne || i+1 < len(ops) && joins(ops, i, 1) {
				steps = append(steps, scenario.Step{Actor: s.Actor, Words: scenario.Words("window")})
			}
		}
		if o.Mode == cmdgen.ModeAwait {
			if !replyPending(ops[:i], o.Conn) {
				continue // the command that it waits for was dropped
			}
			s.Words = scenario.Words("recv", "within=500ms")
			steps = append(steps, s)
			continue
		}
		if o.Mode == cmdgen.ModeSend {
			s.Words = scenario.Words("send")
		}
		for _, a := range o.Argv {
			w, ok := words[string(a)]
			if !ok {
				w = scenario.Lit(string(a))
			}
			s.Words = append(s.Words, w)
		}
		steps = append(steps, s)
		if o.Blocked {
			steps = append(steps, scenario.Step{
				Actor: "wait", Words: scenario.Words(cmdgen.NodeName, "within=3s"),
				Input: []string{"INFO clients | blocked_clients"}, Expect: []string{"blocked_clients:1"},
			})
		}
	}
	return steps
}

// replyPending reports whether some reply on a connection has not been awaited yet.
func replyPending(ops []cmdgen.Op, conn int) bool {
	open := 0
	for _, o := range ops {
		if o.Conn == conn && o.Mode == cmdgen.ModeSend {
			open++
		}
		if o.Conn == conn && o.Mode == cmdgen.ModeAwait {
			open--
		}
	}
	return open > 0
}
