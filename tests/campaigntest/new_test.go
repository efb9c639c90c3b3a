package campaigntest

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/oracle/faketest"
)

// crashing is an engine that reports a crash of the target on GET foo, and one that looks the same on GET bar in its fifth episode.
type crashing struct{ fake }

func (c *crashing) Episode(ctx context.Context, seed uint64) (campaign.Stats, []triage.Candidate, error) {
	text := getFoo
	if len(c.seeds) == 4 {
		text = strings.Replace(getFoo, "GET foo", "GET bar", 1)
	}
	stats, _, err := c.fake.Episode(ctx, seed)
	stats.Commands = 10
	return stats, []triage.Candidate{{Case: parse(c.t, text), Kind: causekey.TargetCrash, Note: "gone"}}, err
}

func dying(on ...string) *faketest.Driver {
	answers := map[string]string{}
	for _, key := range on {
		answers["GET "+key] = "die"
	}
	return faketest.New(answers)
}

// wantSections checks which sections a campaign's summary.md has.
func wantSections(t *testing.T, sum *campaign.Summary, isNew, fixed, inherited bool) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(sum.Dir, "summary.md"))
	if err != nil {
		t.Fatal(err)
	}
	for section, want := range map[string]bool{"1. **CHANGED (TARGET-CRASH)** ": isNew, "### Fixed\n": fixed, "### Inherited\n": inherited} {
		if strings.Contains(string(text), "\n"+section) != want {
			t.Errorf("section %s: want %v in\n%s", section, want, text)
		}
	}
	if title, _, _ := strings.Cut(string(text), "\n"); sum.ExitCode == 0 && strings.Contains(title, "crash") {
		t.Errorf("a campaign that passes is headed %q", title)
	}
}

func TestOnlyWhatIsNewFails(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	const advice = "with --new, the exit code is 0"
	for _, tc := range []struct {
		what           string
		oracle, target *faketest.Driver
		without, with  int
		outcome        outcome.Outcome
		line           string
	}{
		{"inherited", dying("FOO", "BAR"), dying("FOO", "BAR"), 1, 0, outcome.InheritedUnsafe, "\ninherited "},
		{"new", dying(), dying("FOO", "BAR"), 1, 1, outcome.Different, "the reference alone: lives"},
		{"new behind a crash that looks the same", dying("FOO"), dying("FOO", "BAR"), 1, 1, outcome.Different, "\ninherited "},
	} {
		for onlyNew, want := range map[bool]int{false: tc.without, true: tc.with} {
			out := quiet()
			o := options(t, out)
			o.Triage.Oracle, o.Triage.Target, o.Triage.ReferenceKind = triage.Watch(tc.oracle), triage.Watch(tc.target), refkind.OfLive(onlyNew)
			o.Triage.ReduceBudget, o.UntilFinding, o.Serial = time.Nanosecond, onlyNew, true
			sum := run(t, &crashing{fake{t: t}}, o)
			if sum.ExitCode != want || !sum.Outcomes.Has(tc.outcome) || onlyNew && !strings.Contains(out.String(), tc.line) ||
				strings.Contains(out.String(), advice) != (want != tc.with) {
				t.Errorf("%s, only new %v: exit code %d\n%s", tc.what, onlyNew, sum.ExitCode, out)
			}
			wantSections(t, sum, tc.with == 1, false, tc.what != "new")
			if want == 0 && sum.Totals.Episodes != o.Execs {
				t.Errorf("%s: the campaign ended after %d episodes", tc.what, sum.Totals.Episodes)
			}
			if n := sum.Outcomes.Steps; uint64(n.Total()-n[outcome.Held]-n[outcome.Unmodeled]) != sum.Totals.Commands {
				t.Errorf("%s: %s for %d commands", tc.what, n, sum.Totals.Commands)
			}
		}
	}
}

// In a CI job, neither the output nor the directory names an inherited crash. A new one stays, unless the reference has its signature.
func TestShippedCrashesAreOmitted(t *testing.T) {
	longtest.Slow(t)
	t.Setenv(evidence.ShippedVariable, "omit")
	for how, public := range map[string]int{"segv": 1, "die": 0} {
		out := quiet()
		o, target := options(t, out), faketest.New(map[string]string{"GET FOO": "die", "GET BAR": how})
		o.Triage.Oracle, o.Triage.Target, o.Triage.ReferenceKind = triage.Watch(dying("FOO")), triage.Watch(target), refkind.OtherBuild
		o.Triage.ReduceBudget, o.UntilFinding, o.Serial = time.Nanosecond, true, true
		sum := run(t, &crashing{fake{t: t}}, o)
		if err := sum.OmitShipped(); err != nil || sum.ExitCode != outcome.ExitDifferent {
			t.Fatal(sum.ExitCode, err)
		}
		wantSections(t, sum, public == 1, false, false)
		left, err := os.ReadDir(filepath.Join(sum.Dir, "findings"))
		if text := out.String(); len(left) != public || strings.Contains(text, "\ninherited ") || !strings.Contains(text, "\nwithheld ") {
			t.Errorf("%s: findings: %v, %v\n%s", how, left, err, text)
		}
	}
}

// A crash of the reference alone is inconclusive, unless the merge asks only for what is new. A missing shard proves nothing either way.
func TestMergeOfTwoBuilds(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	var dirs []string
	for i := range uint64(2) {
		o := options(t, quiet())
		o.Shard, o.Execs = campaign.Shard{Index: i, Count: 2}, 1
		o.Triage.Oracle, o.Triage.Target, o.Triage.ReduceBudget = dying("FOO"), dying(), time.Nanosecond
		dirs = append(dirs, run(t, &fake{t: t, finds: always}, o).Dir)
	}
	for _, tc := range []struct {
		shards, want int
		onlyNew      bool
	}{{2, 2, false}, {2, 0, true}, {1, 3, true}} {
		sum, _, err := campaign.Merge(evidence.Found{Finished: dirs[:tc.shards]}, t.TempDir(), time.Now(), outcome.Policy{ReferenceKind: refkind.OfLive(tc.onlyNew)})
		if err != nil {
			t.Fatal(err)
		}
		wantSections(t, sum, false, true, false)
		var text strings.Builder
		if err := sum.WriteText(&text); err != nil || sum.ExitCode != tc.want || sum.Outcomes.Steps[outcome.Fixed] != tc.shards ||
			strings.Contains(text.String(), "\nfixed ") != tc.onlyNew {
			t.Errorf("%+v: exit code %d, %v\n%s", tc, sum.ExitCode, err, &text)
		}
	}
}

func TestShrinkingEndsWithTheTime(t *testing.T) {
	o := options(t, quiet())
	o.Execs, o.Duration = 1, time.Minute
	var left time.Duration
	run(t, engineFunc(func(ctx context.Context) { left = time.Until(campaign.ShrinkUntil(ctx, time.Hour)) }), o)
	if left <= 0 || left > o.Duration {
		t.Errorf("a shrinker has %v of a campaign of %v", left, o.Duration)
	}
}

type engineFunc func(context.Context)

func (engineFunc) Name() string { return "func" }

func (f engineFunc) Episode(ctx context.Context, _ uint64) (campaign.Stats, []triage.Candidate, error) {
	f(ctx)
	return campaign.Stats{}, nil, nil
}

// seeing reports a difference with each note in its first episode. No run of its case shows one.
type seeing struct {
	fake
	notes []string
}

func (s *seeing) Episode(ctx context.Context, seed uint64) (campaign.Stats, []triage.Candidate, error) {
	stats, found, err := s.fake.Episode(ctx, seed)
	for _, note := range s.notes {
		found = append(found, triage.Candidate{Case: parse(s.t, getFoo), Kind: causekey.Divergence, Note: note})
	}
	s.notes = nil
	return stats, found, err
}

// Between two builds, a race of both can strike the target alone. Few such differences pass, and none that is seen twice.
func TestRareDifferences(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	for _, tc := range []struct {
		notes   string
		onlyNew bool
		want    int
	}{{"GET", true, 0}, {"GET SET", true, 0}, {"GET", false, 2}, {"GET GET", true, 2}, {"GET SET DEL", true, 2}} {
		out := quiet()
		o := options(t, out)
		o.Triage.Target, o.Triage.ReferenceKind = faketest.New(nil), refkind.OfLive(tc.onlyNew)
		sum := run(t, &seeing{fake{t: t}, strings.Fields(tc.notes)}, o)
		if sum.ExitCode != tc.want || tc.want == 0 && !strings.Contains(out.String(), "\nunclear ") {
			t.Errorf("%+v: exit code %d\n%s", tc, sum.ExitCode, out)
		}
	}
}
