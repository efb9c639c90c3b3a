package bus

import (
	"cmp"
	"context"
	"sync"
	"sync/atomic"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/internal/triage"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/oracle"
)

// inspectors are the lanes on which failures of the target are reduced while the fuzzing goes on. Each kind of failure has its own, so that
// a crash does not wait for a hang, which takes seconds to show. There are none if the target cannot run further servers.
type inspectors struct {
	pools map[triage.Kind]chan *solo
	all   []*solo
}

func (in *inspectors) open(target oracle.Driver, g *gaps) (err error) {
	in.pools = map[triage.Kind]chan *solo{}
	for kind, lanes := range map[triage.Kind]int{triage.TargetCrash: 3, triage.TargetHang: 3, triage.Invariant: 1} {
		if in.pools[kind], err = in.pool(target, g, lanes); err != nil {
			return err
		}
	}
	return nil
}

// pool returns a number of new lanes for a server.
func (in *inspectors) pool(d oracle.Driver, g *gaps, lanes int) (chan *solo, error) {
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
	inquiries sync.WaitGroup
	// compared is set once its compared episodes have run.
	compared atomic.Bool
}

// submit reports what a result has found. A failure of the target is looked into in the background. done is called when the
// result's frames are no longer needed.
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
	b.inquiries.Go(func() {
		defer done()
		for ; len(todo) > 0; todo = todo[1:] {
			b.Report(*e.inquire(ctx, b, todo[0]))
			todo = append(todo, e.steer.unseen(todo[0].strays)...)
		}
	})
	if e.inspectors.all == nil {
		b.inquiries.Wait()
	}
}

// announce shows the first crash or hang with a signature, before it is reduced.
func (e *Engine) announce(b *batch, out *outcome) {
	if out.fatal() && e.steer.announces(out) {
		b.Notify(string(out.kind) + " " + out.name)
	}
}

// asksFirst reports whether a failure gets its trial before it is reduced.
func (e *Engine) asksFirst(out *outcome) bool {
	if e.references == nil || out.asked != nil {
		return false
	}
	return out.onBoth || (out.compared == nil || out.kind == triage.TargetCrash) && e.steer.repeated(e.gaps.Dialect, out) == nil
}

// askFirst gives such a failure its trial.
func (e *Engine) askFirst(ctx context.Context, out *outcome) {
	if !e.asksFirst(out) {
		return
	}
	// The steps lack the queries of a comparison, so if the reference survives them, triage asks again with the case.
	if answer := e.ask(campaign.Overtime(ctx), out); out.compared == nil || answer.IsInherited() {
		out.asked = answer
	}
}

// inquire asks the reference about a failure, reduces it if it is new, learns its trigger and returns it as a case. When ctx ends, it
// returns what it has.
func (e *Engine) inquire(ctx context.Context, b *batch, out *outcome) *triage.Candidate {
	pool, small, d := e.inspectors.pools[out.kind], out, e.gaps.Dialect
	e.askFirst(ctx, out)
	if out.asked.IsInherited() {
		if out.compared != nil && out.signature.OfMemory() { // the oracle may have shown it only when it was asked
			e.corrupts.Store(true)
		}
		return e.inherit(ctx, out)
	}
	if out.asked == nil || out.asked.Reference == "" { // otherwise its reduction may yet show it to be inherited
		e.announce(b, out)
	}
	var ln *solo
	if pool != nil && e.steer.repeated(d, out) == nil {
		ln = <-pool
		defer func() { pool <- ln }()
	}
	if earlier := e.steer.repeated(d, out); earlier != nil { // perhaps since this one began to wait
		again := *earlier
		if again.Asked == nil && e.references != nil { // triage may find the earlier one inherited, which says nothing about this one
			again = *cmp.Or(out.compared, e.candidateOf(ctx, out, out.seed))
			again.Note, again.Asked = earlier.Note, out.asked
		}
		again.Again = true
		return &again
	}
	if ln != nil {
		ln.silent = out.unanswered
		small = ln.shrink(ctx, out, false)
	}
	// The reduction may have slipped from a new crash to an old one in the same function.
	if small != out && out.asked != nil && onLane(campaign.Overtime(ctx), e.references, small) == small.signature {
		small = out
	}
	c := e.candidateOf(ctx, small, out.seed)
	if small == out && out.compared != nil {
		c = out.compared
	}
	c.Asked = out.asked
	e.steer.learn(d, out, small, c)
	return c
}

// candidateOf returns a failure as a case for the target alone. A short one is run here, so that triage does not reduce it again.
func (e *Engine) candidateOf(ctx context.Context, out *outcome, seed uint64) *triage.Candidate {
	note, _ := lastPacket(e.gaps.Dialect, out.steps)
	for _, h := range out.lastHazards() {
		note += "; " + h.Rule + " " + h.Circumstances
	}
	c := &triage.Candidate{
		Case: soloCase(out, seed, &e.gaps), Kind: out.kind, Note: "target: " + out.name + note, Small: true, Log: out.log, Report: out.report,
	}
	if len(out.steps) > attributable {
		return c
	}
	if q := e.quirks.Explain(oracle.RecordedVersion, c.Case, out.fatal()); q != nil {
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
	return runner.Config{Target: e.env.Target, Seed: 1, Mode: runner.Strict, Probed: e.env.Probed(), Proven: &e.restarted}
}
