package runner

import (
	"context"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/harness/answer/noise"
	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/runner/suite"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/scenario/profile"
	"github.com/slotdiff/slotdiff/harness/step/matrix"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/parallel"
	"github.com/slotdiff/slotdiff/internal/resources"
	"github.com/slotdiff/slotdiff/oracle"
)

// sampleRuns is how many runs a round of the judge has.
const sampleRuns = 3

// equip fills in the functions of trial with which the judge reruns the case c, for example on one side alone or without some steps.
func (cfg attempt) equip(trial *judge.Case, c *scenario.Case, starts suite.Gate) {
	cfg.Starts, trial.Register = starts, register.Of(cfg.Oracle, cfg.Target)
	trial.Own = c.Loose || c.Header.Scenario == "" || c.Header.Recorded == ""
	trial.Awaits = func(line int) bool { return awaits(c, line) }
	trial.Sends = func(line int) bool {
		return slices.ContainsFunc(verb.Read(c), func(st *verb.Reading) bool { return st.Step.Line == line && verb.Has[*verb.Command](st) })
	}
	trial.FromTables = func(line int) bool {
		return slices.ContainsFunc(c.StepList(), func(st *scenario.Step) bool { return st.Line == line && st.Added })
	}
	if cfg.Oracle == nil || cfg.Target == nil || cfg.Explore {
		return
	}
	if cfg.referenceKind() != refkind.OtherBuild && profile.OfFolder(c.Name()) == profile.Node { // Redis is expected to fail such a case
		return
	}
	if cfg.referenceKind() == refkind.OtherBuild {
		trial.Parallel = cfg.copies(c)
		trial.Pair = &judge.Pair{
			Without: func(steps []*verdict.Step) *judge.Case { return cfg.without(c, steps) },
			Learn:   func(line int, answers [][]string) noise.Mask { return matrix.Learn(c, line, answers) },
			Omit: func(ctx context.Context, lines []int, before bool) *verdict.Result {
				return cfg.omit(ctx, c, lines, before)
			},
		}
		if cfg.Causes != nil {
			trial.Pair.Causes = func(res *verdict.Result, step *verdict.Step) []verdict.Cause { return cfg.Causes(c, res, step) }
		}
		if matrix.IsSheet(c) {
			trial.Pair.Cells = matrix.SheetOf(c).Split
		}
	}
	trial.AsRecorded = !trial.Own && cfg.referenceKind() != refkind.OtherBuild && !isForeign(c, cfg.Oracle)
	trial.Reference = func(ctx context.Context) *verdict.Result {
		alone := cfg.referenceAlone(c)
		alone.reportsNoBreach = false // this run must show every failure that the reference has
		return alone.run(ctx, cfg.whole(c))
	}
	trial.Target = func(ctx context.Context) *verdict.Result {
		alone, own := cfg.whole(c), cfg
		alone.Header.TargetOnly = true
		own.Proven, own.retry, own.survivesOnly = nil, true, true
		return own.run(ctx, alone)
	}
}

// snapshotTrial returns the functions with which the judge reruns a case up to and including its final snapshot.
func (r *run) snapshotTrial() *judge.Case {
	c, alone := r.cfg.whole(r.c.Case), r.cfg.referenceAlone(r.c.Case)
	alone.SkipEnd = true
	both := alone
	both.Target, both.Probed, both.Lie = r.cfg.Target, r.cfg.Probed, r.cfg.Lie
	trial := &judge.Case{
		Retries: sampleRuns, Parallel: r.cfg.copies(c),
		Rerun:     func(ctx context.Context) *verdict.Result { return both.run(ctx, c) },
		Reference: func(ctx context.Context) *verdict.Result { return alone.run(ctx, c) },
	}
	if r.cfg.referenceKind() == refkind.OtherBuild {
		trial.Pair = new(judge.Pair)
	}
	return trial
}

// copies returns how many reruns of a case may go on at once. That is one for servers that slotdiff does not start, because they exist only once. Two
// builds get more, because they may need dozens of reruns, and cases other than sheets mostly wait.
func (cfg attempt) copies(c *scenario.Case) int {
	for _, d := range []oracle.Driver{cfg.Oracle, cfg.Target} {
		if _, limited := d.(oracle.Limited); limited {
			return 1
		}
	}
	const plentyOfFiles, longWait = 1 << 14, 20 * time.Second
	switch {
	case cfg.referenceKind() != refkind.OtherBuild || matrix.IsSheet(c) || resources.Files() < plentyOfFiles:
		return sampleRuns
	case suite.Waits(c) >= longWait:
		return judge.LoneReruns
	}
	return 2 * sampleRuns
}

// adoptFailure copies a failure of the target from the reruns of trial into the result, and reports whether there was one. Those reruns were made for
// a fact or a field, but a crash or a lost write must be judged whenever it is seen.
func (r *run) adoptFailure(trial *judge.Case) bool {
	failed, step := trial.OtherFailure(r.res)
	if failed == nil {
		return false
	}
	r.res.Sides = failed.Sides
	r.judge.Check(step)
	if at := slices.IndexFunc(r.res.Steps, func(st verdict.Step) bool { return st.Line == step.Line }); at >= 0 {
		r.res.Steps[at] = *step
	} else {
		r.res.Steps = append(r.res.Steps, *step)
	}
	return true
}

// whole returns a copy of a case for a run on one side. The copy sends everything that a run on both sides does, including the queries of the final
// snapshot. Its deadline is longer, because any of its waits may time out.
func (cfg attempt) whole(c *scenario.Case) *scenario.Case {
	out := c.Clone()
	if last := len(out.Sections) - 1; cfg.takesSnapshots() && !c.Header.TargetOnly && !matrix.IsSheet(c) && last >= 0 {
		out.Sections[last].Steps = append(out.Sections[last].Steps, FullSnapshotStep())
	}
	out.Header.Deadline = out.Deadline() * foreignSlowdown
	return out
}

// takesSnapshots reports whether the sides have what a final snapshot needs.
func (cfg attempt) takesSnapshots() bool {
	p := cfg.Probed
	return cfg.Snapshot && !(p.isPair() && p.AvoidsQueries())
}

// referenceAlone returns the configuration that runs a case on the reference, with the same input as in a run on both sides.
func (cfg attempt) referenceAlone(c *scenario.Case) attempt {
	alone := attempt{Oracle: cfg.Oracle, Seed: cfg.Seed, Mode: verdict.Strict, Omit: cfg.Omit, Starts: cfg.Starts}
	alone.Unrecorded, alone.SkipEnd, alone.asked, alone.reportsNoBreach = cfg.Unrecorded, cfg.SkipEnd, true, true
	if cfg.referenceKind() == refkind.OtherBuild {
		alone.ReferenceKind = refkind.OtherBuild
		alone.Probed, alone.leftOut = cfg.Probed, cfg.leftOut
	}
	if cfg.OmitIn != nil {
		alone.Omit = cfg.OmitIn(c)
	}
	return alone
}

// awaits reports whether the step on a line of c repeats a query until it gets the expected answer.
func awaits(c *scenario.Case, line int) bool {
	return slices.ContainsFunc(verb.Read(c), func(st *verb.Reading) bool {
		switch op := st.Op.(type) {
		case *verb.Wait:
			return st.Step.Line == line && !op.Always
		case *verb.Agree:
			return st.Step.Line == line
		}
		return false
	})
}

// Repeat runs a case several times, at most four at once.
func Repeat(ctx context.Context, c *scenario.Case, cfg Config, times int) []*verdict.Result {
	return parallel.Repeat(context.WithoutCancel(ctx), times, 4, func(i int) *verdict.Result {
		own := cfg
		if cfg.VariesSeed {
			own.Seed += 1 + uint64(i)
		}
		return Run(ctx, c, own)
	})
}

// OracleAnswer returns the reference's answer to the step on a line, or nil if that step did not run.
func OracleAnswer(r *verdict.Result, line int) *verdict.Answer {
	for i := range r.Steps {
		if r.Steps[i].Line == line {
			return r.Steps[i].Oracle
		}
	}
	return nil
}
