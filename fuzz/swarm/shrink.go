package swarm

import (
	"cmp"
	"context"
	"slices"
	"sync/atomic"

	"github.com/slotdiff/slotdiff/fuzz/input/subject"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
)

// This file connects the reducer with triage.

// shrinker runs the candidates of one reduction.
type shrinker struct {
	*Engine
	// onlyTarget rejects a trace on which the reference has the violation too.
	onlyTarget bool
	// stray receives unrelated crashes that the candidates cause.
	stray func(*subject.Failure)
	// err is the first error of the harness.
	err atomic.Pointer[error]
}

func (f finding) Shrink(ctx context.Context, p subject.Proof, stray func(*subject.Failure)) (stages []*subject.Failure, tries int, _ error) {
	s := &shrinker{Engine: f.engine, stray: stray, onlyTarget: p.OnlyTarget && f.engine.reference != nil}
	runs, tries := s.reduce(ctx, f.sighting, p, func(t *trace.Trace, o drive.Options) sighting { return s.onTarget(ctx, t, o, f.Signature()) })
	if plain := s.withAnyWrite(ctx, runs[len(runs)-1]); plain.Violation != nil {
		runs = append(runs, plain)
	}
	for _, run := range runs {
		stages = append(stages, s.failureOf(run))
	}
	return stages, tries, *cmp.Or(s.err.Load(), new(error))
}

func (f finding) Plainest(ctx context.Context) *subject.Failure {
	s := &shrinker{Engine: f.engine, stray: func(*subject.Failure) {}} // the register has such a crash
	if plain := s.withAnyWrite(ctx, f.sighting); plain.Violation != nil {
		return s.failureOf(plain)
	}
	return nil
}

// onTarget runs a trace, and looks for a violation.
func (s *shrinker) onTarget(ctx context.Context, t *trace.Trace, o drive.Options, wanted failure.Signature) sighting {
	res, err := s.run(ctx, s.target, t, o)
	if err != nil && ctx.Err() == nil {
		s.err.CompareAndSwap(nil, &err)
	}
	for _, v := range res.Violations {
		if certain := !v.Waited || o.Patience == 0; certain && v.Fatal() && v.Signature() != wanted {
			s.stray(s.failureOf(sighting{res, v}))
		}
	}
	if res.Find(wanted) != nil && s.onlyTarget {
		old, _ := s.run(ctx, s.reference, t, o) // the result of the reduction gets a trial, which reports errors
		if old.Find(wanted) != nil {
			return sighting{Result: res}
		}
	}
	return sighting{res, res.Find(wanted)}
}

// withAnyWrite finds out whether plain writes of two types corrupt a copy of the data just as the commands of a reduced trace do. It then returns the
// run with SET, so that all reproducers of such a bug have one trigger. The reducer cannot get there, because the symptom names the type.
func (s *shrinker) withAnyWrite(ctx context.Context, seen sighting) (plain sighting) {
	if !isWrongData(seen.Signature()) || s.traits.triggerOf(seen.Trace).access == "" {
		return sighting{}
	}
	for _, command := range []string{"RPUSH", "SET"} {
		if ctx.Err() != nil || s.traits.catalog.Named([]string{command}) == nil {
			return sighting{}
		}
		steps := slices.Clone(seen.Trace.Steps)
		for i := range steps {
			if s.traits.isKeyed(&steps[i]) {
				steps[i].Args = []string{command, cmp.Or(firstKey(steps[i].Args), trace.HotTag+"k"), "v"}
			}
		}
		t := seen.Trace.With(steps)
		plain = s.onTarget(ctx, t, drive.Options{Fresh: needsFresh(t, seen.Signature()), Only: seen.Check}, seen.Signature())
		if plain.Violation = plain.Of(seen.Check); plain.Violation == nil {
			return sighting{}
		}
	}
	return plain
}
