package bus

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/fuzz/bus/busgen"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/hazard/quirks"
	"github.com/slotdiff/slotdiff/fuzz/hazard/twin"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// tryKnownBugs runs the unsafe profile on the target, so that finding the known bugs of Redis does not depend on luck. Solo episodes then
// skip the rules of the cases that fail or are held back, or they would keep ending at the same bug. failed names the bugs that
// the target has.
func (e *Engine) tryKnownBugs(ctx context.Context, b *batch) (results []result, failed []string) {
	cases, err := e.quirks.Cases()
	if err != nil {
		return []result{{err: err}}, nil
	}
	// Hangs take longest to see, so they start first.
	slices.SortStableFunc(cases, func(a, b *scenario.Case) int { return cmp.Compare(urgency(a), urgency(b)) })
	results = make([]result, len(cases))
	forEach(ctx, make([]struct{}, e.parallel), len(cases), func(_ struct{}, i int) {
		triage.AwaitResume(ctx) // a fork of Redis fails dozens of these cases, faster than a short campaign can triage them
		r := &results[i]
		if *r = e.tryKnownBug(ctx, cases[i]); r.candidate != nil || r.Held != nil {
			e.steer.avoid(twin.Judge(cases[i]))
		}
		if r.tokens != nil {
			e.env.Bugs.TriedPacket(cases[i].Header.RedisBug.Name, r.candidate == nil)
		}
		e.submit(ctx, b, r, func() {})
	})
	for i, r := range results {
		if r.candidate != nil {
			failed = append(failed, cases[i].Header.RedisBug.Name)
		}
	}
	return results, failed
}

// withoutFailingPackets adds a hold for each known bad packet that breaks the target, according to the campaign's collection of bugs. A
// hold also matches a packet that has other flaws besides, which could only show the same bug under another stack.
func (e *Engine) withoutFailingPackets() *quirks.List {
	failing := e.env.Bugs.FailingPackets()
	if len(failing) == 0 {
		return e.quirks
	}
	held, _ := e.quirks.With([]string{"bug=" + strings.Join(failing, ",")}) // the names are those of the table
	return cmp.Or(held, e.quirks)
}

func urgency(c *scenario.Case) int {
	return slices.Index([]string{"hang", "crash", "corrupt"}, c.Header.RedisBug.Effect)
}

// attemptsIfListed is how often a server must survive a packet that is on its checklist, because a pass takes it off.
const attemptsIfListed = 5

// attempts returns how often a server must survive the case of a known bug. Whether a wild read crashes depends on the memory layout of the
// process. A read beyond the packet also depends on what the buffer held before, and Redis survives that in about one run of fifteen.
func attempts(c *scenario.Case) int {
	if c.Header.RedisBug.Effect != "crash" {
		return 1
	}
	for _, p := range verb.Packets(c) {
		if guard.Check(bus.Redis, p.Frame).Rule == bus.RuleExtOutOfBounds {
			return 5
		}
	}
	return 2
}

// tryKnownBug runs the case of a known bug on the target. Of two builds, both run it at once, because a short campaign has no time to ask
// the reference afterward.
func (e *Engine) tryKnownBug(ctx context.Context, c *scenario.Case) (r result) {
	if hold := e.quirks.HeldBy(c); hold != "" {
		return result{Held: map[string]uint64{"quirk:" + hold: 1}}
	}
	var reference sync.WaitGroup
	var ofReference []cause.Cause
	asking, stopAsking := context.WithCancel(campaign.Overtime(ctx)) // the search may end between the two results
	defer reference.Wait()
	defer stopAsking()
	if e.asksReference() {
		cfg := e.aloneConfig()
		cfg.Target, cfg.Proven = e.env.Oracle, nil
		reference.Go(func() { ofReference = cause.Of(c, runUntilFailure(asking, c, cfg, attempts(c))) })
		if c.Header.RedisBug.Effect != "hang" { // the driver notes a crash even in a run that is cut off, and it would stay unclear
			ctx = asking
		}
	}
	times := attempts(c)
	if slices.Contains(e.env.Bugs.FailingPackets(), c.Header.RedisBug.Name) {
		times = max(times, attemptsIfListed)
	}
	res := runUntilFailure(ctx, c, e.aloneConfig(), times)
	causes := cause.Of(c, res)
	if ctx.Err() != nil || res.Verdict != verdict.Pass && causes == nil {
		return r
	}
	r.tokens, r.Packets = e.reachedBy(c, res)
	e.underway.Add(r.Packets)
	if causes == nil {
		return r
	}
	r.candidate = &triage.Candidate{Case: c, Kind: causes[0].Kind, Note: "known bug " + c.Header.RedisBug.Name, Small: true, Result: res}
	reference.Wait()
	if ofReference != nil && ofReference[0].Key() == causes[0].Key() {
		r.candidate.Asked = triage.SeenOnBoth(causes[0])
	}
	return r
}

// asksReference reports whether the reference is another build that gets the unsafe inputs too.
func (e *Engine) asksReference() bool {
	return e.referenceKind() == refkind.OtherBuild && (e.gate != nil || triage.CanAsk(e.env.Oracle, e.env.Target))
}

// runUntilFailure runs a case at most so many times, and returns the last result.
func runUntilFailure(ctx context.Context, c *scenario.Case, cfg runner.Config, times int) *verdict.Result {
	res := runner.Run(ctx, c, cfg)
	for left := times - 1; left > 0 && res.Verdict == verdict.Pass; left-- {
		res = runner.Run(ctx, c, cfg)
	}
	return res
}

// reachedBy returns the coverage and the number of the packets that a run of a case has sent.
func (e *Engine) reachedBy(c *scenario.Case, res *verdict.Result) (tokens map[string]bool, packets uint64) {
	var reached busgen.Coverage
	for _, p := range verb.Packets(c) {
		if slices.ContainsFunc(res.Steps, func(st verdict.Step) bool { return st.Line == p.Step.Line }) {
			reached.Frame(e.gaps.Dialect, p.Frame)
			packets++
		}
	}
	tokens = map[string]bool{}
	reached.Into(tokens)
	return tokens, packets
}
