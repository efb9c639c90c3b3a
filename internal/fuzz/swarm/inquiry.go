package swarm

import (
	"cmp"
	"context"
	"fmt"
	"math/bits"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/internal/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/internal/fuzz/swarm/trace"
	"github.com/slotdiff/slotdiff/internal/harness/failure"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
)

// sighting is a run of the target. Violation is the one in question, and nil if the run has not shown it.
type sighting struct {
	*drive.Result
	*drive.Violation
}

// history is what a campaign knows about the violations with one signature.
type history struct {
	// queued counts those that are being investigated or wait for it. turn is held by the first, and guards the rest.
	queued atomic.Int32
	turn   sync.Mutex
	// seen counts the investigations, and reductions those in which a trace was reduced.
	seen, reductions int
	// inherited is set once the reference has shown one on the same trace. blamed is the last finding that counts against the target.
	inherited bool
	blamed    *finding
	byTrigger map[*trigger]*finding
}

// inquiry investigates the violations of one episode, and the crashes that come up on the way.
type inquiry struct {
	*Engine
	// ctx lasts while findings are confirmed, which is longer than episode.
	ctx, episode context.Context
	wait         sync.WaitGroup

	mu    sync.Mutex
	found []triage.Candidate
	// ruled counts the violations that have no finding of their own.
	ruled outcome.Tally
	err   error
}

func (in *inquiry) locked(f func()) {
	in.mu.Lock()
	defer in.mu.Unlock()
	f()
}

// open begins to investigate a violation. Those with one signature take turns, and only one waits.
func (in *inquiry) open(res *drive.Result, v *drive.Violation) {
	entry, _ := in.histories.LoadOrStore(v.Signature(), &history{byTrigger: map[*trigger]*finding{}})
	h, s := entry.(*history), sighting{res, v}
	in.wait.Go(func() {
		ahead := h.queued.Add(1) - 1
		defer h.queued.Add(-1)
		var f *finding
		if ahead < 2 {
			h.turn.Lock()
			defer h.turn.Unlock()
			if ahead == 0 || in.episode.Err() == nil {
				f = in.investigate(h, s)
			}
		}
		in.locked(func() {
			if f == nil {
				in.ruled.Add(outcome.Duplicate, 1)
			} else {
				in.found = append(in.found, triage.Candidate{Subject: f})
			}
		})
	})
}

// onTarget runs a trace, and looks for a violation. Any crash that is new to the campaign gets an investigation of its own.
func (in *inquiry) onTarget(ctx context.Context, t *trace.Trace, o drive.Options, wanted failure.Signature) sighting {
	res := in.run(ctx, in.target, t, o)
	for _, v := range res.Violations {
		if _, known := in.histories.Load(v.Signature()); !known && v.Fatal() && !v.Waited {
			in.open(res, v)
		}
	}
	return sighting{res, res.Find(wanted)}
}

func (in *inquiry) run(ctx context.Context, side runner, t *trace.Trace, o drive.Options) *drive.Result {
	res, err := side.Run(ctx, t, o)
	if err != nil && ctx.Err() == nil {
		in.locked(func() { in.err = cmp.Or(in.err, err) })
	}
	return res
}

// investigate returns the finding that a violation belongs to. h.turn is held.
func (in *inquiry) investigate(h *history, s sighting) *finding {
	h.seen++
	known := h.byTrigger[in.triggers.explaining(s.Trace, s.Signature())]
	if known != nil && known.counts() {
		return known
	}
	// Two bugs may look alike until they are reduced, so later ones are reduced too, but less and less often.
	due := known == nil && in.opts.Trace == nil && (h.reductions < 3 || bits.OnesCount(uint(h.seen)) == 1)
	if h.blamed != nil && (!due || !in.hasTime(minReduction)) {
		return h.blamed
	}
	if old := h.blamed; old != nil && !old.reduced && old.Hits == old.Runs && len(old.Trace.Steps) < len(s.Trace.Steps) {
		s = old.sighting // its reduction goes on where the time ran out
	}
	f := &finding{Engine: in.Engine, original: s.Trace, began: time.Now(), proof: in.prove(s, h, firstLook)}
	// What cannot fail the campaign is reduced only if it keeps getting in the way.
	if due && f.returns() && (!f.excused() || in.hasTime(payoff) && (h.seen > 2 || s.Spent && h.seen > 1)) {
		in.minimize(h, f)
	}
	if f.open && !f.reduced {
		f.proof = f.then(in.prove(f.sighting, h, toTheEnd))
	}
	if h.inherited = h.inherited || f.excused(); f.reduced {
		tr := in.triggers.learn(in.triggers.triggerOf(f.Trace, s.Signature()))
		if old := h.byTrigger[tr]; old != nil && old.ruling == f.ruling {
			return old
		}
		h.byTrigger[tr] = f
	} else if h.blamed != nil && !f.excused() {
		return h.blamed
	}
	if f.counts() {
		h.blamed, f.asCase = f, in.caseOf(f)
	}
	return f
}

// A reduction is begun only with minReduction left, and one that only serves to avoid a trigger with payoff.
const (
	minReduction = 4 * time.Second
	payoff       = 30 * time.Second
)

func (in *inquiry) hasTime(d time.Duration) bool {
	return in.episode.Err() == nil && time.Until(campaign.ShrinkUntil(in.episode, 2*d)) > d
}

// minimize replaces a finding's trace by the smallest one that shows the violation on new clusters too.
func (in *inquiry) minimize(h *history, f *finding) {
	waiting, stop := context.WithDeadline(in.episode, campaign.ShrinkUntil(in.episode, time.Hour).Add(-minReduction))
	defer stop()
	var units int64
	if f.excused() || !in.env.OnlyNew { // what may be new waits for nothing
		units = 1
	}
	if waiting.Err() != nil || units > 0 && in.reducing.Acquire(waiting, units) != nil {
		return
	}
	ctx, cancel := context.WithDeadline(in.episode, campaign.ShrinkUntil(in.episode, in.ReduceBudget))
	defer cancel()
	if units == 0 {
		in.wait.Go(func() { in.makeRoom(ctx) })
	}
	h.reductions++
	runs, tries, complete := in.reduce(ctx, f.sighting)
	in.reducing.Release(units)
	// A reduction may have followed a rare run, or one that only looked stuck.
	for _, at := range slices.Compact([]int{len(runs) - 1, len(runs) * 2 / 3, len(runs) / 3}) {
		if at == 0 && len(runs) > 1 {
			return
		}
		how := toTheEnd
		if complete && at == len(runs)-1 || runs[at].Trace.Commands() <= fewCommands {
			how = ofReduced
		}
		if p := in.prove(runs[at], h, how); p.returns() && (!p.open || f.open) {
			f.proof, f.reduced = f.then(p), how == ofReduced
			f.reduction = fmt.Sprintf("from %d steps to %d in %d runs", len(f.original.Steps), len(f.Trace.Steps), tries)
			return
		}
	}
}

// makeRoom holds most episodes back until ctx ends, so that a finding which may be new gets the processors.
func (e *Engine) makeRoom(ctx context.Context) {
	if !e.throttled.CompareAndSwap(false, true) {
		return
	}
	defer e.throttled.Store(false)
	if most := int64((drive.Queue - 1) * e.Parallel); e.running.Acquire(ctx, most) == nil {
		<-ctx.Done()
		e.running.Release(most)
	}
}

// fewCommands is the length at which a trace counts as reduced, even if its reduction was cut short.
const fewCommands = 12
