package campaigntest

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

const partsInBatch = 32

// batchEngine has episodes of many parts, each of which takes a second. It calls onFirst after the first part.
type batchEngine struct {
	onFirst func(ctx context.Context, ep campaign.Episode)
	parts   int
}

func (*batchEngine) Name() string { return "batch" }

func (e *batchEngine) Episode(ctx context.Context, seed uint64) (campaign.Stats, []triage.Candidate, error) {
	return campaign.Collect(ctx, e, seed, nil)
}

func (e *batchEngine) Begin(ctx context.Context, ep campaign.Episode) func() (campaign.Stats, error) {
	for ; e.parts < partsInBatch; e.parts++ {
		if e.parts == 1 {
			e.onFirst(ctx, ep)
		}
		triage.AwaitVerdicts(ctx)
		part, cancel := context.WithTimeout(ctx, time.Second)
		<-part.Done()
		cancel()
		if ctx.Err() != nil {
			break
		}
	}
	return func() (campaign.Stats, error) { return campaign.Stats{Packets: uint64(e.parts - 1)}, ctx.Err() }
}

func TestFailFastStopsWithinABatch(t *testing.T) {
	for name, tc := range map[string]struct {
		onFirst         func(context.Context, campaign.Episode)
		parts, exitCode int
	}{
		"at a finding": {func(_ context.Context, ep campaign.Episode) {
			ep.Report(triage.Candidate{Subject: confirmed{suspect(10 * time.Second)}})
		}, 1, 1},
		"not at noise": {func(_ context.Context, ep campaign.Episode) {
			ep.Report(triage.Candidate{Subject: suspect(10 * time.Second)})
		}, partsInBatch, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				e, o := &batchEngine{onFirst: tc.onFirst}, options(t, quiet())
				o.Execs, o.UntilFinding = 1, true
				if sum := run(t, e, o); e.parts != tc.parts || sum.ExitCode != tc.exitCode {
					t.Errorf("want %d parts and exit code %d, got %d and %d", tc.parts, tc.exitCode, e.parts, sum.ExitCode)
				}
			})
		})
	}
}

// confirmed is a suspect that turns out to be a bug.
type confirmed struct{ suspect }

func (c confirmed) Investigate(ctx, reducing context.Context, times int) (*triage.Investigation, error) {
	found, err := c.suspect.Investigate(ctx, reducing, times)
	found.Finding = triage.Finding{Confirmed: 1, Times: 1}
	return found, err
}

func TestFailFastStopsAtAFaultOfSharedCode(t *testing.T) {
	e, o := &batchEngine{onFirst: func(ctx context.Context, _ campaign.Episode) {
		guard.Misjudged("a packet is misjudged in a test", "", nil, []byte(getFoo))
		<-ctx.Done() // the episode would never end by itself
	}, parts: 1}, options(t, quiet())
	o.Execs, o.UntilFinding = 1, true
	if sum := run(t, e, o); sum.ExitCode != 1 || len(sum.Findings) != 1 || sum.Outcomes.Steps[outcome.Unfinished] > 0 {
		t.Errorf("want a complete campaign with exit code 1 for one finding, got %d for %v", sum.ExitCode, sum.Outcomes.Steps)
	}
}
