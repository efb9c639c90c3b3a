package campaigntest

import (
	"context"
	"os"
	"sync"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/oracle"
)

// nightOn runs one episode with the collection in a directory. reference may be nil.
func nightOn(t *testing.T, dir string, e campaign.Engine, kind refkind.Kind, reference, target oracle.Driver) *campaign.Summary {
	t.Helper()
	bugs, err := tracker.Load(dir)
	if err != nil {
		t.Fatal(err)
	}
	o := options(t, quiet())
	o.Execs, o.Triage = 1, triage.Options{Oracle: reference, Target: target, ReferenceKind: kind, Bugs: bugs}
	sum := run(t, e, o)
	if err := bugs.Reported(); err != nil {
		t.Fatal(err)
	}
	return sum
}

// amongOthers is an engine that also sends inputs which pass.
type amongOthers struct{ finding }

func (e amongOthers) Episode(ctx context.Context, seed uint64) (campaign.Stats, []triage.Candidate, error) {
	_, found, err := e.finding.Episode(ctx, seed)
	return campaign.Stats{Commands: 10}, found, err
}

// No run of the case shows what the engine has seen.
func TestCaseThatFailsInTwoNightsIsConfirmed(t *testing.T) {
	t.Parallel()
	broken := triage.Candidate{Kind: cause.Invariant, Note: "target: a reply has \xff\xfe in it"}
	for name, row := range map[string]struct {
		seen      triage.Candidate
		kind      refkind.Kind
		reference oracle.Driver
		exits     [3]int
	}{
		"a check, alone":         {broken, refkind.None, nil, [3]int{0, 1, 0}},
		"a check, trusted":       {broken, refkind.Trusted, dyingOf(), [3]int{0, 1, 0}},
		"a crash between builds": {triage.Candidate{Kind: causekey.TargetCrash, Note: "target: gone"}, refkind.OtherBuild, dyingOf(), [3]int{0, 1, 0}},
		"a late reply":           {triage.Candidate{Kind: causekey.TargetHang, Note: "target: slow", Late: true}, refkind.Trusted, dyingOf(), [3]int{}},
		"a different answer":     {triage.Candidate{Kind: causekey.Divergence, Note: "GET: 1, not 2"}, refkind.Trusted, dyingOf(), [3]int{}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			for night, want := range row.exits {
				row.seen.Case = parse(t, getFoo)
				row.seen.Case.Header.TargetOnly = row.reference == nil
				if sum := nightOn(t, dir, amongOthers{finding{row.seen}}, row.kind, row.reference, dyingOf()); sum.ExitCode != want {
					t.Fatalf("night %d: exit code %d, %v", night+1, sum.ExitCode, sum.Outcomes)
				}
			}
		})
	}
}

// copying is a server whose first start calls a function.
type copying struct {
	oracle.Driver
	atFirstStart func()
}

func (c *copying) Start(ctx context.Context, spec oracle.NodeSpec) (oracle.Node, error) {
	c.atFirstStart()
	return c.Driver.Start(ctx, spec)
}

// unreporting is an engine whose server crashes, or hangs, and which is killed before it has reported that.
type unreporting struct {
	finding
	target oracle.Driver
	hangs  bool
	kill   func()
}

func (u unreporting) Episode(ctx context.Context, seed uint64) (campaign.Stats, []triage.Candidate, error) {
	if u.hangs {
		register.BuildOf(u.target).Add(ctx, failure.Hang, "its log")
	} else {
		register.BuildOf(u.target).Add(ctx, failure.Crash("signal 11 in getCommand"), "its log")
	}
	u.kill()
	return u.finding.Episode(ctx, seed)
}

// A copy of the directory stands for what a kill would have left.
func TestFailureOfAKilledNightFailsTheNext(t *testing.T) {
	t.Parallel()
	for name, killedNight := range map[string]func(dir string, kill func()){
		"in its trial": func(dir string, kill func()) {
			seen := finding{{Case: parse(t, getFoo), Kind: causekey.TargetCrash, Note: "target: gone"}}
			nightOn(t, dir, seen, refkind.Trusted, dyingOf(), &copying{dyingOf(), kill})
		},
		"before the engine reports it": func(dir string, kill func()) {
			target := triage.Watch(dyingOf())
			nightOn(t, dir, unreporting{target: target, kill: kill}, refkind.Trusted, dyingOf(), target)
		},
		"a hang before the engine reports it": func(dir string, kill func()) {
			target := triage.Watch(dyingOf())
			nightOn(t, dir, unreporting{target: target, hangs: true, kill: kill}, refkind.Trusted, dyingOf(), target)
		},
	} {
		dir, left := t.TempDir(), t.TempDir()
		killedNight(dir, sync.OnceFunc(func() {
			if err := os.CopyFS(left, os.DirFS(dir)); err != nil {
				t.Error(err)
			}
		}))
		for night, want := range []int{1, 0} {
			if sum := nightOn(t, left, finding{}, refkind.Trusted, dyingOf(), dyingOf()); sum.ExitCode != want || len(sum.Bugs.Bugs) != 1 {
				t.Errorf("%s, night %d: exit code %d, %s, %q", name, night+2, sum.ExitCode, sum.Bugs.Headline(), sum.Bugs.Problems)
			}
		}
		if sum := nightOn(t, dir, finding{}, refkind.Trusted, dyingOf(), dyingOf()); sum.ExitCode != 0 || len(sum.Bugs.Bugs) != 1 {
			t.Errorf("%s, after a night that has ended: exit code %d, %s", name, sum.ExitCode, sum.Bugs.Headline())
		}
	}
}
