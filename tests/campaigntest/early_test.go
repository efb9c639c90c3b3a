package campaigntest

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/baseline"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle"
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

func replayOf(file string, _ []byte) string { return "slotdiff replay " + file }

func TestFailuresArePrintedWholeDuringTheCampaign(t *testing.T) {
	for name, row := range map[string]struct {
		early           campaign.Early
		blocks, replays int
	}{
		"the first three":       {blocks: 3, replays: 3},
		"a temporary directory": {early: campaign.Early{Dir: t.TempDir(), Replay: replayOf}, blocks: 3, replays: 3},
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

// paddedGet has a difference in its last step, and a step that the reduction removes.
func paddedGet(t *testing.T) finding {
	t.Helper()
	c := parse(t, strings.Replace(getFoo, "a GET foo", "a PING\n----\n\na GET foo", 1))
	return finding{{Case: c, Kind: causekey.Divergence, Note: "GET"}}
}

// watchedOutput calls onBlock when a failure is printed whole.
type watchedOutput struct {
	text    bytes.Buffer
	onBlock func()
}

func (w *watchedOutput) Write(p []byte) (int, error) {
	if bytes.Contains(p, []byte("CHANGED")) {
		w.onBlock()
	}
	return w.text.Write(p)
}

func (w *watchedOutput) String() string { return w.text.String() }

var replayedFile = regexp.MustCompile(`slotdiff replay (\S+)`)

func TestAFailureIsPrintedBeforeItsReduction(t *testing.T) {
	longtest.Slow(t)
	for name, tt := range map[string]struct {
		shipped         string
		stop, temporary bool
		// padded says of each file that a command names whether it still has the needless step.
		padded string
	}{
		"a campaign":            {shipped: "show", padded: "[true false]"},
		"a temporary directory": {shipped: "show", temporary: true, padded: "[true false]"},
		"stopped at the print":  {shipped: "show", stop: true, padded: "[true]"},
		"an uploaded directory": {shipped: "omit", padded: "[false]"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv(evidence.ShippedVariable, tt.shipped)
			ctx, stop := context.WithCancel(t.Context())
			defer stop()
			o, blocks := options(t, nil), 0
			out := &watchedOutput{onBlock: func() {
				blocks++
				if filed, _ := filepath.Glob(filepath.Join(o.Dir, "*", "findings", "*")); filed != nil {
					t.Errorf("the failure is printed after it was filed in %s", filed)
				}
				if tt.stop {
					stop()
				}
			}}
			o.Execs, o.Out, o.NoSummary = 1, out, true
			if tt.temporary {
				o.Early = campaign.Early{Dir: t.TempDir(), Replay: replayOf}
			}
			sum, err := campaign.Run(ctx, paddedGet(t), o)
			if err != nil || sum.ExitCode != 1 || blocks != 1 {
				t.Fatalf("want exit code 1 and one block, got %d and %d (%v):\n%s", sum.ExitCode, blocks, err, out)
			}
			if tt.temporary {
				if err := os.RemoveAll(o.Dir); err != nil {
					t.Fatal(err)
				}
			}
			var padded []bool
			for _, command := range replayedFile.FindAllStringSubmatch(out.String(), -1) {
				padded = append(padded, bytes.Contains(setuptest.Read(t, command[1]), []byte("a PING")))
			}
			if fmt.Sprint(padded) != tt.padded {
				t.Errorf("the replayed files have the needless step: %v, want %s:\n%s", padded, tt.padded, out)
			}
		})
	}
}

func TestAFailureThatAnUpdateAcceptsIsNotPrintedEarly(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	b, err := baseline.Load([]string{filepath.Join(t.TempDir(), "baseline.txt")}, true)
	if err != nil {
		t.Fatal(err)
	}
	b.BindForFuzzing(oracle.Identity{})
	out := quiet()
	o := options(t, out)
	o.Execs, o.NoSummary, o.Triage.Baseline = 1, true, b
	if sum := run(t, paddedGet(t), o); sum.ExitCode != 0 || strings.Contains(out.String(), "CHANGED") {
		t.Errorf("exit code %d:\n%s", sum.ExitCode, out)
	}
}
