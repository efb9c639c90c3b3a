package cause

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/observe/state"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
)

// hasFacts reports whether a step is a full snapshot, or shows counters in the same form. Its text is then the subject of its causes.
func hasFacts(step *verdict.Step) bool { return causekey.Key{Subject: step.Text}.OfFacts() }

// ofSnapshot returns a cause for each kind of fact in which a full snapshot differs. It is not empty.
func ofSnapshot(step *verdict.Step) (out []Cause) {
	for _, d := range state.Differences(step.Want, step.Target.Lines) {
		core := coreOf(step.Text, d.Want.Kind)
		if !slices.ContainsFunc(out, func(c Cause) bool { return c.Core == core }) {
			title := fmt.Sprintf("%s: %s: %s, not %s", step.Text, d.Want.Key(), d.Got.Value, d.Want.Value)
			out = append(out, Cause{Kind: causekey.Divergence, Core: core, Title: title})
		}
	}
	if out == nil {
		return []Cause{{Kind: causekey.Divergence, Core: coreOf(step.Text, "no facts"), Title: step.Text + ": the answer has no facts"}}
	}
	return out
}

// partsOfSnapshot is [Parts] for a full snapshot. The value of a cause covers every fact of its kind that differs.
func partsOfSnapshot(c *scenario.Case, step *verdict.Step) (out []verdict.Cause) {
	values, first := map[string][]string{}, map[string]state.Difference{}
	for _, d := range state.Differences(step.Want, step.Target.Lines) {
		core := coreOf(step.Text, d.Want.Kind)
		if values[core] == nil {
			first[core] = d
		}
		values[core] = append(values[core], d.Got.String())
	}
	for _, found := range ofSnapshot(step) {
		var parts []string
		for _, value := range values[found.Core] {
			parts = append(parts, causekey.Part{Place: stepID(c, step), Size: causekey.Inner, Value: fingerprint(value)}.String())
		}
		out = append(out, verdict.Cause{
			Key: found.Key(), Kind: string(causekey.Divergence), Title: found.Title, Line: step.Line, General: found.Key(),
			Step: stepID(c, step), Value: fingerprint(values[found.Core]...), Parts: strings.Join(parts, " "),
			Subject: step.Text, Want: first[found.Core].Want.Value, Got: first[found.Core].Got.Value,
		})
	}
	return out
}
