package runner

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/slotdiff/slotdiff/harness/contract"
	"github.com/slotdiff/slotdiff/harness/runner/internal/compare"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/suite"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/base/slowdown"
	"github.com/slotdiff/slotdiff/internal/harness/causekey"
	"github.com/slotdiff/slotdiff/internal/harness/counts"
	"github.com/slotdiff/slotdiff/internal/harness/judge"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
	"github.com/slotdiff/slotdiff/internal/harness/state"
)

// counting compares the counters of two builds over a whole suite. It holds back the results in which one is to be tried.
type counting struct {
	cfg    Config
	events Events
	survey *counts.Survey
	held   map[*verdict.Result]*scenario.Case

	mu        sync.Mutex
	confirmed map[string]changedCount // by family
}

type changedCount struct {
	counts.Suspect
	rates string
}

func newCounting(cfg Config, ev Events) *counting {
	return &counting{
		cfg: cfg, events: ev, survey: counts.NewSurvey(*cfg.Probed.Counts),
		held: map[*verdict.Result]*scenario.Case{}, confirmed: map[string]changedCount{},
	}
}

// finished takes the place of [Events].Finished.
func (k *counting) finished(c *scenario.Case, res *verdict.Result) {
	k.survey.Add(res)
	k.held[res] = c
	k.release(k.survey.Suspects())
	if k.held[res] != nil && k.events.Doubted != nil && res.Verdict == verdict.Pass {
		k.events.Doubted(c, res)
	}
}

// release reports the results that have no suspect.
func (k *counting) release(suspects []counts.Suspect) {
	for _, res := range slices.SortedFunc(maps.Keys(k.held), func(a, b *verdict.Result) int { return a.Started.Compare(b.Started) }) {
		if slices.ContainsFunc(suspects, func(s counts.Suspect) bool { return s.In == res }) {
			continue
		}
		if k.events.Finished != nil {
			k.events.Finished(k.held[res], res)
		}
		delete(k.held, res)
	}
}

// conclude tries the suspects once all cases have ended, and reports the remaining results.
func (k *counting) conclude(ctx context.Context, results []*verdict.Result, parallel int) {
	defer k.release(nil)
	if slices.Contains(results, nil) { // the suite was stopped
		return
	}
	ctx, end := context.WithCancel(ctx)
	defer end()
	admission := suite.NewAdmission(k.cfg.drivers())
	go admission.Watch(ctx)
	k.cfg.starts = admission.Starts()
	var order []*verdict.Result
	suspects := map[*verdict.Result][]counts.Suspect{}
	for _, s := range k.survey.Suspects() {
		if suspects[s.In] == nil {
			order = append(order, s.In)
		}
		suspects[s.In] = append(suspects[s.In], s)
	}
	tried := judge.Repeat(ctx, len(order), parallel, func(i int) *verdict.Result {
		defer admission.Enter(ctx, k.held[order[i]])()
		k.try(ctx, suspects[order[i]])
		return order[i]
	})
	k.report()
	for _, res := range order {
		if !slices.Contains(tried, res) && res.Verdict != verdict.Fail { // the time has run out, so the case counts as not run
			results[slices.Index(results, res)] = nil
			delete(k.held, res)
		}
	}
}

// try has the suspects of one case ruled on. A crash or a lost write in a rerun gets its own trial, and replaces a result that had passed.
func (k *counting) try(ctx context.Context, suspects []counts.Suspect) {
	res := suspects[0].In
	c := k.held[res]
	trial := k.cfg.countTrial(c)
	for _, s := range suspects {
		family := counts.Family(s.Name)
		settled := func() bool {
			k.mu.Lock()
			defer k.mu.Unlock()
			return k.confirmed[family].In != nil
		}
		var t judge.Tally
		listed := k.cfg.Listed != nil && k.cfg.Listed(c, res, countStep(s.Gap)) // what the baseline accepts needs no proof
		if !listed {
			t = trial.Count(ctx, *k.cfg.Probed.Counts, s, settled)
		}
		if listed || t.Ruling == judge.Confirmed {
			k.mu.Lock()
			k.confirmed[family] = cmp.Or(k.confirmed[family], changedCount{s, t.Rates})
			k.mu.Unlock()
		}
	}
	if failed, _ := trial.OtherFailure(res); failed != nil && res.Verdict != verdict.Fail {
		again := k.cfg.repetition(c)
		again.Retries = sampleRuns
		decided := again.Decide(ctx, failed)
		decided.Facts = res.Facts
		*res = *decided
	}
}

// countLag is [Config].Lag in a disturbed rerun.
const countLag = 40 * time.Millisecond

// countTrial gives the judge the means to repeat a case up to its counters. Every third rerun lags, polls more often and is read late, so
// that whatever the speed of a build decides varies on the reference too.
func (cfg Config) countTrial(c *scenario.Case) *judge.Case {
	both := cfg.referenceAlone(c)
	both.Target, both.Lie, both.Mode, both.Causes, both.SkipEnd, both.onlyCounts = cfg.Target, cfg.Lie, cfg.Mode, cfg.Causes, true, true
	var runs atomic.Int64
	return &judge.Case{Parallel: cfg.copies(c), Rerun: func(ctx context.Context) *verdict.Result {
		own := both
		if runs.Add(1)%3 == 2 {
			own.Lag = countLag
		}
		return Run(ctx, cfg.whole(c), own)
	}}
}

// readsCounts reports whether the counters are to be read at the end of this run, and waits if they are to be read late.
func (r *run) readsCounts(ctx context.Context) bool {
	p := r.cfg.Probed
	if p == nil || len(r.setUp) < 2 || r.judge.Over() || !r.cfg.inSuite && !r.cfg.onlyCounts {
		return false
	}
	if p.NoCounts != "" {
		r.res.Facts.Add(p.NoCounts, 1)
	}
	if r.cfg.onlyCounts && r.cfg.Lag > 0 {
		select {
		case <-ctx.Done():
		case <-time.After(slowdown.Limit(ctx, lateBy)):
		}
	}
	return p.Counts != nil
}

// countStep returns the step that shows gaps, as facts.
func countStep(gaps ...counts.Gap) *verdict.Step {
	step := &verdict.Step{Phase: "counters at the end", Text: causekey.Counter, Verdict: verdict.Fail, Target: new(verdict.Answer)}
	for _, g := range gaps {
		f := state.Fact{Node: g.Node, Kind: counts.Family(g.Name)}
		if f.Kind != g.Name {
			f.About = g.Name
		}
		step.Want, step.Target.Lines = append(step.Want, fmt.Sprint(f.String(), g.Want)), append(step.Target.Lines, fmt.Sprint(f.String(), g.Got))
	}
	step.Oracle = &verdict.Answer{Lines: step.Want}
	return step
}

// report adds the confirmed counters to their results. One that differs in fewer cases says more, so it may explain the others.
func (k *counting) report() {
	gaps, verdicts := map[*verdict.Result][]counts.Gap{}, map[*verdict.Result]verdict.Verdict{}
	for _, s := range slices.SortedFunc(maps.Values(k.confirmed), func(a, b changedCount) int {
		return cmp.Or(cmp.Compare(k.survey.Reach(a.Gap), k.survey.Reach(b.Gap)), cmp.Compare(a.Name, b.Name))
	}) {
		res, own := s.In, verdict.Fail
		if k.cfg.Causes != nil {
			v := k.cfg.Causes(k.held[res], res, countStep(s.Gap))[0]
			v.Rates, v.EffectOf = s.rates, k.survey.Explain(s.Gap, v.Key)
			res.Causes = append(res.Causes, v)
			if v.Known != "" {
				own = verdict.Known
			}
		}
		res.Facts.Add(outcome.Transient, -1)
		res.Facts.Add(own.Outcome(), 1)
		gaps[res] = append(gaps[res], s.Gap)
		if verdicts[res] != verdict.Fail {
			verdicts[res] = own
		}
	}
	for res, own := range gaps {
		step := countStep(own...)
		step.Verdict = verdicts[res]
		res.Steps, res.Reason = append(res.Steps, *step), cmp.Or(res.Reason, contract.ReasonGeneral)
		compare.Settle(res)
	}
}
