package main

import (
	"cmp"
	"context"
	"runtime"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/calibrate"
	"github.com/slotdiff/slotdiff/harness/contract"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/liar"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/suite"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/oracle"
)

// subject is a server with a fault of its own, or one about which a relay lies.
type subject struct {
	oracle.Driver
	lie      *liar.Lie
	hardened bool
	pace     int // of its clock; 0: the default
}

func (s subject) mode() string {
	if s.hardened {
		return runner.Hardened
	}
	return runner.Strict
}

// askAll plays the cases that can notice a fault, the nearest first.
func (c *calibration) askAll(ctx context.Context, o *calibrate.Outcome, f *calibrate.Fault, faulty subject) error {
	faulty.hardened = f.Hardened()
	if c.whole || c.chosen {
		return c.ask(ctx, o, faulty, c.cases)
	}
	if faulty.hardened {
		if err := c.ask(ctx, o, faulty, c.unsafe); err != nil || o.Detected() {
			return err
		}
	}
	near := c.byNearness(f)
	for _, cases := range near {
		if err := c.ask(ctx, o, faulty, cases); err != nil || o.Detected() {
			return err
		}
	}
	// With a fast clock the next tick comes too soon for a case to see that it was waited for.
	faulty.pace = 1
	return c.ask(ctx, o, faulty, near[0])
}

// byNearness returns the cases of the fault's scenario, those that have an anchor of it, and all others, the shortest first.
func (c *calibration) byNearness(f *calibrate.Fault) (out [3][]*scenario.Case) {
	s, _ := contract.ScenarioByID(f.Scenario)
	for _, n := range slices.Backward(suite.LongestFirst(c.cases)) {
		k := c.cases[n]
		i := 2
		if contract.Short(k.Header.Scenario) == f.Scenario {
			i = 0
		} else if slices.ContainsFunc(k.Header.Anchors, func(a string) bool { return slices.Contains(s.Anchors, a) }) {
			i = 1
		}
		out[i] = append(out[i], k)
	}
	return out
}

// ask plays cases until one notices the fault, a few at first and then more at a time, or all of them at once where the whole run is meant.
func (c *calibration) ask(ctx context.Context, o *calibrate.Outcome, faulty subject, cases []*scenario.Case) error {
	for size := runtime.NumCPU(); len(cases) > 0; size *= 4 {
		if c.whole {
			size = len(cases)
		}
		some := cases[:min(size, len(cases))]
		cases = cases[len(some):]
		if err := c.askSome(ctx, o, faulty, some); err != nil || o.Detected() {
			return err
		}
	}
	return nil
}

// askSome plays cases until one notices the fault. What fails on the sound node too says nothing.
func (c *calibration) askSome(ctx context.Context, o *calibrate.Outcome, faulty subject, cases []*scenario.Case) error {
	for len(cases) > 0 {
		failed, played := c.play(ctx, faulty, cases)
		if err := ctx.Err(); err != nil {
			return err
		}
		o.Played += played
		if c.whole {
			o.Failed = failures(failed)
		}
		if first := c.first(ctx, faulty, cases, failed); first != nil {
			o.Case, o.Reason, o.Title = first.Case, first.Reason, first.Title
			return nil
		}
		if len(failed) == 0 || c.whole {
			return nil
		}
		cases = slices.DeleteFunc(slices.Clone(cases), func(k *scenario.Case) bool {
			return slices.ContainsFunc(failed, func(r *verdict.Result) bool { return r.Case == k.Name() })
		})
	}
	return nil
}

// soundPasses says whether the node passes a case as it is. Once in three times will do: a busy machine is no fault of it.
func (c *calibration) soundPasses(ctx context.Context, k *scenario.Case, hardened bool) bool {
	sound := subject{Driver: c.sound, lie: c.background, hardened: hardened}
	key := sound.mode() + " " + k.Name()
	if passes, known := c.passes.Load(key); known {
		return passes.(bool)
	}
	passes := false
	for i := 0; i < 3 && !passes; i++ {
		failed, _ := c.play(ctx, sound, []*scenario.Case{k})
		passes = len(failed) == 0 && ctx.Err() == nil
	}
	c.passes.Store(key, passes)
	return passes
}

// results are those of all cases as a run's summary has them, as far as it takes to rank causes.
func (c *calibration) results(failed []*verdict.Result) []evidence.CaseEntry {
	out := make([]evidence.CaseEntry, len(c.cases))
	for i, k := range c.cases {
		out[i] = evidence.CaseEntry{Case: k.Name(), Scenario: k.Header.Scenario, Verdict: verdict.Pass}
		if at := slices.IndexFunc(failed, func(r *verdict.Result) bool { return r.Case == k.Name() }); at >= 0 {
			out[i].Verdict = verdict.Fail
			for _, cause := range failed[at].Causes {
				out[i].Causes = append(out[i].Causes, cause.General)
			}
		}
	}
	return out
}

func failures(failed []*verdict.Result) (out []calibrate.Failure) {
	for _, r := range failed {
		f := calibrate.Failure{Case: r.Case, Scenario: contract.Short(r.Scenario)}
		if len(r.Causes) > 0 {
			first := r.Causes[0]
			f.Cause, f.Kind, f.Line, f.Title = first.General, first.Kind, first.Line, first.Title
		}
		out = append(out, f)
	}
	slices.SortFunc(out, func(a, b calibrate.Failure) int { return strings.Compare(a.Case, b.Case) })
	return out
}

// play returns the results that show something against the target, and how many cases were played. Unless the whole run is meant the
// first of them ends it.
func (c *calibration) play(ctx context.Context, target subject, cases []*scenario.Case) (failed []*verdict.Result, played int) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	cfg := runner.Config{
		Target: target.Driver, Lie: target.lie, Seed: 1, Mode: target.mode(), Pace: cmp.Or(target.pace, defaultPace),
		Causes: c.accepted.Causes, Omit: c.accepted.Omit(), Skip: func(k *scenario.Case) string { return c.accepted.Skip(k.Name()) },
	}
	runner.RunAll(ctx, cases, cfg, c.parallel, runner.Events{Finished: func(_ *scenario.Case, r *verdict.Result) {
		played++
		if r.Verdict == verdict.Fail {
			failed = append(failed, r)
			if !c.whole {
				stop()
			}
		}
	}})
	return failed, played
}

// first is the first cause of what failed, in the order of a run's report, that the fault has: the sound node does not show it,
// and the faulty one fails the case again. Nil if there is none.
func (c *calibration) first(ctx context.Context, faulty subject, cases []*scenario.Case, failed []*verdict.Result) *evidence.CauseEntry {
	var causes []evidence.CauseEntry
	for _, r := range failed {
		for _, found := range r.Causes {
			if found.Known == "" {
				causes = append(causes, evidence.CauseEntry{
					Cause: found.Key, Kind: found.Kind, Title: found.Title, Count: 1, Case: r.Case, Line: found.Line, Reason: r.Reason,
				})
			}
		}
	}
	for _, e := range evidence.Suspect(c.results(failed)).Rank(causes) {
		i := slices.IndexFunc(cases, func(k *scenario.Case) bool { return k.Name() == e.Case })
		if !c.soundPasses(ctx, cases[i], faulty.hardened) {
			continue
		}
		if slices.ContainsFunc(failed, func(r *verdict.Result) bool { return r.Case == e.Case && r.Hurried != "" }) {
			return &e // it has failed twice
		}
		for range 3 { // what a fault shows may take some luck
			if again, _ := c.play(ctx, faulty, cases[i:i+1]); len(again) > 0 {
				return &e
			}
		}
	}
	return nil
}
