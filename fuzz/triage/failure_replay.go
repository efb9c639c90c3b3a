package triage

import (
	"context"
	"slices"

	"github.com/slotdiff/slotdiff/fuzz/input/effort"
	"github.com/slotdiff/slotdiff/fuzz/input/subject"
	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/internal/resources"
)

// inputReplayer is the [tracker.Replayer] for the traces or the schedules of an engine.
type inputReplayer struct {
	*Triage
	format subject.Format
}

func (x inputReplayer) Takes(b *tracker.Bug) bool { return x.format.Takes(string(b.Kind), b.Text) }

func (x inputReplayer) Read(ctx context.Context, file string, b *tracker.Bug) (*tracker.Bug, error) {
	in, err := x.format.Parse(ctx, file, b.Text)
	if err != nil {
		return nil, err
	}
	read := *b
	read.Steps, read.Virtual = in.Steps(), in.Virtual()
	if read.Trigger == nil && read.IsSmall() {
		read.Trigger = in.Trigger()
	}
	return &read, nil
}

func (x inputReplayer) Show(ctx context.Context, b *tracker.Bug, attempt int) (failures []*tracker.Bug, complete bool) {
	run, failures := x.show(ctx, b, attempt)
	return failures, run.Complete
}

// show returns a run, and a description of each of its failures.
func (x inputReplayer) show(ctx context.Context, b *tracker.Bug, attempt int) (run subject.Run, failures []*tracker.Bug) {
	in, err := x.format.Parse(ctx, b.Kind.File(), b.Text)
	if err != nil {
		return run, nil
	}
	ctx, end := effort.Begin(ctx)
	defer end()
	run, reference, err := in.Run(ctx, subject.Request{Target: true, Reference: x.mayHaveShipped(b, attempt), Sought: b.Signature, Reseed: attempt})
	if resources.Short(ctx) != nil { // the machine may have caused its failures
		return subject.Run{}, nil
	}
	run.Complete = run.Complete && err == nil
	proof := subject.Proof{Hits: b.Hits, Runs: b.Runs, Attempts: b.Attempts(), Rate: "seen in a replay", Reduced: b.Reduced, Small: b.IsSmall()}
	for _, f := range run.Failures {
		got := x.bugOfFailure(f, proof)
		if reference.Find(f.Signature) != nil {
			got.Inherited = tracker.Yes
		}
		failures = append(failures, got)
	}
	enterKnown(x.format.Register, b, failures)
	return run, failures
}

func (x inputReplayer) Shrink(ctx context.Context, b *tracker.Bug) *tracker.Bug {
	defer pauseIfUnannounced(ctx, b)()
	for attempt := 0; attempt < b.Attempts() && ctx.Err() == nil; attempt++ {
		run, failures := x.show(ctx, b, attempt)
		if at := slices.IndexFunc(failures, b.IsShownBy); at >= 0 {
			return x.shrink(ctx, run.Failures[at])
		}
	}
	return nil
}

// shrink reduces the failure of a stored bug until limit ends, and returns the smaller bug, or nil. The result is still confirmed after limit has
// ended.
func (x inputReplayer) shrink(limit context.Context, f *subject.Failure) *tracker.Bug {
	ctx, cancel := until(context.WithoutCancel(limit), x.running)
	defer cancel()
	j := x.newJob(limit, x.format, Candidate{})
	p := j.reduceFailure(ctx, limit, j.confirm(ctx, f, false))
	if p.reduction == "" {
		return nil
	}
	if isSeparable(f) {
		p.row = j.rowOf(ctx, &p)
	}
	b := j.asBug(&p)
	j.rateOverSeeds(ctx, &p, b)
	return b
}
