package swarm

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/input/avoid"
	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/draw"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/tests/fuzztest"
)

// model is a build without servers. It returns the violation of a trace, or nil.
type model func(*trace.Trace) *record.Violation

func (m model) Run(_ context.Context, t *trace.Trace, _ drive.Options) (*drive.Result, error) {
	res := &drive.Result{Trace: t, Replies: len(t.Steps), Complete: true}
	if v := m(t); v != nil {
		res.Complete = v.Check != record.Crash
		res.Violations, res.Spent, res.Logs = []*record.Violation{v}, v.Fatal(), map[string]string{"master": "log"}
	}
	return res, nil
}

func (model) Late() []*drive.Result { return nil }
func (model) Close() error          { return nil }

var (
	report  = &record.Violation{Check: record.Logged, Cause: "overflow in f", Located: true}
	differs = &record.Violation{Check: record.Replicas, Cause: "a replica differs from its master in the set of keys"}
	lost    = &record.Violation{Check: record.LostWrites, Cause: "an acknowledged write is lost"}
)

func sound(*trace.Trace) *record.Violation { return nil }

// failsOn has a violation if a trace has some commands in that order.
func failsOn(v *record.Violation, commands ...string) model {
	return func(t *trace.Trace) *record.Violation {
		left := commands
		for _, s := range t.Steps {
			if s.Is(left[0]) {
				if left = left[1:]; len(left) == 0 {
					return v
				}
			}
		}
		return nil
	}
}

// oneIn has the first violation of m, and then every nth.
func oneIn(n int32, m model) model {
	var seen atomic.Int32
	return func(t *trace.Trace) *record.Violation {
		if v := m(t); v != nil && seen.Add(1)%n == 1 {
			return v
		}
		return nil
	}
}

func either(a, b model) model {
	return func(t *trace.Trace) *record.Violation {
		if v := a(t); v != nil {
			return v
		}
		return b(t)
	}
}

type capable struct{ oracle.Driver }

func (capable) Capabilities() oracle.Capabilities { return oracle.AllCapabilities }

func (capable) Identity() oracle.Identity { return oracle.Identity{} }

func engineOf(reference, target model, twoBuilds bool) *Engine {
	s := &drive.Server{Driver: capable{}, Catalog: cmdgen.LoadCatalog()}
	e := newEngine(campaign.Env{ReferenceKind: refkind.OfLive(twoBuilds), Bugs: new(tracker.Collection)}, derived{Target: s}, &target)
	e.menu, e.Replay = draw.NewMenu(draw.Offer{Target: s, Shapes: trace.Shapes}), func(path string) string { return path }
	if reference != nil {
		e.reference, e.opts.Reference = &reference, s
	}
	return e
}

func triageOf(e *Engine) *triage.Triage {
	return triage.New(triage.Options{Engine: e, ReferenceKind: e.env.ReferenceKind, Bugs: e.env.Bugs, ReduceBudget: time.Hour})
}

func runCampaign(t *testing.T, e *Engine, failFlaky bool, changes ...func(*campaign.Options)) *campaign.Summary {
	t.Helper()
	opts := campaign.Options{Seed: 1, Execs: 100, Dir: t.TempDir(), Serial: true, FailFlaky: failFlaky, Target: oracle.Identity{How: oracle.Bundled}}
	opts.Triage.ReferenceKind, opts.Triage.Bugs, opts.Triage.Baseline = e.env.ReferenceKind, e.env.Bugs, e.env.Baseline
	opts.Triage.ReduceBudget = time.Hour
	for _, change := range changes {
		change(&opts)
	}
	sum, err := campaign.Run(t.Context(), e, opts)
	if err != nil {
		t.Fatal(err)
	}
	return sum
}

// fewEpisodes shortens a campaign whose trigger is in many traces.
func fewEpisodes(o *campaign.Options) { o.Execs = fuzztest.Scale(30, 100) }

func TestWhoIsBlamed(t *testing.T) {
	longtest.Slow(t)
	on := func(v *record.Violation) model { return failsOn(v, "ZADD", "ZREM") }
	for name, row := range map[string]struct {
		reference, target    model
		twoBuilds, failFlaky bool
		want                 outcome.Outcome
		exit                 int
	}{
		"no reference":                   {target: on(differs), want: outcome.Different, exit: 1},
		"Redis has the same difference":  {reference: on(differs), target: on(differs), want: outcome.Inherited, exit: 2},
		"Redis loses the write too":      {reference: on(lost), target: on(lost), want: outcome.InheritedUnsafe, exit: 1},
		"new":                            {sound, on(report), true, false, outcome.Different, 1},
		"inherited":                      {on(report), on(report), true, false, outcome.Inherited, 0},
		"a new race":                     {sound, oneIn(3, on(report)), true, false, outcome.Different, 1},
		"new, and looks like an old one": {on(differs), either(on(differs), failsOn(differs, "HSET", "HDEL")), true, false, outcome.Different, 1},
		"new, behind an old crash":       {failsOn(report, "MULTI"), either(failsOn(report, "MULTI"), on(differs)), true, false, outcome.Different, 1},
		"a sighting is missed":           {sound, oneIn(1000, on(report)), true, false, outcome.Sighted, 0},
		"a sighting with --fail-flaky":   {sound, oneIn(1000, on(report)), true, true, outcome.Sighted, 1},
		"one crash counts without --new": {sound, oneIn(1000, on(report)), false, false, outcome.Different, 1},
		"one difference is not a pass":   {sound, oneIn(1000, on(differs)), false, false, outcome.Unconfirmed, 2},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			sum := runCampaign(t, engineOf(row.reference, row.target, row.twoBuilds), row.failFlaky, fewEpisodes)
			if sum.ExitCode != row.exit || sum.Outcomes.Steps[row.want] == 0 || sum.Findings[0].Replay == "" {
				t.Errorf("want %s and exit code %d, got %d: %v", row.want, row.exit, sum.ExitCode, sum.Outcomes.Steps)
			}
		})
	}
}

func TestAFindingIsReducedAndThenLeftOut(t *testing.T) {
	t.Parallel()
	bug := failsOn(report, "ZADD", "ZREM")
	sum := runCampaign(t, engineOf(nil, bug, false), false, fewEpisodes)
	if len(sum.Findings) != 1 || sum.Findings[0].Count != 1 || sum.Totals.Held[avoid.HeldAs] == 0 {
		t.Fatalf("%+v, held %v", sum.Findings, sum.Totals.Held)
	}
	small, err := trace.Read(sum.Findings[0].Path)
	if err != nil || len(small.Steps) != 2 || len(small.Nodes) != 1 || bug(small) == nil {
		t.Fatalf("%+v, %v", small, err)
	}
	resumed := runCampaign(t, engineOf(nil, bug, false), false, func(o *campaign.Options) { o.Resume, o.Execs = sum.Dir, 2*sum.Totals.Episodes })
	if len(resumed.Findings) != 1 || resumed.Findings[0].Count != 1 || resumed.ExitCode != 1 {
		t.Error("a resumed campaign has reported the bug again")
	}
}

func TestMildTriggersStayInSomeTraces(t *testing.T) {
	t.Parallel()
	sum := runCampaign(t, engineOf(nil, failsOn(differs, "ZADD"), false), false, fewEpisodes)
	if got := sum.Outcomes.Steps; got[outcome.Duplicate] == 0 || got[outcome.Held] == 0 || !strings.HasSuffix(sum.Findings[0].Cause, "after ZADD") {
		t.Errorf("%v, %s", got, sum.Findings[0].Cause)
	}
}
