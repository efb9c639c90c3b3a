package cases

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/loopback"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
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
	chains := e.chains(ep.Seed, ep.Kept)
	parts, errs := make([]campaign.Stats, len(chains)), make([]error, len(chains))
	var running sync.WaitGroup
	for i, ch := range chains {
		if errs[i] = ctx.Err(); errs[i] != nil {
			break
		}
		ch.mutants = slices.DeleteFunc(ch.mutants, func(c *scenario.Case) bool {
			fmt.Fprintf(digest, "%s\n", scenario.Format(c))
			why := e.held(ctx, c)
			if why != "" {
				stats.Held[why]++
			}
			return why != ""
		})
		if len(ch.mutants) == 0 {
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
			parts[i], errs[i] = e.run(ctx, ep, j)
		})
	}
	digest.Sum(stats.Digest[:0])
	return func() (campaign.Stats, error) {
		running.Wait()
		e.sum(&stats, parts)
		err := errors.Join(errs...)
		if errors.Is(err, errNoTime) {
			<-ctx.Done() // an episode may be cut off only by the end of the campaign
			err = ctx.Err()
		}
		e.commands.Add(-int64(stats.Commands))
		e.packets.Add(-int64(stats.Packets))
		return stats, err
	}
}

// held names why a mutant is not sent, or is empty.
func (e *Engine) held(ctx context.Context, c *scenario.Case) string {
	if name := hazard(c); name != "" {
		return name
	}
	if e.env.Quirks.Holds() { // hazard covers what breaks Redis, not what the baselines hold back
		if q := e.env.Quirks.MatchCase(e.env.Oracle.Identity().Version, c); q != nil {
			return q.Name
		}
	}
	if runner.StaysLocal(c, loopback.In(ctx)) != nil {
		return loopback.Held
	}
	return ""
}

func (e *Engine) config(seed uint64) runner.Config {
	return runner.Config{
		Oracle: e.env.Oracle, Target: e.env.Target, Probed: e.probed, Proven: &e.proven, Seed: seed, Mode: "strict", Explore: true,
	}
}

// grace is how long differences are still checked after the campaign's time is up, so that a flaky one does not leave it inconclusive.
const grace = 4 * time.Second

var errNoTime = errors.New("the time is up")

// run runs a chain and checks what it shows. Near the campaign's end it gets less than half of the time that is left, because it takes a
// second run to dismiss a flaky difference.
func (e *Engine) run(ctx context.Context, ep campaign.Episode, j *joined) (campaign.Stats, error) {
	if ctx.Err() != nil {
		return campaign.Stats{}, errNoTime
	}
	first := ctx
	if end, ok := ctx.Deadline(); ok {
		var cancel context.CancelFunc
		first, cancel = context.WithTimeout(ctx, (time.Until(end)+grace)*2/5)
		defer cancel()
	}
	res := runner.Run(first, j.Case, e.config(ep.Seed).StartingThrough(e.admission.Starts()))
	cutOff := first.Err() != nil
	if cutOff && len(res.Steps) > 0 {
		res.Steps = res.Steps[:len(res.Steps)-1] // a step that was cut short may look like anything
	}
	stats := measure(j, res)
	e.commands.Add(int64(stats.Commands))
	e.packets.Add(int64(stats.Packets))
	if cutOff {
		return stats, errNoTime
	}
	checking, stop := withGrace(ctx)
	defer stop()
	e.judge(checking, ep, j, res, &stats)
	return stats, nil
}

// withGrace returns a context that ends when ctx is canceled, or some time after its deadline.
func withGrace(ctx context.Context) (context.Context, context.CancelFunc) {
	longer, cancel := context.WithCancel(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, func() {
		if errors.Is(ctx.Err(), context.DeadlineExceeded) {
			time.AfterFunc(grace, cancel)
		} else {
			cancel()
		}
	})
	return longer, func() {
		stop()
		cancel()
	}
}

// sum adds the runs of an episode to its statistics. It offers each mutant that reaches a token which neither the seeds nor an earlier
// mutant of the episode reach, with these tokens.
func (e *Engine) sum(stats *campaign.Stats, parts []campaign.Stats) {
	offered := map[string]bool{}
	for i := range parts {
		p := &parts[i]
		stats.Add(p)
		stats.Tokens = append(stats.Tokens, p.Tokens...)
		for _, o := range p.Offers {
			if o.Tokens = slices.DeleteFunc(o.Tokens, func(t string) bool { return offered[t] || e.recorded()[t] }); len(o.Tokens) > 0 {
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
