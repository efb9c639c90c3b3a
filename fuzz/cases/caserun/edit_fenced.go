package caserun

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// Fenced returns a single-node mutant with a fence after every complete packet that is followed by another actor's step. Without the fence,
// the node may process that step first. Fenced returns nil if no fence is needed, the case does not have exactly one node, or the result is
// invalid.
func Fenced(c *scenario.Case) *scenario.Case {
	nodes, steps := ActorsOf(c, "node"), c.StepList()
	if len(nodes) != 1 {
		return nil
	}
	sent := map[int][]byte{} // by line
	for _, p := range verb.Packets(c) {
		sent[p.Step.Line] = p.Frame
	}
	out := *c
	out.Sections = []scenario.Section{{}}
	sec := &out.Sections[0]
	for i, st := range steps {
		sec.Steps = append(sec.Steps, *st)
		one, rest, err := guard.CutFrame(bus.CutFrame, sent[st.Line])
		isOneFrame := one != nil && err == nil && len(rest) == 0
		actorChanges := i+1 < len(steps) && steps[i+1].Actor != st.Actor
		if !isOneFrame || st.Words[0].String() != "send" || !actorChanges {
			continue
		}
		words := scenario.Words("fence", nodes[0], "within=2s")
		if at := slices.IndexFunc(st.Words, func(w scenario.Word) bool { return strings.HasPrefix(w.String(), "link=") }); at >= 0 {
			words = append(words, st.Words[at])
		}
		sec.Steps = append(sec.Steps, scenario.Step{Actor: st.Actor, Words: words})
	}
	if len(sec.Steps) == len(steps) {
		return nil
	}
	sound, err := verb.Validate(&out)
	if err != nil {
		return nil
	}
	return sound
}
