package runner

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/harness/mask"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// The oracle repeats a failed case in up to sampleRounds rounds of sampleRuns concurrent runs.
const sampleRounds, sampleRuns = 2, 3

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
	answers := [][]string{step.Oracle.Lines}
	for range sampleRounds {
		for _, r := range Repeat(ctx, prefix, alone, sampleRuns) {
			if a := OracleAnswer(r, step.Line); a != nil && a.Fault == nil {
				answers = append(answers, a.Lines)
			}
		}
		if !withinVariation(answers, step.Target.Lines) {
			continue
		}
		other := slices.IndexFunc(answers, func(a []string) bool { return !slices.Equal(a, answers[0]) })
		step.Verdict, res.Verdict, res.Reason = verdict.Unknown, verdict.Unknown, ""
		res.Causes = slices.DeleteFunc(res.Causes, func(c verdict.Cause) bool { return c.Line == step.Line })
		res.Cause = fmt.Sprintf("line %d: the answer varies on the oracle too: another run %s; slotdiff record suggests a mask or a wait",
			step.Line, firstDifference(answers[0], answers[other]))
		return
	}
}

// withinVariation reports whether the answers vary, and got differs from them only where they do.
func withinVariation(answers [][]string, got []string) bool {
	isError := func(a []string) bool { return len(a) > 0 && strings.HasPrefix(a[0], "-") }
	block := mask.Generalize(answers)
	masked, _ := mask.Placeholders(block, got)
	return !slices.Equal(block, answers[0]) && slices.Equal(masked, block) && (!isError(got) || slices.ContainsFunc(answers, isError))
}

// Repeat runs a case several times, at most four at once.
func Repeat(ctx context.Context, c *scenario.Case, cfg Config, times int) []*verdict.Result {
	results, slots := make([]*verdict.Result, times), make(chan struct{}, 4)
	var wg sync.WaitGroup
	for i := range results {
		slots <- struct{}{}
		wg.Go(func() {
			defer func() { <-slots }()
			results[i] = Run(ctx, c, cfg)
		})
	}
	wg.Wait()
	return results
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
