package campaigntest

import (
	"context"
	"crypto/sha256"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
)

// confirmedCrash is a crash of the target that needs no time to be confirmed.
type confirmedCrash string

func (f confirmedCrash) Cause() cause.Cause {
	return cause.Cause{Kind: causekey.TargetCrash, Core: string(f), Title: "crash in " + string(f)}
}

func (f confirmedCrash) Investigate(_, _ context.Context, _ int) (*triage.Investigation, error) {
	return &triage.Investigation{
		Finding: triage.Finding{Confirmed: 1, Times: 1}, Result: triage.ResultOf(f, sha256.Sum256([]byte(f)), time.Now()),
		Files: []evidence.File{{Name: "repro.schedule"}}, Replay: func(path string) string { return "slotdiff replay " + path },
	}, nil
}

// episodeFunc is an engine whose episodes count from zero.
type episodeFunc func(ctx context.Context, n uint64) []triage.Candidate

func (episodeFunc) Name() string { return "counting" }
func (episodeFunc) CountsSeeds() {}

func (f episodeFunc) Episode(ctx context.Context, n uint64) (campaign.Stats, []triage.Candidate, error) {
	return campaign.Stats{Commands: 1}, f(ctx, n), nil
}

func TestFailuresArePrintedWholeDuringTheCampaign(t *testing.T) {
	for name, row := range map[string]struct {
		early           campaign.Early
		blocks, replays int
	}{
		"the first three":       {blocks: 3, replays: 3},
		"a temporary directory": {early: campaign.Early{Temporary: true}, blocks: 3},
		"a public log":          {early: campaign.Early{Public: true}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv(evidence.ShippedVariable, map[bool]string{false: "show"}[row.early.Public])
			synctest.Test(t, func(t *testing.T) {
				out, beforeTheEnd := quiet(), ""
				o := options(t, out)
				o.Seed, o.Early = 0, row.early
				run(t, episodeFunc(func(_ context.Context, n uint64) []triage.Candidate {
					if n == o.Execs-1 {
						synctest.Wait()
						beforeTheEnd = out.String()
						return nil
					}
					return []triage.Candidate{{Subject: confirmedCrash(fmt.Sprint("function", string(rune('A'+n))))}}
				}), o)
				blocks, replays := strings.Count(beforeTheEnd, "(TARGET-CRASH) crash in function"), strings.Count(beforeTheEnd, "slotdiff replay ")
				if blocks != row.blocks || replays != row.replays || row.blocks == 0 && strings.Contains(beforeTheEnd, "function") {
					t.Errorf("%d failures with %d replay commands before the last episode, want %d with %d:\n%s", blocks, replays, row.blocks, row.replays, beforeTheEnd)
				}
			})
		})
	}
}

// If the waiting episodes kept their places, the last one would never begin.
func TestEpisodesThatAwaitTheirTurnDoNotHoldUpTheSearch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, turn := options(t, quiet()), make(chan struct{})
		o.Seed, o.Concurrency = 0, 2
		sum := run(t, episodeFunc(func(ctx context.Context, n uint64) []triage.Candidate {
			if n == o.Execs-1 {
				close(turn)
			}
			triage.AwaitTurn(ctx, turn)
			return nil
		}), o)
		if sum.Totals.Episodes != o.Execs {
			t.Errorf("%d of %d episodes have run", sum.Totals.Episodes, o.Execs)
		}
	})
}
