package runner

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/observe/counts"
	"github.com/slotdiff/slotdiff/harness/runner/suite"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/slowdown"
)

// counting compares the counters of two builds, such as those in INFO, over a whole suite. A counter that differs is a suspect. The result of a case
// with a suspect is held back until reruns have confirmed or dismissed that suspect.
//
// Which suspects need a trial is certain only once all cases have ended. The reruns for the likely ones begin earlier, and the trials reuse them.
type counting struct {
	cfg       attempt
	admission *suite.Admission
	// ctx ends the reruns. slots limits how many cases are rerun at once, and work waits for those reruns.
	ctx   context.Context
	end   context.CancelFunc
	slots suite.Gate
	work  sync.WaitGroup

	// mu guards the rest, and is held during each event.
	mu     sync.Mutex
	events Events
	survey *counts.Survey
	held   map[*verdict.Result]*heldCase
	// unbegun counts the cases that have not started yet, and trying the cases that are being rerun.
	unbegun, trying int
	// Both maps are keyed by the family of a counter, such as "cmdstat.calls" for "cmdstat_get.calls". prepared has the families for which one case
	// already has enough reruns to confirm a change. confirmed has the changes that the trials have confirmed.
	prepared  map[string]bool
	confirmed map[string]changedCount
}

// heldCase is a case whose result is held back, because a counter differs between the builds and reruns must confirm or dismiss that.
type heldCase struct {
	*scenario.Case
	// trial has the reruns of the case, and is nil before the first. turn must be held while trial is used.
	trial *judge.Case
	turn  sync.Mutex
	// tried is set once every suspect counter of the case has its ruling.
	tried bool
}

type changedCount struct {
	counts.Suspect
	rates string
}

// newCounting starts to compare the counters of a suite with the given number of cases. The caller must call conclude.
func newCounting(ctx context.Context, cfg attempt, ev Events, cases, parallel int) *counting {
	k := &counting{
		cfg: cfg, admission: suite.NewAdmission(cfg.drivers()), slots: make(suite.Gate, max(1, parallel)), events: ev, unbegun: cases,
		survey: counts.NewSurvey(*cfg.Probed.Counts), held: map[*verdict.Result]*heldCase{},
		prepared: map[string]bool{}, confirmed: map[string]changedCount{},
	}
	k.cfg.Starts = k.admission.Starts()
	k.ctx, k.end = context.WithCancel(ctx)
	go k.admission.Watch(k.ctx)
	return k
}

// started notes that a case has begun, and passes the event on to [Events].Started.
func (k *counting) started(c *scenario.Case) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.unbegun--
	if k.events.Started != nil {
		k.events.Started(c)
	}
}

// finished adds a result's counters to the survey, which collects them for the whole suite. It passes the result on to [Events].Finished, unless a
// counter differs between the builds and the result must be held back for reruns.
func (k *counting) finished(c *scenario.Case, res *verdict.Result) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.survey.Add(res)
	k.held[res] = &heldCase{Case: c}
	order, suspects := k.suspects()
	k.release(func(r *verdict.Result) bool { return suspects[r] == nil && k.held[r].trial == nil })
	if k.held[res] != nil && k.events.Doubted != nil && res.Verdict == verdict.Pass {
		k.events.Doubted(c, res)
	}
	for _, r := range order {
		if h := k.held[r]; h.trial == nil && k.isDue(h.Case) {
			k.begin(h, func() { k.prepare(h, suspects[r]) })
		}
	}
}

// longCase is the waiting time from which a case counts as long. Its reruns use little processor time, but would prolong the suite if they began last.
const longCase = 10 * time.Second

// isDue reports whether the reruns of a case should begin while other cases still run. Later cases dismiss or replace most suspect counters, so the
// reruns of a short case wait until every case has started and the processors begin to idle.
func (k *counting) isDue(c *scenario.Case) bool {
	if cap(k.slots) == 1 || k.cfg.copies(c) == 1 {
		return false
	}
	return k.unbegun <= 0 || suite.Waits(c) >= longCase
}

// suspects returns the counters that seem to differ between the builds, grouped by the result in which each is to be tried. order has those results,
// the simplest first. k.mu is held.
func (k *counting) suspects() (order []*verdict.Result, suspects map[*verdict.Result][]counts.Suspect) {
	suspects = map[*verdict.Result][]counts.Suspect{}
	for _, s := range k.survey.Suspects() {
		if suspects[s.In] == nil {
			order = append(order, s.In)
		}
		suspects[s.In] = append(suspects[s.In], s)
	}
	return order, suspects
}

// release passes the held results that chosen selects on to [Events].Finished, in the order in which they started. k.mu is held.
func (k *counting) release(chosen func(*verdict.Result) bool) {
	for _, res := range slices.SortedFunc(maps.Keys(k.held), func(a, b *verdict.Result) int { return a.Started.Compare(b.Started) }) {
		if !chosen(res) {
			continue
		}
		if k.events.Finished != nil {
			k.events.Finished(k.held[res].Case, res)
		}
		delete(k.held, res)
	}
}

// begin calls rerun in the background, once the machine has room for the case. k.mu is held.
func (k *counting) begin(h *heldCase, rerun func()) {
	if h.trial == nil {
		h.trial = k.cfg.countTrial(h.Case)
	}
	k.work.Go(func() {
		h.turn.Lock()
		defer h.turn.Unlock()
		k.noteTrying(1)
		defer k.noteTrying(-1)
		if k.slots.Enter(k.ctx) != nil {
			return
		}
		defer k.slots.Leave()
		defer k.admission.Enter(k.ctx, h.Case)()
		if !h.tried {
			rerun()
		}
	})
}

func (k *counting) noteTrying(more int) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.trying += more
	if k.events.Counting != nil {
		k.events.Counting(k.trying)
	}
}

// prepare makes in advance the reruns that the trials of some suspect counters will need. It stops for a counter that is no longer suspected of
// differing.
func (k *counting) prepare(h *heldCase, suspects []counts.Suspect) {
	for _, s := range suspects {
		family := counts.Family(s.Name)
		needless := func() bool {
			k.mu.Lock()
			defer k.mu.Unlock()
			return k.prepared[family] || !slices.Contains(k.survey.Suspects(), s)
		}
		scratch := *s.In // this trial is not saved
		scratch.Trials = nil
		if k.isListed(h, s) {
			continue
		}
		if h.trial.Count(k.ctx, *k.cfg.Probed.Counts, counts.Suspect{Gap: s.Gap, In: &scratch}, needless).Ruling == judge.Confirmed {
			k.mu.Lock()
			k.prepared[family] = true
			k.mu.Unlock()
		}
	}
}

// isListed reports whether the baseline accepts the difference in a counter, which then needs no proof.
func (k *counting) isListed(h *heldCase, s counts.Suspect) bool {
	return k.cfg.Listed != nil && k.cfg.Listed(h.Case, s.In, judge.CountStep(s.Gap))
}

// conclude runs the trials of the counters that seem to differ, once all cases have ended, and reports the results that were held back. If the suite
// was stopped, it runs no trial.
func (k *counting) conclude(results []*verdict.Result) {
	defer k.end()
	if slices.Contains(results, nil) {
		k.end()
	}
	k.mu.Lock()
	order, suspects := k.suspects()
	for res := range k.held {
		if suspects[res] == nil { // its reruns may have had a failure
			order = append(order, res)
		}
	}
	for _, res := range order {
		if k.ctx.Err() == nil {
			k.begin(k.held[res], func() { k.try(res, suspects[res]) })
		}
	}
	k.mu.Unlock()
	k.work.Wait() // no other goroutine is left after this
	k.report()
	for _, res := range order {
		switch {
		case k.held[res].tried:
		case res.Verdict == verdict.Fail: // the failure stands, and the rest of the run repeats the case
			judge.PostponeCounters(res, len(suspects[res]))
		default: // the case counts as not run
			results[slices.Index(results, res)] = nil
			delete(k.held, res)
		}
	}
	k.release(func(*verdict.Result) bool { return true })
}

// try runs the trials for the suspect counters of one case. A crash or a lost write in a rerun gets its own trial, and replaces a result that had
// passed.
func (k *counting) try(res *verdict.Result, suspects []counts.Suspect) {
	ctx, h := k.ctx, k.held[res]
	c, trial := h.Case, h.trial
	for _, s := range suspects {
		family := counts.Family(s.Name)
		settled := func() bool {
			k.mu.Lock()
			defer k.mu.Unlock()
			return k.confirmed[family].In != nil
		}
		var t judge.Tally
		listed := k.isListed(h, s)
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
		k.mu.Lock() // k.survey reads the results that it was given
		*res = *decided
		k.mu.Unlock()
	}
	h.tried = ctx.Err() == nil
}

// countLag is the longest random delay in the reruns whose timing [Config.countTrial] disturbs.
const countLag = 40 * time.Millisecond

// countTrial returns the functions with which the judge reruns a case and reads the servers' INFO counters. In every third rerun, the steps are
// delayed at random, waiting steps poll the servers more often, and the counters are read late. A counter that only depends on the speed of a
// build then varies on the reference too, and counts as noise.
func (cfg attempt) countTrial(c *scenario.Case) *judge.Case {
	both := cfg.referenceAlone(c)
	both.Target, both.Lie, both.Mode, both.Causes, both.SkipEnd, both.onlyCounts = cfg.Target, cfg.Lie, cfg.Mode, cfg.Causes, true, true
	var runs atomic.Int64
	return &judge.Case{Parallel: cfg.copies(c), Rerun: func(ctx context.Context) *verdict.Result {
		own := both
		if runs.Add(1)%3 == 2 {
			own.Lag = countLag
		}
		return own.run(ctx, cfg.whole(c))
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

// report adds the confirmed counters to their results. It begins with those that differ in the fewest cases, because such a counter is more specific,
// and may explain the others.
func (k *counting) report() {
	gaps, causes := map[*verdict.Result][]counts.Gap{}, map[*verdict.Result][]verdict.Cause{}
	for _, s := range slices.SortedFunc(maps.Values(k.confirmed), func(a, b changedCount) int {
		return cmp.Or(cmp.Compare(k.survey.Reach(a.Gap), k.survey.Reach(b.Gap)), cmp.Compare(a.Name, b.Name))
	}) {
		res, v := s.In, verdict.Cause{}
		if k.cfg.Causes != nil {
			v = k.cfg.Causes(k.held[res].Case, res, judge.CountStep(s.Gap))[0]
			v.Rates, v.EffectOf = s.rates, k.survey.Explain(s.Gap, v.Key)
			res.Causes = append(res.Causes, v)
		}
		gaps[res], causes[res] = append(gaps[res], s.Gap), append(causes[res], v)
	}
	for res := range gaps {
		judge.UpholdCounts(res, gaps[res], causes[res])
	}
}
