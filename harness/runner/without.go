package runner

import (
	"context"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/matrix"
	"github.com/slotdiff/slotdiff/harness/step/plan"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// maxRepeats limits how often a case is repeated to get past a step that has ended it, each time with one more step left out. A sheet has no limit,
// because its repetition continues after the row that has ended it.
const maxRepeats = 8

// without returns a repetition of the case c that leaves out whatever made the given steps fail, so that one problem does not hide the next
// ([judge.Pair].Without). It returns nil if there is nothing more to leave out, or if the case has been repeated too often.
func (cfg attempt) without(c *scenario.Case, steps []*verdict.Step) *judge.Case {
	read, before := verb.Read(c), cfg
	cfg.leftOut = slices.Clone(cfg.leftOut)
	for _, step := range steps {
		at := slices.IndexFunc(read, func(st *verb.Reading) bool { return st.Step.Line == step.Line })
		switch op := read[at].Op.(type) {
		case *verb.StartNode:
			for _, st := range read {
				if st == read[at] || st.Actor == op.Name || slices.Contains(verb.NodesOf(st.Op), op.Name) {
					cfg.leftOut = append(cfg.leftOut, st.Step.Line)
				}
			}
		case *verb.Row:
			for _, st := range read[:at+1] {
				if verb.Has[*verb.Row](st) {
					cfg.leftOut = append(cfg.leftOut, st.Step.Line)
				}
			}
		default:
			if _, isCommand := op.(*verb.Command); step.Faulty() || isCommand {
				cfg.leftOut = append(cfg.leftOut, cfg.trigger(read[:at+1]))
			}
			cfg.judgesEnd = cfg.judgesEnd || !step.Faulty()
		}
	}
	same := len(cfg.leftOut) == len(before.leftOut) && cfg.judgesEnd == before.judgesEnd
	starts := slices.ContainsFunc(read, func(st *verb.Reading) bool {
		return verb.Has[*verb.StartNode](st) && !slices.Contains(cfg.leftOut, st.Step.Line)
	})
	if cfg.repeats++; same || !starts || cfg.FailFast || cfg.repeats > maxRepeats && !matrix.IsSheet(c) {
		return nil
	}
	return cfg.repetition(c)
}

// Decide runs a case of two builds, has the judge rule on it, and returns the result that counts, as [RunAll] does. confirmed, which may be nil,
// reports whether another case has confirmed a cause. If ctx ends first, whatever has differed so far is unconfirmed.
func Decide(ctx context.Context, c *scenario.Case, cfg Config, confirmed func(key string) bool) *verdict.Result {
	first := Run(ctx, c, cfg)
	if ctx.Err() != nil {
		judge.CutShort(first)
	}
	trial := attempt{Config: cfg}.repetition(c)
	trial.Retries, trial.Confirmed = sampleRuns, confirmed
	return trial.Decide(ctx, first)
}

func (cfg attempt) repetition(c *scenario.Case) *judge.Case {
	own := cfg
	own.Proven, own.retry = nil, true
	trial := &judge.Case{Rerun: func(ctx context.Context) *verdict.Result { return own.run(ctx, c) }}
	cfg.equip(trial, c, cfg.Starts)
	return trial
}

// trigger returns the line of the step to leave out so that the last of steps no longer fails. That may be an earlier step, because a step that waits
// or receives only notices what an earlier one did.
func (cfg attempt) trigger(steps []*verb.Reading) int {
	for _, st := range slices.Backward(steps) {
		switch st.Op.(type) {
		case *verb.Wait, *verb.Agree, *verb.Recv, *verb.Download, *verb.RecvPacket, *verb.ClientRecv, *verb.Accept, *verb.Fence:
		case *verb.StartNode, *verb.StartPuppet:
			return steps[len(steps)-1].Step.Line
		default:
			if !slices.Contains(cfg.leftOut, st.Step.Line) {
				return st.Step.Line
			}
		}
	}
	return steps[len(steps)-1].Step.Line
}

// omit runs the case without the steps on the given lines, for [judge.Pair].Omit. If before is set, it leaves out the last step before those lines
// that changes something instead. That step is never a set-up step, because without its set-up nothing in the case would differ.
func (cfg attempt) omit(ctx context.Context, c *scenario.Case, lines []int, before bool) *verdict.Result {
	parsed := verb.Parse(c)
	at := slices.IndexFunc(parsed.Steps, func(st *verb.Reading) bool { return st.Step.Line == lines[0] })
	if before {
		for at--; at >= 0 && !acts(parsed.Steps[at]); {
			at--
		}
	}
	if at < 0 || cfg.FailFast {
		return nil
	}
	st := parsed.Steps[at]
	if !acts(st) && !verb.Has[*verb.Command](st) || verb.Has[*verb.StartNode](st) || verb.Has[*verb.StartPuppet](st) || before && plan.New(parsed).Of(st).Setup {
		return nil
	}
	cfg.leftOut = append(slices.Clone(cfg.leftOut), st.Step.Line)
	for _, later := range parsed.Steps[at+1:] {
		if !before && later.Verb == st.Verb && slices.Contains(lines, later.Step.Line) {
			cfg.leftOut = append(cfg.leftOut, later.Step.Line)
		}
	}
	cfg.Proven, cfg.retry, cfg.Snapshot, cfg.SkipEnd = nil, true, false, true
	return cfg.run(ctx, c)
}

// acts reports whether a step certainly changes something, instead of only reading. A command counts if it expects a status reply, such as +OK.
func acts(st *verb.Reading) bool {
	switch st.Op.(type) {
	case *verb.Wait, *verb.Agree, *verb.Recv, *verb.Download, *verb.RecvPacket, *verb.ClientRecv, *verb.Accept, *verb.Fence,
		*verb.Snapshot, *verb.FullSnapshot, *verb.Exits:
		return false
	case *verb.Command:
		expected := st.Step.Original()
		return len(expected) > 0 && strings.HasPrefix(expected[0], "+")
	}
	return true
}
