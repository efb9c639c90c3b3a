package swarm

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/slotdiff/slotdiff/fuzz/input/avoid"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/input/subject"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/draw"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/fuzz/triage/confirm"
	"github.com/slotdiff/slotdiff/harness/peer/loopback"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/clock"
)

// This file lets triage run traces.

const (
	// widestRound is the most concurrent reruns. With it, a violation that never reproduces completes its 24 reruns in two more rounds. Each round
	// waits two seconds for its clusters.
	widestRound = 11
)

// Format implements [subject.Engine].
func (e *Engine) Format() subject.Format {
	reruns := confirm.UsualRound * e.Parallel
	if !e.SharesMachine { // one trial may then take them all
		reruns = min(widestRound, reruns)
	}
	return subject.Format{
		Takes: func(ext string, _ []byte) bool { return ext == trace.Ext }, Parse: e.parse, Replay: e.Replay,
		Register: e.register, Avoid: e.avoidance(), Reference: e.referenceKind(), Given: e.opts.Trace != nil,
		Reruns: reruns, Waits: !e.SharesMachine,
	}
}

// avoidance is nil for a gate in virtual time, whose episodes must not depend on which old bug was met first.
func (e *Engine) avoidance() *avoid.List {
	if e.opts.Seeded && e.menu.Clocks != draw.OnlyReal {
		return nil
	}
	return e.env.Bugs.Avoidance(e.Name())
}

func (e *Engine) parse(ctx context.Context, file string, text []byte) (subject.Input, error) {
	t, err := trace.Parse(file, string(text))
	if err != nil {
		return nil, err
	}
	if err := t.StaysLocal(loopback.In(ctx)); err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	if e.opts.Trace != nil {
		t = e.onChosenClock(t)
	}
	in := e.newInput(t)
	in.saved = savedRunOf(text)
	return in, nil
}

// onChosenClock applies --clock to a saved trace.
func (e *Engine) onChosenClock(t *trace.Trace) *trace.Trace {
	switch choice := e.env.Clock; {
	case choice == clock.Real:
		return t.InRealTime()
	case choice == clock.Virtual && !t.Virtual && !drive.NeedsRealTime(t):
		return t.InVirtualTime(1)
	}
	return t
}

// input is a trace as a [subject.Separable].
type input struct {
	engine   *Engine
	trace    *trace.Trace
	features func() map[string]bool
	// saved is nil unless the trace is a reduced one from a file.
	saved *savedRun
}

func (e *Engine) asInput(t *trace.Trace) subject.Separable { return e.newInput(t) }

func (e *Engine) newInput(t *trace.Trace) input {
	return input{engine: e, trace: t, features: sync.OnceValue(func() map[string]bool { return e.traits.features(t) })}
}

func (in input) Name() string      { return nameOf(in.trace) }
func (in input) Text() []byte      { return in.trace.Text() }
func (in input) Steps() int        { return len(in.trace.Steps) }
func (in input) Virtual() bool     { return in.trace.Virtual }
func (in input) trigger() *trigger { return in.engine.traits.triggerOf(in.trace) }
func (in input) Trigger() []string { return in.trigger().own() }

func (in input) Avoidable(s failure.Signature) []string { return in.trigger().avoided(s) }

func (in input) Needs(known, found failure.Signature) ([]string, bool) {
	features, ok := in.trigger().needs(known, found)
	return removable(features), ok
}

func (in input) Has(features []string) bool { return hasAll(in.features(), features) }

func (input) Removable(features []string) []string { return removable(features) }

func (in input) Without(features ...string) subject.Separable {
	return in.engine.asInput(in.engine.traits.without(in.trace, features...))
}

func (in input) Fits() bool {
	return slices.ContainsFunc(in.engine.menu.Shapes, func(shape []trace.Role) bool { return slices.Equal(shape, in.trace.Nodes) })
}

func (in input) Run(ctx context.Context, r subject.Request) (target, reference subject.Run, err error) {
	e, t := in.engine, in.trace
	if t.Reference != nil && e.reference == nil || !e.formats.Allow(t, e.opts.Target) {
		return target, reference, nil
	}
	if r.RealTime {
		t = t.InRealTime()
	} else if t.Virtual {
		t = t.InVirtualTime(t.Seed + uint64(r.Reseed))
	}
	o := drive.Options{Fresh: !r.Quick || needsFresh(t, r.Sought), Only: record.CheckOf(r.Sought)}
	release, err := e.admit(ctx, t, r)
	if err != nil {
		return target, reference, err
	}
	defer release()
	var both sync.WaitGroup
	var referenceErr error
	if r.Reference {
		both.Go(func() { reference, referenceErr = e.rerun(ctx, e.reference, t, o, nil) })
	}
	if r.Target {
		target, err = e.rerun(ctx, e.target, t, o, in.saved)
	}
	both.Wait()
	return target, reference, errors.Join(err, referenceErr)
}

// serversPerTrace is how many servers the reruns of a gate may have at once, for each trace that its search may run.
const serversPerTrace = 6

// admit waits until a gate has room for the new servers of a rerun. Dozens of them would only slow each other down, and the search and the cases
// too. A server with threads counts twice, because they spin while they wait. Virtual time has its own limit.
func (e *Engine) admit(ctx context.Context, t *trace.Trace, r subject.Request) (release func(), _ error) {
	if !e.SharesMachine || t.Virtual || r.Quick {
		return func() {}, nil
	}
	weight := len(t.Nodes)
	if r.Target && r.Reference {
		weight *= 2
	}
	if slices.ContainsFunc(t.Start, func(d [2]string) bool { return drive.StartsThreads(d[0], d[1]) }) {
		weight *= 2
	}
	n := int64(min(weight, serversPerTrace*e.Parallel))
	return func() { e.servers.Release(n) }, e.servers.Acquire(ctx, n)
}

func (e *Engine) rerun(ctx context.Context, build runner, t *trace.Trace, o drive.Options, saved *savedRun) (subject.Run, error) {
	res, err := e.run(ctx, build, t, o)
	run := subject.Run{Reached: res.CouldShow(&record.Violation{Check: o.Only})}
	// Servers that cannot take turns run a virtual trace in real time, where it may pass although they have its bug.
	run.Complete = err == nil && e.hasChecked(res, o.Only) && res.Trace.Virtual == t.Virtual && !e.isSidetracked(saved, t, res)
	run.Altered = build == e.reference && (t.Reference != nil || res.Trace.Virtual != t.Virtual || e.opts.Reference.LeftOut(t) != nil)
	whole := *res
	whole.Trace = t // the run may have ended before the last step
	for _, v := range res.Violations {
		run.Failures = append(run.Failures, e.failureOf(sighting{&whole, v}))
	}
	return run, err
}

// hasChecked reports whether a run has got to its end with all its directives, and has not left a check out.
func (e *Engine) hasChecked(res *drive.Result, check record.Check) bool {
	if (check == record.Restarts || check == record.Migrates) && res.Facts[outcome.Unavailable]+res.Facts[outcome.Undecided] > 0 {
		return false
	}
	return res.Complete && e.opts.Target.Can(drive.ToCheck(check)) && e.opts.Target.LeftOut(res.Trace) == nil
}
