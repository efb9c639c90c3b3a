package bus

import (
	"cmp"
	"context"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/input/subject"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	failures "github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/ownbug"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/references"
)

// reducers are the lanes on which failures of the target are reduced while the fuzzing goes on. Each kind of failure has its own, so that
// a crash does not wait for a hang, which takes seconds to show. There are none if the target cannot run further servers.
type reducers struct {
	pools map[cause.Kind]chan *solo
	all   []*solo
}

func (in *reducers) open(target oracle.Driver, g *gaps) (err error) {
	in.pools = map[cause.Kind]chan *solo{}
	for kind, lanes := range map[cause.Kind]int{causekey.TargetCrash: 3, causekey.TargetHang: 3, cause.Invariant: 1} {
		if in.pools[kind], err = in.pool(target, g, lanes); err != nil {
			return err
		}
	}
	return nil
}

// pool returns a number of new lanes for a server.
func (in *reducers) pool(d oracle.Driver, g *gaps, lanes int) (chan *solo, error) {
	pool := make(chan *solo, lanes)
	for range lanes {
		ln, err := newSolo(d, g, nil)
		if err != nil {
			return nil, err
		}
		in.all = append(in.all, ln)
		pool <- ln
	}
	return pool, nil
}

// batch is a campaign episode in progress.
type batch struct {
	campaign.Episode
	pending sync.WaitGroup
	// compared is set once its compared episodes have run.
	compared atomic.Bool
}

// submit reports what a result has found. A failure of the target is examined in the background. done is called when the result's frames are no
// longer needed.
func (e *Engine) submit(ctx context.Context, b *batch, r *result, done func()) {
	var todo []*outcome
	if out := r.failure; out != nil {
		e.steer.hit(out)
		if e.references == nil {
			e.announce(b, out)
		}
		todo = append(todo, out)
	} else if r.candidate != nil {
		b.Report(*r.candidate)
	}
	todo = append(todo, e.steer.unseen(r.strays)...)
	r.failure, r.strays = nil, nil
	if len(todo) == 0 {
		done()
		return
	}
	examined := triage.Examining(ctx)
	b.pending.Go(func() {
		defer ownbug.Recover()
		defer examined()
		defer done()
		for ; len(todo) > 0; todo = todo[1:] {
			b.Report(*e.examine(ctx, b, todo[0]))
			todo = append(todo, e.steer.unseen(todo[0].strays)...)
		}
	})
	if e.reducers.all == nil {
		b.pending.Wait()
	}
}

// announce shows the first crash or hang with a signature, before it is reduced.
func (e *Engine) announce(b *batch, out *outcome) {
	if out.fatal() && e.steer.announces(out) {
		b.Notify(string(out.kind()) + " " + out.name())
	}
}

// examine has triage confirm and reduce a failure, learns its trigger and returns it as a case. When ctx ends, it returns what it has.
func (e *Engine) examine(ctx context.Context, b *batch, out *outcome) *triage.Candidate {
	r := &reduction{engine: e, original: out}
	defer r.release()
	stream := triage.Stream{Input: soloStream{e, out}, Place: out.name(), Reference: e.referenceKind()}
	if e.references == nil {
		stream.Reference = refkind.None
	}
	var reduced bool
	out.asked, reduced = stream.ExamineFailure(campaign.Overtime(ctx), register.Of(e.env.Oracle, e.env.Target), triage.StreamFailure{
		Kind: out.kind(), Signature: out.Signature(), Compared: out.compared != nil, OnBoth: out.onBoth,
		Repeated: e.steer.repeated(e.gaps.Dialect, out) != nil,
		Shrink:   func() (subject.Repeatable, failures.Signature) { return r.run(ctx) },
		Announce: func() { e.announce(b, out) },
	})
	switch {
	case out.asked.IsInherited():
		return e.inheritedCandidate(ctx, out)
	case r.earlier != nil:
		return e.repeatOf(ctx, r.earlier, out)
	case !reduced:
		r.small = out
	}
	c := out.compared
	if reduced || c == nil {
		c = e.candidateOf(ctx, r.small, out.seed)
	}
	c.Asked = out.asked
	e.steer.learn(e.gaps.Dialect, out, r.small, c)
	return c
}

// inheritedCandidate returns a failure that the reference has too, unreduced. Later episodes leave its trigger out. If the trigger is not
// the last step, it is located on the reference, where other failures along the way need not be reported.
func (e *Engine) inheritedCandidate(ctx context.Context, out *outcome) *triage.Candidate {
	if out.compared != nil && out.Signature().OfMemory() { // the oracle may have failed only in the replay
		e.corrupts.Store(true)
	}
	cannotReplay := e.references == nil || ctx.Err() != nil
	switch {
	case out.lastHazards() != nil || cannotReplay || !e.steer.worthLocating(out):
		e.steer.avoidInherited(e.gaps.Dialect, out, out)
	case e.locating.TryLock(): // one at a time, so that the search neither delays the replays nor hogs the processors
		ln := <-e.references
		ln.silent = out.unanswered
		e.steer.avoidInherited(e.gaps.Dialect, out, ln.shrink(ctx, out, true))
		e.references <- ln
		e.locating.Unlock()
	}
	c := out.compared
	if c == nil {
		c = e.candidateOf(ctx, out, out.seed)
	}
	c.Asked = out.asked
	c.Key, _, _ = strings.Cut(out.name(), ` "`)
	return c
}

// reduction shrinks one failure. It keeps its lane until release, so that the next failure finds the trigger learned.
type reduction struct {
	engine          *Engine
	original, small *outcome
	// earlier is the report of a failure with the same trigger, or nil. Nothing is shrunk if there is one.
	earlier *triage.Candidate
	lane    *solo
}

// run implements [triage.StreamFailure].Shrink.
func (r *reduction) run(ctx context.Context) (subject.Repeatable, failures.Signature) {
	e, out := r.engine, r.original
	if pool := e.reducers.pools[out.kind()]; pool != nil && e.steer.repeated(e.gaps.Dialect, out) == nil {
		r.lane = <-pool
	}
	r.earlier = e.steer.repeated(e.gaps.Dialect, out) // it may have been learned during the wait
	if r.earlier != nil || r.lane == nil {
		return nil, ""
	}
	r.lane.silent = out.unanswered
	if r.small = r.lane.shrink(ctx, out, false); r.small == out {
		return nil, ""
	}
	return soloStream{e, r.small}, r.small.Signature()
}

func (r *reduction) release() {
	if r.lane != nil {
		r.engine.reducers.pools[r.original.kind()] <- r.lane
	}
}

// repeatOf returns a failure as another hit of an earlier report.
func (e *Engine) repeatOf(ctx context.Context, earlier *triage.Candidate, out *outcome) *triage.Candidate {
	again := *earlier
	if again.Asked == nil && e.references != nil { // triage may find the earlier one inherited, which says nothing about this one
		again = *cmp.Or(out.compared, e.candidateOf(ctx, out, out.seed))
		again.Note, again.Asked = earlier.Note, out.asked
	}
	again.Again = true
	return &again
}

// candidateOf returns a failure as a case for the target alone. A short one is run here, so that triage does not reduce it again.
func (e *Engine) candidateOf(ctx context.Context, out *outcome, seed uint64) *triage.Candidate {
	note, _ := lastPacket(e.gaps.Dialect, out.steps)
	for _, h := range out.lastHazards() {
		note += "; " + h.Rule + " " + h.Circumstances
	}
	c := &triage.Candidate{
		Case: soloCase(out, seed, &e.gaps), Kind: out.kind(), Note: "target: " + out.name() + note, Small: true, Log: out.log, Report: out.Report(),
	}
	if len(out.steps) > attributable {
		return c
	}
	if q := e.quirks.Explain(references.DefaultVersion, c.Case, out.fatal()); q != nil {
		c.Case.Header.RedisBug = q.Bug()
	}
	if valid, err := scenario.Parse("solo.case", scenario.Format(c.Case)); err == nil && out.reduced {
		if res := runner.Run(ctx, valid, e.aloneConfig()); ctx.Err() == nil && cause.Of(valid, res) != nil {
			c.Case, c.Result = valid, res
		}
	}
	return c
}

// aloneConfig is for cases that run on the target alone.
func (e *Engine) aloneConfig() runner.Config {
	return runner.Config{Target: e.env.Target, Seed: 1, Mode: verdict.Strict, Probed: e.env.Probed(), Proven: &e.restarted}
}
