package swarm

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/fuzz/virtual/answers"
	"github.com/slotdiff/slotdiff/harness/cause/addition"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
)

// This file runs an episode in virtual time on the reference too.

// WhyNotCompared says why the answers of two builds are not compared. It is empty if they are.
func (e *Engine) WhyNotCompared() string {
	switch {
	case e.referenceKind() != refkind.OtherBuild:
		return "the other build is missing; add --new and --oracle"
	case e.env.Bugs != nil && e.env.Bugs.FailuresOnly:
		return "--failures-only leaves that out"
	case e.opts.Trace != nil && !e.opts.Trace.Virtual:
		return "only virtual time can compare them"
	}
	return ""
}

func (e *Engine) comparesAnswers() bool { return e.WhyNotCompared() == "" }

// runReference returns nil if the reference's run would say nothing about the target's.
func (e *Engine) runReference(ctx context.Context, target *drive.Result, o drive.Options) (*drive.Result, error) {
	t := target.Trace
	if !t.Virtual || e.referenceKind() != refkind.OtherBuild {
		return nil, nil
	}
	if isCompared := o.Transcribe && e.inCommon(t) == t; !isCompared && target.Violations == nil {
		return nil, nil
	}
	return e.run(ctx, e.reference, t, o)
}

// counterpart returns the reference's violation that makes the target's inherited, or nil: a crash at the same step, even with another signature, or
// a check that has failed on the same values. reference may be nil.
func counterpart(target sighting, reference *drive.Result) *record.Violation {
	if reference == nil || !reference.Trace.Virtual || target.Transcript.Reached != reference.Transcript.Reached {
		return nil
	}
	headline := func(v *record.Violation) string { return strings.SplitN(v.Detail, "\n", 2)[0] }
	for _, v := range reference.Violations {
		bothCrash := v.Check == record.Crash && target.Check == record.Crash && !target.Stepped && nodeOf(v) == nodeOf(target.Violation)
		if bothCrash || v.Signature() == target.Signature() && headline(v) == headline(target.Violation) {
			return v
		}
	}
	return nil
}

// nodeOf returns the role of the node that has crashed.
func nodeOf(crash *record.Violation) string {
	role, _, _ := strings.Cut(crash.Detail, " ")
	return role
}

// noteBroken enters the checks that a run has broken in its transcript.
func noteBroken(res *drive.Result) {
	for _, v := range res.Violations {
		t := &res.Transcript
		t.Broken, t.LosesReplies = append(t.Broken, string(v.Check)), t.LosesReplies || v.Check == record.Replies || v.Check == record.Blocked
	}
}

// compare counts the answers of an episode, and returns nil unless some differ. reference is the result of [Engine.runReference].
func (e *Engine) compare(ctx context.Context, target, reference *drive.Result, stats *campaign.Stats) (_ *answers.Mismatch, err error) {
	c := &comparison{engine: e, trace: target.Trace, reference: reference, target: target}
	if common := e.inCommon(c.trace); common != c.trace {
		stats.Facts.Add(outcome.ReferenceLacks, max(1, len(c.trace.Steps)-len(common.Steps)))
		if c, err = e.runBoth(ctx, common); err != nil {
			return nil, err
		}
	}
	found, others := c.Pair().Compare()
	if found != nil && c.trace.ShortIO {
		if c, err = e.withOrWithoutCuts(ctx, c); err != nil {
			return nil, err
		}
		found, others = c.Pair().Compare()
	}
	stats.Facts.Merge(others)
	stats.Facts.Add(outcome.AfterFailure, max(0, c.Steps()-c.target.Transcript.Reached))
	if found == nil {
		return nil, nil
	}
	return &answers.Mismatch{Input: c, Given: e.opts.Trace != nil, AllowsAdditions: e.gains.allowed, Replay: e.Replay}, nil
}

// withOrWithoutCuts returns the comparison to examine for an episode whose answers differ under short reads and writes. If all its differences also
// show without the cuts, that is the simpler run without them. Otherwise it is the episode itself, less the answers that the cuts change on the
// reference too.
func (e *Engine) withOrWithoutCuts(ctx context.Context, cut *comparison) (*comparison, error) {
	uncut, err := e.runBoth(ctx, e.traits.without(cut.trace, shortIO))
	if err != nil {
		return nil, err
	}
	cut.uncut = &uncut.reference.Transcript
	if found, _ := uncut.Pair().Compare(); found == nil {
		return cut, nil
	}
	found, _ := cut.Pair().Compare()
	needsCuts := func(d answers.Difference) bool { return uncut.Pair().At(d.Place) == nil }
	if slices.ContainsFunc(found, needsCuts) {
		return cut, nil
	}
	return uncut, nil
}

func (e *Engine) runBoth(ctx context.Context, t *trace.Trace) (*comparison, error) {
	c, o := &comparison{engine: e, trace: t}, drive.Options{Transcribe: true}
	var errs [2]error
	var both sync.WaitGroup
	both.Go(func() { c.reference, errs[0] = e.run(ctx, e.reference, t, o) })
	c.target, errs[1] = e.run(ctx, e.target, t, o)
	both.Wait()
	return c, errors.Join(errs[:]...)
}

// gains lists the commands and directives that only the target has. Cases report them, and the reference has no answers to compare.
type gains struct {
	addition.Names
	// features also has the new options of old commands.
	features []string
	// allowed is set if a reply that only shows a new command passes.
	allowed bool
}

func gainsOf(target, reference *drive.Server) (g gains) {
	for _, name := range slices.Sorted(maps.Keys(target.Catalog.ByName)) {
		c, old := target.Catalog.ByName[name], reference.Catalog.ByName[name]
		if old == nil {
			g.Commands, g.features = append(g.Commands, c.MaskName()), append(g.features, c.MaskName())
			continue
		}
		oldOptions := old.Options()
		for option := range c.Options() {
			if oldOptions[option] == 0 {
				g.features = append(g.features, c.MaskName()+" "+option)
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(target.Directives)) {
		if _, isOld := reference.Directives[name]; !isOld {
			g.Directives, g.features = append(g.Directives, name), append(g.features, name, startWith+name)
		}
	}
	return g
}

// inCommon returns a trace without what the target has gained. It is t itself if t uses none of the gains.
func (e *Engine) inCommon(t *trace.Trace) *trace.Trace {
	if e.gains.features == nil {
		return t
	}
	has := e.traits.features(t)
	if !slices.ContainsFunc(e.gains.features, func(feature string) bool { return has[feature] }) {
		return t
	}
	return e.traits.without(t, e.gains.features...)
}
