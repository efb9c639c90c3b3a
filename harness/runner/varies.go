package runner

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/slotdiff/slotdiff/harness/runner/internal/compare"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/harness/judge"
)

// sampleRuns is how many runs of the oracle a round of the judge has.
const sampleRuns = 3

// excuseVarying makes a failure inconclusive if the target differs only where the oracle's own answers differ from run to run. It is for
// users' cases: those of the suite are known to be stable, and a young target fails hundreds of them.
func excuseVarying(ctx context.Context, c *scenario.Case, cfg Config, res *verdict.Result) {
	if res.Verdict != verdict.Fail || cfg.Oracle == nil || cfg.Explore || !c.Loose && c.Header.Scenario != "" && c.Header.Recorded != "" {
		return
	}
	at := slices.IndexFunc(res.Steps, func(s verdict.Step) bool { return s.Verdict == verdict.Fail })
	if at < 0 || res.Steps[at].Faulty() || res.Steps[at].Oracle == nil || res.Steps[at].Target == nil {
		return
	}
	step := &res.Steps[at]
	prefix := c.Clone()
	prefix.Keep(func(_ int, s *scenario.Step) bool { return s.Line <= step.Line })
	alone := Config{Oracle: cfg.Oracle, Seed: cfg.Seed, Mode: "strict", Omit: cfg.Omit, SkipEnd: true, starts: cfg.starts}
	var other atomic.Pointer[[]string]
	trial := judge.Trial{
		Seen: judge.Run{Hit: true, Reference: step.Oracle.Given(), Target: step.Target.Given()}, Runs: sampleRuns, Parallel: sampleRuns,
		Control: func(ctx context.Context, _ int, _ bool) judge.Run {
			answer := OracleAnswer(Run(ctx, prefix, alone), step.Line).Given()
			if answer != nil && !slices.Equal(answer, step.Oracle.Lines) {
				other.Store(&answer)
			}
			return judge.Run{Reference: answer}
		},
	}
	if trial.Confirm(ctx).Noise == 0 {
		return
	}
	step.Verdict, res.Verdict, res.Reason = verdict.Unknown, verdict.Unknown, ""
	res.Causes = slices.DeleteFunc(res.Causes, func(c verdict.Cause) bool { return c.Line == step.Line })
	res.Cause = fmt.Sprintf("line %d: the answer varies on the oracle too: another run %s; slotdiff record suggests a mask or a wait",
		step.Line, compare.FirstDifference(step.Oracle.Lines, *other.Load()))
}

// Repeat runs a case several times, at most four at once.
func Repeat(ctx context.Context, c *scenario.Case, cfg Config, times int) []*verdict.Result {
	return judge.Repeat(context.WithoutCancel(ctx), times, 4, func(int) *verdict.Result { return Run(ctx, c, cfg) })
}

// OracleAnswer returns the oracle's answer to the step on a line, or nil if that step did not run.
func OracleAnswer(r *verdict.Result, line int) *verdict.Answer {
	for i := range r.Steps {
		if r.Steps[i].Line == line {
			return r.Steps[i].Oracle
		}
	}
	return nil
}
