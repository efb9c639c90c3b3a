package swarm

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/crash"
	"github.com/slotdiff/slotdiff/oracle/faketest"
	"github.com/slotdiff/slotdiff/tests/ratetest"
)

func crashIn(function string) *record.Violation {
	return &record.Violation{Check: record.Crash, Cause: "signal 11 in " + function, Located: true}
}

func traceOf(commands ...string) *trace.Trace {
	t := &trace.Trace{Nodes: trace.Shapes[0]}
	for _, c := range commands {
		t.Steps = append(t.Steps, trace.Step{Node: trace.Master, Conn: "c", Verb: trace.Do, Args: strings.Fields(c)})
	}
	return t
}

// groupsOf returns the findings of one episode.
func groupsOf(ctx context.Context, t *testing.T, e *Engine) []*triage.Finding {
	t.Helper()
	_, found, _ := e.Episode(ctx, 1) // a model has no errors
	tri := triage.New(triage.Options{ReferenceKind: refkind.OtherBuild})
	for _, c := range found {
		if _, err := tri.Add(ctx, c); err != nil {
			t.Fatal(err)
		}
	}
	return tri.Findings()
}

func TestErrorRatesOfTraces(t *testing.T) {
	t.Parallel()
	opts := derived{Target: &drive.Server{Driver: capable{}, Catalog: cmdgen.NewCatalog(nil, nil)}, Trace: traceOf("STRLEN k")}
	racy := func(b *ratetest.Build) *model {
		return new(model(func(*trace.Trace) *record.Violation { return map[bool]*record.Violation{true: crashIn("f")}[b.Fails()] }))
	}
	ratetest.Check(t, 400, func(t *testing.T, reference, target *ratetest.Build) bool {
		e := newEngine(campaign.Env{ReferenceKind: refkind.OtherBuild, Parallel: 8}, opts, racy(target))
		e.reference = racy(reference)
		return groupsOf(t.Context(), t, e)[0].Outcome() == outcome.Different
	})
}

// pool is a build whose runs depend on their options, and whose idle clusters may crash.
type pool struct {
	model
	run  func(*trace.Trace, drive.Options) *drive.Result
	late atomic.Pointer[drive.Result]
}

func (p *pool) Run(ctx context.Context, t *trace.Trace, o drive.Options) (*drive.Result, error) {
	if p.run == nil {
		return p.model.Run(ctx, t, o)
	}
	return p.run(t, o), nil
}

func (p *pool) Late() []*drive.Result {
	if res := p.late.Swap(nil); res != nil {
		return []*drive.Result{res}
	}
	return nil
}

func resultWith(t *trace.Trace, fails bool, violations ...*record.Violation) *drive.Result {
	if !fails {
		violations = nil
	}
	return &drive.Result{Trace: t, Replies: 1, Complete: true, Violations: violations}
}

// The bug needs a cluster that has been reset, and the reference has an old one with the same symptom.
func TestFindingKeepsTheHistoryThatItNeeds(t *testing.T) {
	t.Parallel()
	e := engineOf(sound, nil, true)
	e.register.Reference.Add(t.Context(), differs.Signature(), "")
	e.target = &pool{run: func(tr *trace.Trace, o drive.Options) *drive.Result {
		episodes := tr.Episodes()
		res := resultWith(tr, (!o.Fresh || len(episodes) > 1) && failsOn(differs, "ZADD")(episodes[len(episodes)-1]) != nil, differs)
		if !o.Fresh {
			res.History = []*trace.Trace{traceOf("GET a"), traceOf("GET b")}
		}
		return res
	}}
	sum := runCampaign(t, e, false, fewEpisodes)
	saved, err := trace.Read(sum.Findings[0].Path)
	if err != nil || sum.ExitCode != outcome.ExitDifferent || len(saved.Steps) != 2 || saved.Steps[0].Verb != trace.Reset {
		t.Errorf("exit code %d with %+v, %v", sum.ExitCode, saved, err)
	}
}

func TestSomeEpisodesOfASanitizerBuildLookForLeaks(t *testing.T) {
	t.Parallel()
	e := engineOf(sound, nil, true)
	leak := &record.Violation{Check: record.Logged, Cause: crash.LeakKind + " in f", Located: true}
	e.findsLeaks, e.target = true, &pool{run: func(tr *trace.Trace, o drive.Options) *drive.Result { return resultWith(tr, o.Fresh, leak) }}
	if sum := runCampaign(t, e, false); sum.ExitCode != outcome.ExitDifferent {
		t.Error(sum.Outcomes.Steps)
	}
}

func TestCrashOfAnIdleClusterIsTried(t *testing.T) {
	t.Parallel()
	e, target := engineOf(sound, nil, true), &pool{model: failsOn(crashIn("cron"), "TIMEBOMB")}
	target.late.Store(resultWith(traceOf("TIMEBOMB"), true, crashIn("cron")))
	e.target = target
	if groups := groupsOf(t.Context(), t, e); len(groups) != 1 || groups[0].Outcome() != outcome.Different {
		t.Errorf("%+v", groups)
	}
}

func TestReferenceIsCreditedOnlyWithItsRuns(t *testing.T) {
	t.Parallel()
	ctx, timeUp := context.WithCancel(t.Context())
	e := engineOf(sound, func(*trace.Trace) *record.Violation {
		timeUp()
		return crashIn("f")
	}, true)
	if g := groupsOf(ctx, t, e)[0]; g.Outcome() != outcome.Unconfirmed || !strings.HasSuffix(g.Rates, "the reference has not completed the input") {
		t.Errorf("%s: %s", g.Outcome(), g.Rates)
	}
}

// A trace that crashes both builds under different names needs its reduction to be either new or inherited.
func TestCrashesUnderTwoNames(t *testing.T) {
	t.Parallel()
	for ofReference, want := range map[string]outcome.Outcome{"ZADD": outcome.Inherited, "HSET": outcome.Different} {
		e := engineOf(failsOn(crashIn("old"), ofReference), failsOn(crashIn("f"), "ZADD"), true)
		f := e.failureOf(sighting{&drive.Result{Trace: traceOf("HSET k a b", "ZADD z 1 a")}, crashIn("f")})
		if g, err := triageOf(e).Add(t.Context(), triage.Candidate{Failure: f}); err != nil || g.Outcome() != want {
			t.Errorf("the reference crashes on %s: %+v, %v", ofReference, g, err)
		}
	}
}

func TestWhatACampaignPublishes(t *testing.T) {
	t.Setenv(evidence.ShippedVariable, "omit")
	secret, inMixed := crashIn("zebrafish"), crashIn("zebrafish")
	inMixed.OfReference = true
	fails := func(v *record.Violation) model { return failsOn(v, "STRLEN") }
	var runs atomic.Int32
	thrice := func(*trace.Trace) *record.Violation {
		return map[bool]*record.Violation{true: secret}[runs.Add(1) <= 3]
	}
	for name, row := range map[string]struct {
		reference, target model
		want              outcome.Outcome
		public            bool
	}{
		"new":                             {sound, fails(secret), outcome.Different, true},
		"unconfirmed":                     {sound, thrice, outcome.Unconfirmed, false},
		"sighted":                         {sound, oneIn(1000, fails(secret)), outcome.Sighted, false},
		"the reference crashes otherwise": {oneIn(5, fails(crashIn("old"))), fails(secret), outcome.Different, false},
		"the reference's node crashes":    {sound, fails(inMixed), outcome.Different, false},
		"no reference":                    {nil, fails(secret), outcome.Different, false},
	} {
		e := engineOf(row.reference, row.target, row.reference != nil)
		e.opts.Trace = traceOf("STRLEN k")
		var out strings.Builder
		opts := campaign.Options{Execs: 1, Dir: t.TempDir(), Out: &out, Target: oracle.Identity{How: oracle.Bundled}}
		if row.reference != nil {
			opts.Triage = triage.Options{Oracle: faketest.New(nil), ReferenceKind: refkind.OtherBuild}
		}
		sum, err := campaign.Run(t.Context(), e, opts)
		if err = errors.Join(err, sum.OmitShipped()); err != nil {
			t.Fatal(err)
		}
		files := setuptest.FilesWith(t, sum.Dir, "zebrafish")
		if !sum.Outcomes.Has(row.want) || (files != nil) != row.public || strings.Contains(out.String(), "zebrafish") != row.public {
			t.Errorf("%s: %v; it is in %s\n%s", name, sum.Outcomes.Steps, files, &out)
		}
		unfolded, _, _ := strings.Cut(string(setuptest.Read(t, filepath.Join(sum.Dir, "summary.md"))), "<details>")
		if strings.Contains(unfolded, "### Unclear") != (row.want == outcome.Sighted) {
			t.Errorf("%s:\n%s", name, unfolded)
		}
	}
}

// underSeeds crashes in virtual time if the seed has a remainder.
func underSeeds(modulus, remainder uint64) model {
	return func(t *trace.Trace) *record.Violation {
		return map[bool]*record.Violation{true: crashIn("f")}[t.Virtual && t.Seed%modulus == remainder]
	}
}

func inVirtualTime(t *trace.Trace) *trace.Trace {
	t.Virtual, t.Seed = true, 1000
	return t
}

func TestReferenceGetsOtherSeeds(t *testing.T) {
	t.Parallel()
	for name, row := range map[string]struct {
		reference, target model
		want              outcome.Outcome
	}{
		"new under one seed":            {sound, underSeeds(1000, 0), outcome.Different},
		"old under the same seed":       {underSeeds(10, 0), underSeeds(10, 0), outcome.Inherited},
		"old under other seeds":         {underSeeds(10, 7), underSeeds(10, 0), outcome.Inherited},
		"an old race that always comes": {underSeeds(10, 7), underSeeds(1, 0), outcome.Different},
	} {
		e := engineOf(row.reference, row.target, true)
		e.opts.Trace = inVirtualTime(traceOf("STRLEN k"))
		if g := groupsOf(t.Context(), t, e)[0]; g.Outcome() != row.want {
			t.Errorf("%s: %s, %s", name, g.Outcome(), g.Rates)
		}
	}
}

// Both builds fail on ZADD, but the reference does not after MOVE. The reproducer must keep that step, and lose the others.
func TestNewWayToAnOldBugIsReduced(t *testing.T) {
	t.Parallel()
	onZadd := failsOn(crashIn("f"), "ZADD")
	e := engineOf(func(tr *trace.Trace) *record.Violation {
		if slices.ContainsFunc(tr.Steps, func(s trace.Step) bool { return s.Is("MOVE") }) {
			return nil
		}
		return onZadd(tr)
	}, onZadd, true)
	long := traceOf(slices.Concat([]string{"MOVE k 1"}, slices.Repeat([]string{"SET k v", "HSET h a b"}, 200), []string{"ZADD z 1 a"})...)
	f := e.failureOf(sighting{&drive.Result{Trace: long}, crashIn("f")})
	if g, err := triageOf(e).Add(t.Context(), triage.Candidate{Failure: f}); err != nil || g.Outcome() != outcome.Different || g.Steps != 2 {
		t.Errorf("%s in %d steps, %v", g.Outcome(), g.Steps, err)
	}
}
