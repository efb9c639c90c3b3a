package campaigntest

import (
	"context"
	"errors"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/campaign/bugs"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle/faketest"
)

// dyingOf is a server that dies of some commands, all with one symptom.
func dyingOf(commands ...string) *faketest.Driver {
	answers := map[string]string{}
	for _, c := range commands {
		answers[c+" FOO"] = "die"
	}
	return faketest.New(answers)
}

// nightWith runs a campaign with a collection, in which the engine meets the crashes of some commands.
func nightWith(t *testing.T, dir string, reference, target *faketest.Driver, met ...string) (*campaign.Summary, string) {
	t.Helper()
	var found finding
	for _, command := range met {
		c := parse(t, strings.Replace(getFoo, "a GET foo\n", "a ECHO x\n----\n\na "+command+" foo\n", 1))
		found = append(found, triage.Candidate{Case: c, Kind: causekey.TargetCrash, Note: "target: gone at " + command})
	}
	bugs, err := bugs.Load(dir, false, nil)
	if err != nil {
		t.Fatal(err)
	}
	out := quiet()
	o := options(t, out)
	o.Execs, o.Triage = 1, triage.Options{Oracle: reference, Target: target, ReferenceKind: refkind.OtherBuild, Bugs: bugs.ForCampaign()}
	sum := run(t, found, o)
	if err := errors.Join(sum.OmitShipped(), bugs.Reported()); err != nil {
		t.Fatal(err)
	}
	return sum, out.String()
}

func TestLifeOfBugsInCases(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	dir := t.TempDir()
	for i, night := range []struct {
		has, met []string
		want     string
		exit     int
	}{
		{[]string{"GET"}, []string{"GET"}, "1 new, 0 fixed, 0 open", 1},
		{[]string{"GET"}, []string{"GET"}, "0 new, 0 fixed, 1 open", 0},
		{[]string{"GET", "TTL"}, []string{"GET", "TTL"}, "1 new, 0 fixed, 1 open", 1},
		{[]string{"TTL"}, nil, "0 new, 1 fixed, 1 open", 0},
		{[]string{"GET", "TTL"}, nil, "0 new, 1 back, 0 fixed, 1 open", 1},
	} {
		sum, out := nightWith(t, dir, dyingOf(), dyingOf(night.has...), night.met...)
		page := string(setuptest.Read(t, filepath.Join(sum.Dir, "summary.md")))
		if !strings.HasPrefix(page, "## slotdiff fuzz finding: "+night.want+"\n") || sum.ExitCode != night.exit {
			t.Fatalf("night %d: want %q and exit code %d, got %d\n%s\n%s", i+1, night.want, night.exit, sum.ExitCode, out, page)
		}
	}
}

// An old bug gets its folder, and fails nothing until it is back. No upload names it.
func TestCollectionIsOnlyCountedInPublic(t *testing.T) {
	longtest.Slow(t)
	t.Setenv(evidence.ShippedVariable, "omit")
	const secret = "GETDEL"
	dir := t.TempDir()
	for i, night := range []struct {
		has, met []string
		want     string
		exit     int
	}{
		{[]string{secret}, []string{secret}, "0 new, 0 fixed, 1 open", 0},
		{nil, nil, "0 new, 1 fixed, 0 open", 0},
		{[]string{secret}, nil, "0 new, 1 back, 0 fixed, 0 open", 1},
	} {
		sum, out := nightWith(t, dir, dyingOf(secret), dyingOf(night.has...), night.met...)
		files := slices.Concat(setuptest.FilesWith(t, sum.Dir, secret), setuptest.FilesWith(t, sum.Dir, strings.ToLower(secret)))
		if len(files) > 0 || strings.Contains(strings.ToUpper(out), secret) {
			t.Errorf("night %d names the bug in %v\n%s", i+1, files, out)
		}
		merged, _, err := campaign.Merge(evidence.Found{Finished: []string{sum.Dir}}, t.TempDir(), time.Now(), outcome.Policy{})
		if err != nil || !strings.Contains(out, night.want) || sum.ExitCode != night.exit || merged.ExitCode != night.exit {
			t.Fatalf("night %d: want %q and exit code %d, got %d; %v\n%s", i+1, night.want, night.exit, sum.ExitCode, err, out)
		}
	}
}

// An engine asks what to leave out once the bugs have been replayed.
func TestOnlyOpenBugsAreAvoided(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	dir := t.TempDir()
	if sum, out := nightWith(t, dir, dyingOf(), dyingOf("GET", "TTL"), "GET", "TTL"); len(sum.Bugs.Bugs) != 2 {
		t.Fatal(out)
	}
	bugs, err := tracker.Load(dir)
	o := options(t, quiet())
	o.Execs, o.Triage.Target, o.Triage.Bugs = 1, dyingOf("TTL"), bugs
	run(t, finding{}, o)
	drawn := map[string]int{}
	for seed := range uint64(100) {
		drawn[strings.Join(bugs.Avoided("finding", seed), " ")]++
	}
	if err != nil || len(drawn) != 2 || drawn[""] == 0 || drawn["TTL"] < drawn[""] {
		t.Error(drawn, err)
	}
}

func TestFailuresOnlyListsChangedAnswers(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	for answer, want := range map[string]int{"+other\r\n": 0, "die": 1} {
		dir, o := t.TempDir(), options(t, quiet())
		bugs, err := tracker.Load(dir)
		target := faketest.New(map[string]string{"GET FOO": answer})
		o.Execs, o.Triage = 1, triage.Options{Oracle: dyingOf(), Target: target, ReferenceKind: refkind.OtherBuild, FailuresOnly: true, Bugs: bugs}
		sum := run(t, finding{{Case: parse(t, getFoo), Kind: causekey.Divergence}}, o)
		page := string(setuptest.Read(t, filepath.Join(sum.Dir, "summary.md")))
		if err != nil || sum.ExitCode != want || len(tracker.Folders(dir)) != want || !strings.Contains(page, "GET") {
			t.Errorf("%q: exit code %d with %v, %v\n%s", answer, sum.ExitCode, tracker.Folders(dir), err, page)
		}
	}
}

// Its page has a diff, and its case has the right answers.
func TestWrongAnswerIsReplayedWithoutAReference(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	dir, wrong := t.TempDir(), faketest.New(map[string]string{"GET FOO": "+other\r\n"})
	bugs, err := tracker.Load(dir)
	o := options(t, quiet())
	o.Execs, o.Triage = 1, triage.Options{Oracle: dyingOf(), Target: wrong, Bugs: bugs}
	run(t, finding{{Case: parse(t, getFoo), Kind: causekey.Divergence}}, o)
	if page := setuptest.Read(t, filepath.Join(tracker.Folders(dir)[0], tracker.PageFile)); err != nil || !strings.Contains(string(page), "\n++other") {
		t.Errorf("%v\n%s", err, page)
	}
	for target, want := range map[*faketest.Driver]tracker.Answer{wrong: tracker.Yes, dyingOf(): tracker.No, dyingOf("GET"): tracker.Unknown} {
		bench := triage.New(triage.Options{Target: target}).Bench()
		if got := tracker.Replay(t.Context(), bench, bugs.Unfixed(tracker.Case)[0], tracker.Effort{}); got.Present != want {
			t.Errorf("want %q, got %+v", want, got)
		}
	}
}

// An engine calls a case small even if its shrinking has run out of time.
func TestUnfinishedReductionIsNotMarkedReduced(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	bugs, err := tracker.Load(t.TempDir())
	tri := triage.New(triage.Options{Oracle: dyingOf(), Target: dyingOf("GET"), Bugs: bugs})
	tri.StopReducing()
	long := parse(t, strings.Replace(getFoo, "a GET foo\n", strings.Repeat("a ECHO x\n----\n\n", 20)+"a GET foo\n", 1))
	_, addErr := tri.Add(t.Context(), triage.Candidate{Case: long, Kind: causekey.TargetCrash, Small: true})
	if filed := bugs.Unfixed(tracker.Case); len(filed) != 1 || filed[0].Reduced {
		t.Error(filed, err, addErr)
	}
}

// A build that has lost a feature passes, and the feature's bugs go unseen. The result names and counts it.
func TestFailuresOnlyMissesALostFeature(t *testing.T) {
	for _, tc := range []struct {
		failuresOnly bool
		counted      outcome.Outcome
		code         int
	}{
		{false, outcome.TargetLacks, 1},
		{true, outcome.AcceptedLack, 0},
	} {
		var env campaign.Env
		env.Server.Without(feature.Scripts, "it refuses EVAL")
		out := quiet()
		o := options(t, out)
		o.Lacks, o.Triage.ReferenceKind, o.Triage.FailuresOnly = env.Lacking(feature.All), refkind.OtherBuild, tc.failuresOnly
		sum := run(t, &fake{t: t}, o)
		if sum.ExitCode != tc.code || sum.Outcomes.Steps[tc.counted] != 1 || !strings.Contains(out.String(), "scripts") {
			t.Errorf("%+v: exit code %d, %v\n%s", tc, sum.ExitCode, sum.Outcomes, out)
		}
	}
}

// endlessReplay is a bug whose runs never end.
type endlessReplay struct{ tracker.Replayer }

func (endlessReplay) Takes(*tracker.Bug) bool { return true }

func (endlessReplay) Read(_ context.Context, _ string, b *tracker.Bug) (*tracker.Bug, error) {
	return b, nil
}

func (endlessReplay) Show(ctx context.Context, _ *tracker.Bug, _ int) (failures []*tracker.Bug, complete bool) {
	<-ctx.Done()
	return nil, false
}

func TestSearchDoesNotWaitForALongReplay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		setuptest.Write(t, filepath.Join(dir, "race", "bug.txt"), "bug 1\nstatus: open\nrate: 1 of 30\n")
		setuptest.Write(t, filepath.Join(dir, "race", "repro.trace"), "swarm 1\nnodes master\n\nmaster/c do PING\n")
		bugs, err := tracker.Load(dir)
		if err != nil {
			t.Fatal(err)
		}
		o := options(t, quiet())
		o.Execs, o.Duration, o.Triage.Bugs, o.Triage.Bench = 0, 2*time.Minute, bugs, endlessReplay{}
		if sum := run(t, lateEngine{}, o); sum.Totals.Episodes != 104 || sum.Bugs.Undecided != 1 {
			t.Errorf("%d episodes of a second, and %+v", sum.Totals.Episodes, sum.Bugs)
		}
	})
}

func TestWrongAnswerStaysOpenOnceTheReferenceHasIt(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	dir, wrong := t.TempDir(), func() *faketest.Driver { return faketest.New(map[string]string{"GET FOO": "+other\r\n"}) }
	for i, night := range []struct {
		reference, target *faketest.Driver
		met               finding
		want              string
	}{
		{dyingOf(), wrong(), finding{{Case: parse(t, getFoo), Kind: causekey.Divergence}}, "1 new, 0 fixed, 0 open"},
		{wrong(), wrong(), nil, "0 new, 0 fixed, 1 open"},
		{dyingOf(), dyingOf(), nil, "0 new, 1 fixed, 0 open"},
		{wrong(), wrong(), nil, "0 new, 1 back, 0 fixed, 0 open"},
	} {
		bugs, err := tracker.Load(dir)
		o := options(t, quiet())
		o.Execs, o.Triage = 1, triage.Options{Oracle: night.reference, Target: night.target, ReferenceKind: refkind.OtherBuild, Bugs: bugs}
		sum := run(t, night.met, o)
		if err := errors.Join(err, bugs.Reported()); err != nil || sum.Bugs.Headline() != night.want {
			t.Fatalf("night %d: %s, want %s; %v", i+1, sum.Bugs.Headline(), night.want, err)
		}
	}
}

func TestUnconfirmedCrashOfACaseIsTriedInTheNextNight(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	dir := t.TempDir()
	if sum, out := nightWith(t, dir, dyingOf(), dyingOf(), "GET"); sum.Outcomes.Steps[outcome.Unconfirmed] != 1 {
		t.Fatal(out)
	}
	sum, out := nightWith(t, dir, dyingOf(), dyingOf("GET"))
	page := string(setuptest.Read(t, filepath.Join(sum.Dir, "report.html")))
	link := regexp.MustCompile(`href="([^"]*README.md)"`).FindStringSubmatch(page)
	if sum.Bugs.Headline() != "1 new, 0 fixed, 0 open" || sum.ExitCode != 1 || link == nil {
		t.Fatalf("link %q\n%s", link, out)
	}
	if index := string(setuptest.Read(t, filepath.Join(sum.Dir, link[1]))); !strings.Contains(index, "## New (1)") || strings.Contains(index, "Not confirmed") {
		t.Error(index)
	}
}
