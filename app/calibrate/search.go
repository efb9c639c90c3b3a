package calibrate

import (
	"context"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/app/calibrate/faults"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/harness/peer/liar"
	"github.com/slotdiff/slotdiff/harness/runner/suite"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/scenario/contract"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/resources"
	"github.com/slotdiff/slotdiff/oracle"
)

// attempts is how often a case is tried to confirm a result: it must pass in one of that many runs without the fault, and fail again in one of that many
// runs with it.
const attempts = 3

// subject is a server, and the way in which cases run on it.
type subject struct {
	oracle.Driver
	relay    *liar.Fault // alters its traffic; may be nil
	hardened bool
	realTime bool // keeps its clock from running fast
}

func (s subject) mode() string {
	if s.hardened {
		return verdict.Hardened
	}
	return verdict.Strict
}

// searchAll searches the likely cases, and then all others, starting with those most closely related to the fault.
func (e *engine) searchAll(ctx context.Context, o *faults.Outcome, f *faults.Fault, faulty subject, likely ...[]*scenario.Case) error {
	faulty.hardened = f.Hardened()
	if e.Exhaustive || e.Named {
		return e.search(ctx, o, faulty, append(likely, e.Cases)...)
	}
	if faulty.hardened {
		likely = append(likely, e.unsafe)
	}
	related := e.byRelevance(f)
	if err := e.search(ctx, o, faulty, append(likely, related[:]...)...); err != nil || o.Detected() {
		return err
	}
	// With a sped-up clock, the next cron tick comes so soon that a case cannot see whether the node waited for it. So the most closely related cases run
	// again in real time.
	faulty.realTime = true
	return e.search(ctx, o, faulty, related[0])
}

// byRelevance splits the cases into three lists: the cases of the fault's scenario in the contract, the cases that share an anchor (a place in Redis's
// source) with that scenario, and the rest.
func (e *engine) byRelevance(f *faults.Fault) (out [3][]*scenario.Case) {
	s, _ := contract.ScenarioByID(f.Scenario)
	for _, c := range shortestFirst(e.Cases) {
		i := 2
		if contract.Short(c.Header.Scenario) == f.Scenario {
			i = 0
		} else if slices.ContainsFunc(c.Header.Anchors, func(a string) bool { return slices.Contains(s.Anchors, a) }) {
			i = 1
		}
		out[i] = append(out[i], c)
	}
	return out
}

func shortestFirst(cases []*scenario.Case) (out []*scenario.Case) {
	for _, i := range slices.Backward(suite.LongestFirst(cases)) {
		out = append(out, cases[i])
	}
	return out
}

// search runs list after list, in growing batches, until a case detects the fault. An exhaustive search runs each list as one batch.
func (e *engine) search(ctx context.Context, o *faults.Outcome, faulty subject, lists ...[]*scenario.Case) error {
	for _, cases := range lists {
		for size := resources.CPUs(); len(cases) > 0; size *= 4 {
			if e.Exhaustive {
				size = len(cases)
			}
			batch := cases[:min(size, len(cases))]
			cases = cases[len(batch):]
			if err := e.searchBatch(ctx, o, faulty, batch); err != nil || o.Detected() {
				return err
			}
		}
	}
	return nil
}

// searchBatch runs cases until one detects the fault. The first failure stops the run. If that failure is not confirmed, the cases run again without the
// failed ones.
func (e *engine) searchBatch(ctx context.Context, o *faults.Outcome, faulty subject, cases []*scenario.Case) error {
	for len(cases) > 0 {
		failed, ran := e.run(ctx, faulty, cases...)
		if err := ctx.Err(); err != nil {
			return err
		}
		o.Played += ran
		if e.Exhaustive {
			o.Failed = failures(failed)
		}
		if first := e.firstConfirmed(ctx, faulty, cases, failed); first != nil {
			o.Case, o.Reason, o.Title = first.Case, first.Reason, first.Title
			return nil
		}
		if len(failed) == 0 || e.Exhaustive {
			return nil
		}
		cases = slices.DeleteFunc(slices.Clone(cases), func(c *scenario.Case) bool { return resultOf(failed, c.Name()) != nil })
	}
	return nil
}

// run returns the failures and the number of cases that finished. Unless the search is exhaustive, the first failure stops it.
func (e *engine) run(ctx context.Context, s subject, cases ...*scenario.Case) (failed []*verdict.Result, ran int) {
	on := e.gates[s.mode()].On(s.Driver)
	on.Any = e.references
	if s.realTime {
		on.Pace = 1
	}
	results := on.Run(ctx, cases, gate.Run{Seed: 1, Parallel: e.Parallel, Relay: s.relay, FailFast: !e.Exhaustive}).Results
	return slices.DeleteFunc(results, func(r *verdict.Result) bool { return r.Verdict != verdict.Fail }), len(results)
}

// firstConfirmed returns the first cause, in the order of a run's report, whose case passes without the fault and fails with it a
// second time. It returns nil if there is none.
func (e *engine) firstConfirmed(ctx context.Context, faulty subject, cases []*scenario.Case, failed []*verdict.Result) *evidence.CauseEntry {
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
	for _, cause := range evidence.Suspect(e.entries(failed)).Rank(causes) {
		c := cases[slices.IndexFunc(cases, func(c *scenario.Case) bool { return c.Name() == cause.Case })]
		if !e.passesClean(ctx, c, faulty.hardened) {
			continue
		}
		if resultOf(failed, cause.Case).Hurried != "" {
			return &cause // it has failed with the fast clock and in real time
		}
		for range attempts {
			if again, _ := e.run(ctx, faulty, c); len(again) > 0 {
				return &cause
			}
		}
	}
	return nil
}

// passesClean reports whether a case passes without a fault. One pass is enough, because a busy machine can fail any case.
func (e *engine) passesClean(ctx context.Context, c *scenario.Case, hardened bool) bool {
	clean := subject{Driver: e.clean, relay: e.background, hardened: hardened}
	key := clean.mode() + " " + c.Name()
	if passes, cached := e.passes.Load(key); cached {
		return passes.(bool)
	}
	passes := false
	for i := 0; i < attempts && !passes; i++ {
		failed, _ := e.run(ctx, clean, c)
		passes = len(failed) == 0 && ctx.Err() == nil
	}
	e.passes.Store(key, passes)
	return passes
}

// entries returns a summary entry for every case, with only the fields that are needed to rank the causes of the failures.
func (e *engine) entries(failed []*verdict.Result) []evidence.CaseEntry {
	out := make([]evidence.CaseEntry, len(e.Cases))
	for i, c := range e.Cases {
		out[i] = evidence.CaseEntry{Case: c.Name(), Scenario: c.Header.Scenario, Verdict: verdict.Pass}
		if r := resultOf(failed, c.Name()); r != nil {
			out[i].Verdict = verdict.Fail
			for _, cause := range r.Causes {
				out[i].Causes = append(out[i].Causes, cause.General)
			}
		}
	}
	return out
}

func resultOf(results []*verdict.Result, name string) *verdict.Result {
	if i := slices.IndexFunc(results, func(r *verdict.Result) bool { return r.Case == name }); i >= 0 {
		return results[i]
	}
	return nil
}

func failures(failed []*verdict.Result) (out []faults.Failure) {
	for _, r := range failed {
		f := faults.Failure{Case: r.Case, Scenario: contract.Short(r.Scenario)}
		if len(r.Causes) > 0 {
			first := r.Causes[0]
			f.Cause, f.Kind, f.Line, f.Title = first.General, first.Kind, first.Line, first.Title
		}
		out = append(out, f)
	}
	slices.SortFunc(out, func(a, b faults.Failure) int { return strings.Compare(a.Case, b.Case) })
	return out
}
