package caserun

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/input/avoid"
	"github.com/slotdiff/slotdiff/fuzz/input/subject"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/peer/loopback"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/ownbug"
)

// Episode implements campaign.Engine.
func (e *Engine) Episode(ctx context.Context, seed uint64) (campaign.Stats, []triage.Candidate, error) {
	return campaign.Collect(ctx, e, seed, nil)
}

// Underway implements campaign.Underway.
func (e *Engine) Underway() (commands, packets uint64) {
	return uint64(e.commands.Load()), uint64(e.packets.Load())
}

// Begin implements campaign.Overlapping.
func (e *Engine) Begin(ctx context.Context, ep campaign.Episode) (wait func() (campaign.Stats, error)) {
	watching, stop := context.WithCancel(ctx)
	defer stop()
	go e.admission.Watch(watching)

	stats := campaign.Stats{Held: map[string]uint64{}, Accepted: map[string]uint64{}, Windows: 1}
	digest := sha256.New()
	chains := e.Draw(ep)
	parts, errs := make([]campaign.Stats, len(chains)), make([]error, len(chains))
	var running sync.WaitGroup
	for i, ch := range chains {
		if errs[i] = cmp.Or(ctx.Err(), ch.Err); errs[i] != nil {
			break
		}
		stats.Add(&ch.Held)
		ch.Mutants = slices.DeleteFunc(ch.Mutants, func(c *scenario.Case) bool {
			fmt.Fprintf(digest, "%s\n", scenario.Format(c))
			if ch.Sheet { // the matrix holds back single cells
				return false
			}
			why := cmp.Or(e.held(ctx, c), e.heldForOpenBug(c, ep.Seed))
			if why != "" {
				stats.Held[why]++
			}
			return why != ""
		})
		if len(ch.Mutants) == 0 {
			continue
		}
		j, err := ch.join()
		if errs[i] = err; err != nil {
			break
		}
		e.slots <- struct{}{}
		leave := e.admission.Enter(ctx, j.Case)
		running.Go(func() {
			defer func() { <-e.slots }()
			defer leave()
			defer ownbug.Recover()
			errs[i] = context.Canceled // in case of a panic
			parts[i], errs[i] = e.runChain(ctx, ep, ch, j)
		})
	}
	digest.Sum(stats.Digest[:0])
	return func() (campaign.Stats, error) {
		running.Wait()
		e.sum(&stats, parts)
		e.commands.Add(-int64(stats.Commands))
		e.packets.Add(-int64(stats.Packets))
		return stats, errors.Join(errs...)
	}
}

// held returns the reason for holding a mutant back, or "" if it may run.
func (e *Engine) held(ctx context.Context, c *scenario.Case) string {
	if name := Hazard(c, e.Reference); name != "" {
		return name
	}
	if e.env.Quirks.Holds() { // Hazard covers inputs that break Redis, not inputs that a baseline holds back
		if q := e.env.Quirks.MatchCase(e.env.Oracle.Identity().Version, c); q != nil {
			return q.Name
		}
	}
	if runner.StaysLocal(c, loopback.In(ctx)) != nil {
		return loopback.Held
	}
	return ""
}

// heldForOpenBug is like held for a mutant with the trigger of an open bug.
func (e *Engine) heldForOpenBug(c *scenario.Case, seed uint64) string {
	avoided := e.env.Bugs.Avoided(e.name, seed)
	if len(avoided) > 0 && slices.ContainsFunc(subject.StepNames(c), func(name string) bool { return slices.Contains(avoided, name) }) {
		return avoid.HeldAs
	}
	return ""
}

// Patience is how far one side may lag the other. The waits of a mutant are short, because many wait for something that never comes.
const Patience = 10 * time.Second

// runChain runs a chain. j is the same chain joined into one case.
func (e *Engine) runChain(ctx context.Context, ep campaign.Episode, ch *Chain, j *joined) (campaign.Stats, error) {
	if ch.Sheet {
		return e.runSheet(ctx, ep, ch)
	}
	return e.run(ctx, ep, j)
}

// run runs a joined chain, and reports any failure that neither a mask nor the baseline excuses.
func (e *Engine) run(ctx context.Context, ep campaign.Episode, j *joined) (campaign.Stats, error) {
	cfg := runner.Config{
		Oracle: e.env.Oracle, Target: e.env.Target, Probed: e.probed, Proven: &e.proven, Seed: ep.Seed, Mode: "strict", Explore: true,
		Patience: Patience, Starts: e.admission.Starts(),
	}
	res := runner.Run(ctx, j.Case, cfg)
	cutOff := ctx.Err()
	if cutOff != nil && len(res.Steps) > 0 {
		res.Steps = res.Steps[:len(res.Steps)-1] // a step that was cut short may look like anything
	}
	stats := measure(j, res)
	e.commands.Add(int64(stats.Commands))
	e.packets.Add(int64(stats.Packets))
	switch key, accepted := triage.Judge(e.env.Baseline, j.Case, res); {
	case triage.Masked(j.Case, res):
		stats.Masked++
	case accepted:
		stats.Accepted = map[string]uint64{key: 1}
	case key != "":
		c := triage.Candidate{Case: j.Case, Kind: cause.Of(j.Case, res)[0].Kind, Note: key, Key: key, Result: res}
		if i, within := j.reached(res); within && i > 0 {
			c.Part = j.mutants[i]
		}
		ep.Report(c)
	}
	return stats, cutOff
}

// sum adds the runs of an episode to its statistics. A mutant is offered to the corpus, with its new tokens, if it reaches a token that
// neither the seeds nor an earlier mutant of the episode reach.
func (e *Engine) sum(stats *campaign.Stats, parts []campaign.Stats) {
	offered := map[string]bool{}
	for i := range parts {
		p := &parts[i]
		stats.Add(p)
		stats.Tokens = append(stats.Tokens, p.Tokens...)
		if e.Recorded == nil { // the sweep keeps no corpus
			continue
		}
		for _, o := range p.Offers {
			if o.Tokens = slices.DeleteFunc(o.Tokens, func(t string) bool { return offered[t] || e.Recorded()[t] }); len(o.Tokens) > 0 {
				stats.Offers = append(stats.Offers, o)
			}
			for _, t := range o.Tokens {
				offered[t] = true
			}
		}
	}
	slices.Sort(stats.Tokens)
	stats.Tokens = slices.Compact(stats.Tokens)
}
