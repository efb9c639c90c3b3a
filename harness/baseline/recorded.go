package baseline

import (
	"slices"

	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/harness/witness"
	"github.com/slotdiff/slotdiff/harness/witness/panel"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// A built-in baseline accepts in a case what its server was recorded to answer there. Its list adds what no recording can say: missing
// features, mixed clusters, and what the fuzzers find.

// openRecorded adds the recorded answers of the server that a built-in list is about.
func (b *Baseline) openRecorded(list *Differences) error {
	if !slices.Contains(witness.BuiltIn(), list.Name()) {
		return nil // the cases themselves hold its answers
	}
	set, err := witness.Open(list.Name())
	b.recorded = append(b.recorded, set)
	return err
}

// AllowsUnrecorded reports whether a built-in list lets the target answer like another server than the reference. Nothing says what that server
// would show in a snapshot, or answer to the packet matrix in a campaign, so those are left out and counted. b may be nil.
func (b *Baseline) AllowsUnrecorded() bool {
	if b == nil || b.ReferenceKind == refkind.OtherBuild {
		return false
	}
	return slices.ContainsFunc(b.lists, func(d *Differences) bool {
		return slices.Contains(b.builtIn, d) && !d.Covers(b.reference.Product, b.reference.Version)
	})
}

// Recordings returns the answers that the built-in baselines in use accept in a case.
func (b *Baseline) Recordings(c *scenario.Case) []*panel.Recording { return b.recorded.Of(c) }

// OmitIn returns what the lists leave out of the packets of a case. A built-in list omits nothing where its server's packets are recorded.
func (b *Baseline) OmitIn(c *scenario.Case) (o bus.Omit) {
	recorded := c.Mix == nil && b.Recordings(c) != nil
	for _, d := range b.lists {
		if recorded && slices.Contains(b.builtIn, d) {
			continue
		}
		for _, e := range d.Omits {
			o = o.Join(e.Omit)
		}
	}
	return o
}

// acceptRecorded accepts the causes of a step that a server of a built-in baseline has there too, with the same values.
func (b *Baseline) acceptRecorded(c *scenario.Case, res *verdict.Result, step *verdict.Step, found []verdict.Cause) {
	number := stepNumber(c, step)
	for _, r := range b.Recordings(c) {
		if step.Target.FaultKind() == verdict.FaultInvariant &&
			r.End == (panel.End{Step: number, Kind: panel.Fails, Reason: runner.RecordedFault(step.Target.Fault)}) {
			for i := range found {
				found[i].Known, found[i].Ends = verdict.Acceptance(r.Server.Short()+" breaks the same invariant"), true
			}
		}
		lines, differs := r.Answers[number]
		if !differs || step.Target == nil || step.Faulty() {
			continue
		}
		exact := slices.Equal(lines, step.Target.Lines)
		var theirs []verdict.Cause
		if !exact {
			recorded := *step
			recorded.Target = &verdict.Answer{Lines: lines, Raw: lines}
			theirs = cause.Parts(c, res, &recorded)
		}
		for i, v := range found {
			isSame := func(t verdict.Cause) bool { return t.Key == v.Key && t.Exact == v.Exact && t.Value == v.Value }
			if exact || slices.ContainsFunc(theirs, isSame) {
				found[i].Known = verdict.Acceptance(r.Server.Short() + " answers the same")
			}
		}
	}
}

// stepNumber returns the number of a step, from 1. The checks at the end come after the last step.
func stepNumber(c *scenario.Case, step *verdict.Step) int {
	steps := c.StepList()
	if i := slices.IndexFunc(steps, func(st *scenario.Step) bool { return st.Line == step.Line }); i >= 0 {
		return i + 1
	}
	return len(steps) + 1
}
