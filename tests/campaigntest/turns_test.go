package campaigntest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/longtest"
)

// turns runs one episode of a fake engine in each turn, on a clock that advances by the turn's time. An engine behaves as its name says.
type turns struct {
	t     *testing.T
	now   time.Time
	given map[string][]time.Duration
}

func (ts *turns) run(o campaign.Options, engines ...string) (*campaign.Summary, error) {
	if ts.given == nil {
		ts.given = map[string][]time.Duration{}
	}
	o.Now = func() time.Time { return ts.now }
	return campaign.RunInTurns(ts.t.Context(), engines, ts.turn, o)
}

func (ts *turns) turn(ctx context.Context, name string, o campaign.Options) (*campaign.Summary, error) {
	switch name {
	case "unsuited":
		return nil, campaign.UnsuitedError("no bus")
	case "broken":
		return nil, errors.New("no server")
	case "slow":
		ts.now = ts.now.Add(time.Hour)
	}
	ts.given[name], ts.now = append(ts.given[name], o.Duration.Round(time.Second)), ts.now.Add(o.Duration)
	o.Duration, o.Execs, o.NoSummary, o.Now = 0, uint64(len(ts.given[name])), true, nil
	if name == "stuck" || name == "cut-off" {
		o.Duration = time.Millisecond
	}
	var eng campaign.Engine = &fake{t: ts.t, finds: func(int) bool { return name == "finds" }, none: name == "cut-off"}
	if name == "stuck" {
		s := &stuck{Engine: eng}
		eng, o.Now = s, s.now
	}
	if err := map[string]error{"gives-up": campaign.UnsuitedError("no slots"), "fails": errors.New("no reply")}[name]; err != nil {
		eng = stopsWith{eng, err}
	}
	if ruled, ok := map[string]outcome.Tally{"neither-sets-up": {outcome.ReferenceStops: 3}, "compares-nothing": nil}[name]; ok {
		eng = endsInSetUp{eng, ruled}
	}
	return campaign.Run(ctx, eng, o)
}

// stuck is an engine that compares nothing, although an hour passes after the start of its campaign.
type stuck struct {
	campaign.Engine
	began atomic.Bool
}

func (s *stuck) now() time.Time {
	if s.began.Swap(true) {
		return time.Time{}.Add(time.Hour)
	}
	return time.Time{}
}

func (*stuck) Episode(ctx context.Context, _ uint64) (campaign.Stats, []triage.Candidate, error) {
	<-ctx.Done()
	return campaign.Stats{}, nil, ctx.Err()
}

// endsInSetUp is an engine whose episodes compare nothing.
type endsInSetUp struct {
	campaign.Engine
	ruled outcome.Tally
}

func (e endsInSetUp) Episode(context.Context, uint64) (campaign.Stats, []triage.Candidate, error) {
	return campaign.Stats{Ruled: e.ruled}, nil, nil
}

// An engine is left out only if the other build is seen to fail its set-ups too, and the campaign passes only if another one compares something.
func TestEngineWithoutASetUp(t *testing.T) {
	for _, tc := range []struct {
		engines   string
		twoBuilds bool
		want      int
	}{
		{"neither-sets-up quiet", true, 0},
		{"neither-sets-up quiet", false, 3},
		{"neither-sets-up", true, 3},
		{"compares-nothing quiet", true, 3},
	} {
		o := options(t, quiet())
		o.Duration, o.Triage.ReferenceKind = time.Minute, refkind.OfLive(tc.twoBuilds)
		sum, err := (&turns{t: t}).run(o, strings.Fields(tc.engines)...)
		if err != nil || sum.ExitCode != tc.want || tc.want == 0 && sum.Outcomes.Steps[outcome.Unavailable] != 1 {
			t.Errorf("%+v: %+v, %v", tc, sum, err)
		}
	}
}

// stopsWith is an engine whose first episode ends with an error.
type stopsWith struct {
	campaign.Engine
	err error
}

func (s stopsWith) Episode(context.Context, uint64) (campaign.Stats, []triage.Candidate, error) {
	return campaign.Stats{}, nil, s.err
}

func TestTimeGoesToWhatStillFinds(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	out := quiet()
	ts, o := &turns{t: t}, options(t, out)
	o.Duration, o.Execs = 9*time.Minute, 0
	sum, err := ts.run(o, "unsuited", "finds", "quiet")
	if err != nil {
		t.Fatal(err)
	}
	// Another hit of the same finding earns nothing.
	if got, want := fmt.Sprint(ts.given), "map[finds:[1m30s 2m0s 1m30s] quiet:[1m30s 1m0s 1m30s]]"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
	if sum.ExitCode != 1 || len(sum.Findings) != 1 || sum.Findings[0].Count != 3 || sum.Totals.Episodes != 6 || sum.Kept != 1 ||
		sum.Outcomes.Steps[outcome.Unavailable] != 1 || strings.Count(out.String(), "report: ") != 1 || !strings.Contains(out.String(), "left out: no bus") {
		t.Errorf("%+v\n%s", sum, out)
	}
}

func TestExitCodeOfTurns(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	for engines, want := range map[string]int{
		"quiet unsuited": 0, "broken finds": 1, "finds broken": 1, "quiet broken": 3, "quiet stuck": 3, "quiet cut-off": 0,
		"gives-up quiet": 0, "gives-up": 3, "fails quiet": 3, "fails finds": 1,
	} {
		o := options(t, quiet())
		o.Duration = time.Minute
		if sum, err := (&turns{t: t}).run(o, strings.Fields(engines)...); sum == nil || sum.ExitCode != want {
			t.Errorf("%s: %+v, %v; want exit code %d", engines, sum, err, want)
		}
	}
	if sum, err := (&turns{t: t}).run(options(t, quiet()), "unsuited"); sum != nil || err == nil {
		t.Errorf("no engine has run: %+v, %v", sum, err)
	}
}

// A shard is moved, resumed without the engine that has a finding, and merged with the other.
func TestTurnsAreResumedAndMerged(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	root := t.TempDir()
	for i := range uint64(2) {
		ts, o := &turns{t: t}, options(t, quiet())
		o.Shard = campaign.Shard{Index: i, Count: 2}
		first, err := ts.run(o, "finds")
		if err != nil {
			t.Fatal(err)
		}
		o.Resume, o.Shard, o.Seed = filepath.Join(root, fmt.Sprint(i)), campaign.Shard{}, 0
		if err := os.Rename(first.Dir, o.Resume); err != nil {
			t.Fatal(err)
		}
		if _, err := ts.run(o, "quiet"); err != nil {
			t.Fatal(err)
		}
	}
	dirs, err := evidence.FindRuns(root)
	if err != nil {
		t.Fatal(err)
	}
	sum, _, err := campaign.Merge(dirs, t.TempDir(), time.Now(), outcome.Policy{})
	if err != nil {
		t.Fatal(err)
	}
	if !slices.ContainsFunc(sum.Shares, func(s campaign.Share) bool { return s.Engine == "finds" && s.Episodes == 4 }) || sum.Totals.Episodes != 6 {
		t.Errorf("%d episodes, want 6, of which 4 are of the engine that was not named again: %+v", sum.Totals.Episodes, sum.Shares)
	}
	if sum.Seed != 5 || sum.Missing != nil {
		t.Errorf("the resumed shards have lost their seed or their numbers: seed %d, missing %v", sum.Seed, sum.Missing)
	}
	if len(sum.Findings) != 1 || sum.ExitCode != 1 {
		t.Errorf("%d findings and exit code %d, want 1 and 1", len(sum.Findings), sum.ExitCode)
	}
}

// No engine begins after the end of the campaign, for example if the machine was suspended. The summary says so.
func TestNoTurnAfterTheEnd(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	out := quiet()
	ts, o := &turns{t: t}, options(t, out)
	o.Duration, o.Execs = time.Minute, 0
	sum, err := ts.run(o, "finds", "slow", "quiet")
	if err != nil || sum.ExitCode != 1 || ts.given["quiet"] != nil || !strings.Contains(out.String(), "the campaign ended before its turn") {
		t.Errorf("%v, %v\n%s", ts.given, err, out)
	}
}

func TestSharesFollowTheYields(t *testing.T) {
	ts, o := &turns{t: t}, options(t, quiet())
	o.Duration, o.Execs = 2*time.Minute, 0
	if _, err := ts.run(o, "bus", "cases", "sweep"); err != nil || fmt.Sprint(ts.given) != "map[bus:[45s] cases:[1m0s] sweep:[15s]]" {
		t.Errorf("%v, %v", ts.given, err)
	}
}

// unending compares something in an episode that it never completes.
type unending struct{ *fake }

func (e unending) Begin(ctx context.Context, _ campaign.Episode) func() (campaign.Stats, error) {
	<-ctx.Done()
	return func() (campaign.Stats, error) { return campaign.Stats{Commands: 1}, ctx.Err() }
}

// The inputs of an unfinished episode are enough.
func TestCampaignNeedsNoCompleteEpisode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for inTurn, want := range map[bool]int{true: 0, false: 0} {
			o := options(t, quiet())
			o.Duration, o.Execs, o.NoSummary = time.Minute, 0, inTurn
			if sum := run(t, unending{&fake{t: t}}, o); sum.ExitCode != want {
				t.Errorf("in a turn: %v: exit code %d, want %d", inTurn, sum.ExitCode, want)
			}
		}
	})
}

func TestOnlyEnginesThatFitAreBegun(t *testing.T) {
	for d, want := range map[time.Duration]string{
		5 * time.Second:  "map[swarm:[5s]]",
		30 * time.Second: "map[commands:[10s] swarm:[20s]]",
		time.Minute:      "map[bus:[10s] cases:[10s] commands:[10s] swarm:[30s]]",
		3 * time.Minute:  "map[bus:[13s] cases:[18s] cluster:[45s] commands:[10s] swarm:[1m19s] sweep:[15s]]",
	} {
		out := quiet()
		ts, o := &turns{t: t}, options(t, out)
		o.Duration, o.Execs = d, 0
		sum, err := ts.run(o, "swarm", "commands", "bus", "cases", "sweep", "cluster")
		if err != nil || sum.ExitCode != 0 || fmt.Sprint(ts.given) != want {
			t.Errorf("%v: %v, %v", d, ts.given, err)
		}
		if says := strings.Contains(out.String(), "it needs --max-time 3m0s"); says != (d < 3*time.Minute) {
			t.Errorf("%v:\n%s", d, out)
		}
	}
}
