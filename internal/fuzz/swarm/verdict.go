package swarm

import (
	"context"
	"sync"

	"github.com/slotdiff/slotdiff/internal/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/internal/harness/judge"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
)

// proof is the result of running one trace again and again.
type proof struct {
	// sighting is a run with the violation.
	sighting
	judge.Tally
	trials outcome.Trials
	// ruling is empty if the tally alone decides. open is set if the trace shows the violation now and then, and more runs could decide.
	ruling outcome.Outcome
	open   bool
	// masked is set if the trace has crashed or hung the reference in another way.
	masked bool
}

// then returns a later proof, unless that has less to say. It keeps the samples of both.
func (p proof) then(later proof) proof {
	trials := append(p.trials, later.trials...)
	if !later.open || later.Runs >= p.Runs {
		p = later
	}
	p.trials = trials
	return p
}

// excused reports whether the reference has the violation too, and the campaign does not fail for it.
func (p *proof) excused() bool { return p.ruling == outcome.Inherited || p.ruling == outcome.Waived }

// returns reports whether the trace has shown the violation again, on either side.
func (p *proof) returns() bool { return p.Hits+p.Shared > 0 }

// counts reports whether the violation has come again, and fails the campaign.
func (p *proof) counts() bool {
	return p.ruling == outcome.InheritedUnsafe || p.ruling == "" && p.Ruling == judge.Confirmed && p.Hits > 0
}

// effort says how a trace is tried.
type effort int

const (
	// firstLook ends after a few runs, because a reduced trace is cheaper to judge.
	firstLook effort = iota
	toTheEnd
	// ofReduced runs on new clusters, as a replay does. The trace has only one thing to crash on, whatever each build calls it.
	ofReduced
)

// A trace gets loneRuns to show its violation again, and then up to maxRuns.
const (
	loneRuns = 6
	maxRuns  = 90
)

// trial is the runs of one proof.
type trial struct {
	*inquiry
	seen    sighting
	options drive.Options

	mu         sync.Mutex
	last       sighting
	runs, hits int
	// masked counts the runs in which the reference has failed in another way, before it could show the violation.
	masked int
}

// prove lets the judge try a trace.
func (in *inquiry) prove(s sighting, h *history, how effort) proof {
	t := &trial{inquiry: in, seen: s, last: s, options: drive.Options{Fresh: how == ofReduced || s.Signature().Leaks(), Only: s.Check}}
	_, elsewhere := in.ofReference.Load(s.Signature())
	round := 1
	switch {
	case s.Waited && !elsewhere && in.env.OnlyNew: // a second round would take as long again
		round = loneRuns
	case how != firstLook, s.Spent && !elsewhere && in.env.OnlyNew && !in.hasTime(minReduction):
		round = loneRuns / 2
	}
	input := judge.Input{Rerun: t.rerun, Parallel: max(round, loneRuns/2)}
	policy := judge.Policy{TwoBuilds: in.env.OnlyNew, Round: round, Limit: maxRuns}
	if !policy.TwoBuilds && in.reference != nil {
		input.Control = func(ctx context.Context, _ int, _ bool) judge.Sample {
			return judge.Sample{Reference: t.onReference(ctx)}
		}
	}
	input.Settled = func() bool {
		if t.runs > 0 && t.hits == 0 && in.episode.Err() != nil { // the time after the end is for what has returned
			return true
		}
		return t.runs >= loneRuns && (t.hits == 0 || how == firstLook) || how == firstLook && !policy.TwoBuilds && t.hits > 0
	}
	tried := judge.Try(in.ctx, input, judge.Observation{
		Place: string(s.Check), Class: classOf(s.Violation), Seen: judge.Sample{Hit: true, Target: judge.Shown{Failure: s.Signature()}},
		Fuzzed: s.Fatal(), Reduced: how == ofReduced, Examined: h.inherited,
	}, policy)
	p := proof{sighting: sighting{new(*t.last.Result), t.last.Violation}, Tally: tried.Tally, trials: tried.Saved(), masked: t.masked > 0}
	p.Trace, p.OutOfTime = s.Trace, p.OutOfTime && in.ctx.Err() != nil
	if policy.TwoBuilds && p.Ruling == judge.Confirmed && how != ofReduced && 2*t.masked > p.Runs {
		p.Ruling = judge.Unconfirmed
	}
	_, elsewhere = in.ofReference.Load(s.Signature())
	p.ruling, p.open = rule(p.Tally, s.Violation, policy.TwoBuilds, elsewhere), p.Ruling == judge.Unconfirmed && (p.Hits > 0 || p.OutOfTime)
	return p
}

// classOf says how much proof a violation needs. A busy machine can cause one that is only a wait, so that has to come again.
func classOf(v *drive.Violation) judge.Class {
	if v.Fatal() && !v.Waited {
		return judge.Fatal
	}
	return judge.Broken
}

// rule returns what a tally counts as, or nothing if it speaks for itself. elsewhere says that the reference has had such a violation on
// another trace.
func rule(t judge.Tally, v *drive.Violation, twoBuilds, elsewhere bool) outcome.Outcome {
	switch shared := t.Ruling == judge.Inherited; {
	case shared && twoBuilds:
		return outcome.Inherited
	case shared && (v.Fatal() || v.Check == drive.Durable):
		return outcome.InheritedUnsafe
	case shared, !twoBuilds && !v.Fatal() && elsewhere && t.Hits == 0:
		return outcome.Waived
	case !twoBuilds || t.Ruling == judge.Confirmed:
		return ""
	case t.Hits >= judge.OftenEnough, 2*t.Hits > t.Runs && (!elsewhere || t.Hits >= loneRuns/2), t.Runs == 0 && !elsewhere && !v.Waited:
		return "" // it stays unconfirmed
	}
	return outcome.Sighted
}

func (t *trial) rerun(ctx context.Context) (sample judge.Sample) {
	var both sync.WaitGroup
	if t.env.OnlyNew {
		both.Go(func() { sample.Reference = t.onReference(ctx) })
	}
	s := t.onTarget(ctx, t.seen.Trace, t.options, t.seen.Signature())
	both.Wait()
	sample.Hit, sample.Target = s.Violation != nil, t.shownIn(s.Result)
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.runs++; sample.Hit {
		t.last, t.hits = s, t.hits+1
	}
	return sample
}

func (t *trial) onReference(ctx context.Context) judge.Shown {
	own := *t.seen.Trace
	own.Reference = nil
	t.reference.Late() // they say nothing about this trace
	res := t.run(ctx, t.reference, &own, t.options)
	for _, v := range res.Violations {
		t.ofReference.Store(v.Signature(), true)
		if v.Fatal() && v.Check != drive.Logged && v.Signature() != t.seen.Signature() {
			t.mu.Lock()
			t.masked++
			t.mu.Unlock()
		}
	}
	return t.shownIn(res)
}

// shownIn returns the violation in question, or else a crash that the judge may take for it.
func (t *trial) shownIn(res *drive.Result) (shown judge.Shown) {
	for _, v := range res.Violations {
		if v.Signature() == t.seen.Signature() || shown.Failure == "" && v.Fatal() && t.seen.Fatal() {
			shown.Failure = v.Signature()
		}
	}
	return shown
}
