package bus

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"github.com/slotdiff/slotdiff/fuzz/bus/internal/busgen"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/internal/triage"
	"github.com/slotdiff/slotdiff/fuzz/twin"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/harness/guard"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// tryKnownBugs runs the unsafe profile on the target, so that finding the known bugs of Redis does not depend on luck. Solo episodes then
// skip the rules of the cases that fail or are held back, or they would keep ending at the same bug.
func (e *Engine) tryKnownBugs(ctx context.Context, b *batch) (results []result) {
	cases, err := e.quirks.Cases()
	if err != nil {
		return []result{{err: err}}
	}
	// Hangs take longest to see, so they start first.
	slices.SortStableFunc(cases, func(a, b *scenario.Case) int { return cmp.Compare(urgency(a), urgency(b)) })
	results = make([]result, len(cases))
	forEach(ctx, make([]struct{}, e.parallel), len(cases), func(_ struct{}, i int) {
		triage.AwaitResume(ctx) // a fork of Redis fails dozens of these cases, faster than a short campaign can triage them
		r := &results[i]
		if *r = e.tryKnownBug(ctx, cases[i], e.aloneConfig()); r.candidate != nil || r.Held != nil {
			e.steer.avoid(twin.Judge(cases[i]))
		}
		e.submit(ctx, b, r, func() {})
	})
	return results
}

func urgency(c *scenario.Case) int {
	return slices.Index([]string{"hang", "crash", "corrupt"}, c.Header.RedisBug.Effect)
}

// attempts returns how often a server must survive the case of a known bug. Whether a wild read crashes depends on the memory layout of the
// process. A read beyond the packet also depends on what the buffer held before, and Redis survives that in about one run of fifteen.
func attempts(c *scenario.Case) int {
	if c.Header.RedisBug.Effect != "crash" {
		return 1
	}
	for _, p := range runner.Packets(c) {
		if guard.Check(bus.Redis, p.Frame).Rule == bus.RuleExtOutOfBounds {
			return 5
		}
	}
	return 2
}

func (e *Engine) tryKnownBug(ctx context.Context, c *scenario.Case, cfg runner.Config) (r result) {
	if hold := e.quirks.HeldBy(c); hold != "" {
		return result{Stats: campaign.Stats{Held: map[string]uint64{"quirk:" + hold: 1}}}
	}
	var reference sync.WaitGroup
	var asked *triage.Answer
	asking, stopAsking := context.WithCancel(campaign.Overtime(ctx)) // the search may end between the two results
	defer reference.Wait()
	defer stopAsking()
	if c.Header.RedisBug.Effect == "hang" && e.env.OnlyNew && e.references != nil && e.gate == nil {
		reference.Go(func() { asked = e.hangOfReference(asking, c) })
	}
	res := runner.Run(ctx, c, cfg)
	for left := attempts(c) - 1; left > 0 && res.Verdict == verdict.Pass; left-- {
		res = runner.Run(ctx, c, cfg)
	}
	causes := cause.Of(c, res)
	if ctx.Err() != nil || res.Verdict != verdict.Pass && causes == nil {
		return r
	}
	r.tokens = map[string]bool{}
	var reached busgen.Coverage
	for _, p := range runner.Packets(c) {
		if slices.ContainsFunc(res.Steps, func(st verdict.Step) bool { return st.Line == p.Step.Line }) {
			reached.Frame(e.gaps.Dialect, p.Frame)
			r.Packets++
		}
	}
	reached.Into(r.tokens)
	e.underway.Add(r.Packets)
	if causes != nil {
		r.candidate = &triage.Candidate{
			Case: c, Kind: causes[0].Kind, Note: "known bug " + c.Header.RedisBug.Name, Small: true, Result: res,
		}
		if causes[0].Kind == triage.TargetHang {
			reference.Wait()
			r.candidate.Asked = asked
		}
	}
	return r
}

// hangOfReference returns nil unless the reference hangs on a case. Both builds run it at once, because it takes most of a short turn to see a
// hang, and no time would be left to ask afterward.
func (e *Engine) hangOfReference(ctx context.Context, c *scenario.Case) *triage.Answer {
	if run := (unsafeCase{e, c}).onReference(ctx); run.Failures == nil || run.Failures[0].Cause.Kind != triage.TargetHang {
		return nil
	}
	return &triage.Answer{OnBoth: true}
}
