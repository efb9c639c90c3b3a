package campaigntest

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/tests/fuzztest"
)

// overlapping offers a case and reports a candidate in its first episode. It closes used when an episode is given that case.
type overlapping struct {
	fake
	used chan struct{}
	once sync.Once
}

func (e *overlapping) Begin(_ context.Context, ep campaign.Episode) func() (campaign.Stats, error) {
	stats := campaign.Stats{Commands: 1, Tokens: []string{"rule:a"}}
	if e.seeds = append(e.seeds, ep.Seed); len(e.seeds) == 1 {
		stats.Offers = []campaign.Offer{{Case: parse(e.t, getFoo), Tokens: stats.Tokens}}
		ep.Report(triage.Candidate{Case: parse(e.t, getFoo), Kind: causekey.Divergence, Note: "GET"})
	}
	if len(ep.Kept) > 0 {
		e.once.Do(func() { close(e.used) })
	}
	return func() (campaign.Stats, error) { return stats, nil }
}

// Later episodes get the cases of an episode whose finding is still being confirmed.
func TestCorpusIsUsedDuringTriage(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	e := &overlapping{t: t, used: make(chan struct{})}
	o := options(t, quiet())
	o.Execs, o.Duration = 20, time.Minute
	o.Triage.Target = fuzztest.BeforeStart(o.Triage.Target, func(ctx context.Context, _ int) {
		select {
		case <-e.used:
		case <-ctx.Done():
		}
	})
	if sum := run(t, e, o); sum.Totals.Episodes != 20 || sum.Kept != 1 || sum.ExitCode != 1 {
		t.Errorf("%d episodes, %d kept cases, exit code %d", sum.Totals.Episodes, sum.Kept, sum.ExitCode)
	}
}

// inPairs is an engine whose episodes end only when another one is running too.
type inPairs struct {
	fake
	meet chan struct{}
}

func (e *inPairs) Episode(ctx context.Context, _ uint64) (campaign.Stats, []triage.Candidate, error) {
	select {
	case e.meet <- struct{}{}:
	case <-e.meet:
	case <-ctx.Done():
	}
	return campaign.Stats{Commands: 1}, nil, ctx.Err()
}

func TestConcurrentEpisodes(t *testing.T) {
	o := options(t, quiet())
	o.Execs, o.Duration, o.Concurrency = 6, time.Minute, 2
	if sum := run(t, &inPairs{meet: make(chan struct{})}, o); sum.Totals.Episodes != 6 || sum.Totals.Commands != 6 {
		t.Errorf("%+v", sum.Totals)
	}
}
