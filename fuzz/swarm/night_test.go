package swarm

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/draw"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle/faketest"
)

// unclearNight is a night in which a failure shows once, and in no rerun.
func unclearNight(t *testing.T, dir string) {
	t.Helper()
	sum := night(t, dir, 1, oneIn(1000, failsOn(differs, "LPOS")), traceOf("LPOS k a", "PING"))
	wantNight(t, sum, "0 new, 0 fixed, 0 open", 0)
	var text strings.Builder
	sum.WriteText(&text)
	isNamed := strings.Contains(text.String(), "failures that were not confirmed: 1") && !strings.Contains(text.String(), "nothing was found")
	if sum.Outcomes.Steps[outcome.Unconfirmed] != 1 || !isNamed {
		t.Fatalf("the failure is not counted: %v\n%s", sum.Outcomes, &text)
	}
}

func foldersOfUnclear(dir string) int {
	found, _ := filepath.Glob(filepath.Join(dir, ".unclear", "*", "*", "repro.trace"))
	return len(found)
}

func TestUnconfirmedFailureIsTriedInTheNextNight(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	unclearNight(t, dir)
	if index := setuptest.Read(t, filepath.Join(dir, tracker.IndexFile)); !strings.Contains(string(index), "## Not confirmed (1)") {
		t.Errorf("the index lacks it:\n%s", index)
	}
	wantNight(t, night(t, dir, 2, failsOn(differs, "LPOS"), traceOf("PING")), "1 new, 0 fixed, 0 open", 1)
	wantNight(t, night(t, dir, 3, failsOn(differs, "LPOS"), traceOf("PING")), "0 new, 0 fixed, 1 open", 0)
}

// No trial shows a failure of one run in 15 again. The bug has the runs of both nights, so that a few passes do not make it fixed.
func TestWaitingFailureThatShowsAgainIsConfirmed(t *testing.T) {
	t.Parallel()
	dir, target := t.TempDir(), oneIn(15, failsOn(differs, "LPOS"))
	wantNight(t, night(t, dir, 1, target, traceOf("LPOS k a", "PING")), "0 new, 0 fixed, 0 open", 0)
	second := night(t, dir, 2, target, traceOf("PING"))
	wantNight(t, second, "1 new, 0 fixed, 0 open", 1)
	if g := second.Findings[0]; g.Confirmed != 1 || g.Times != 15+9 {
		t.Errorf("want one hit in the reruns of both nights, got %+v", g)
	}
	wantNight(t, night(t, dir, 3, sound, traceOf("PING")), "0 new, 0 fixed, 1 open", 0)
}

// tiring is a build that gets through some runs of a trace with LPOS, and never ends another.
type tiring struct {
	model
	left atomic.Int32
}

func (b *tiring) Run(ctx context.Context, t *trace.Trace, o drive.Options) (*drive.Result, error) {
	if t.Steps[0].Is("LPOS") && b.left.Add(-1) < 0 {
		<-ctx.Done()
		return &drive.Result{Trace: t}, ctx.Err()
	}
	return b.model.Run(ctx, t, o)
}

func TestRunsOfAWaitingFailureAddUp(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	unclearNight(t, dir)
	for _, row := range []struct {
		runs int32
		want outcome.Outcome
		exit int
	}{{0, outcome.Unfinished, outcome.ExitNothing}, {7, outcome.Unconfirmed, outcome.ExitOK}, {5, outcome.Lapsed, outcome.ExitOK}} {
		synctest.Test(t, func(t *testing.T) {
			e, target := engineOf(nil, sound, false), &tiring{model: sound}
			target.left.Store(row.runs)
			e.target, e.opts.Trace = target, traceOf("PING")
			e.env.Bugs, _ = tracker.Load(dir)
			sum := runCampaign(t, e, false, func(o *campaign.Options) { o.Execs, o.Duration, o.Serial = 1, time.Minute, false })
			var text strings.Builder
			sum.WriteText(&text)
			isNamed := strings.Contains(text.String(), "a waiting failure was run again: "+dir)
			if sum.ExitCode != row.exit || !sum.Outcomes.Has(row.want) || isNamed != (row.runs == 0) {
				t.Errorf("%+v: exit code %d, %v\n%s", row, sum.ExitCode, sum.Outcomes, &text)
			}
		})
	}
}

// This is what the wait misses: a failure that the next night does not see again is never announced. Its folder stays.
func TestUnconfirmedFailureWaitsOneNight(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	unclearNight(t, dir)
	var runs atomic.Int32
	counting := func(tr *trace.Trace) *record.Violation {
		if tr.Steps[0].Is("LPOS") {
			runs.Add(1)
		}
		return nil
	}
	second := night(t, dir, 2, counting, traceOf("PING"))
	if wantNight(t, second, "0 new, 0 fixed, 0 open", 0); second.Outcomes.Steps[outcome.Lapsed] != 1 {
		t.Errorf("the end of the wait is not counted: %v", second.Outcomes)
	}
	wantNight(t, night(t, dir, 3, failsOn(differs, "LPOS"), traceOf("PING")), "0 new, 0 fixed, 0 open", 0)
	if runs.Load() != 12 || foldersOfUnclear(dir) != 1 {
		t.Errorf("%d runs in the second night, and %d folders", runs.Load(), foldersOfUnclear(dir))
	}
}

func TestUnconfirmedFailureFailsWithoutADirectoryOrWithFailFlaky(t *testing.T) {
	t.Parallel()
	for failFlaky, want := range map[bool]int{false: outcome.ExitInconclusive, true: outcome.ExitDifferent} {
		e := engineOf(nil, oneIn(1000, failsOn(differs, "LPOS")), false)
		e.opts.Trace = traceOf("LPOS k a")
		if failFlaky {
			e.env.Bugs, _ = tracker.Load(t.TempDir())
		}
		if sum := runCampaign(t, e, failFlaky, func(o *campaign.Options) { o.Execs = 1 }); sum.ExitCode != want {
			t.Errorf("--fail-flaky=%v: exit code %d, want %d", failFlaky, sum.ExitCode, want)
		}
	}
}

func TestOpenBugIsNotNewUnderAnotherWrite(t *testing.T) {
	t.Parallel()
	anyOf := func(writes ...string) (target model) {
		target = sound
		for _, write := range writes {
			target = either(target, failsOn(differs, write))
		}
		return target
	}
	for name, row := range map[string]struct {
		first, second string
		target        model
		want          string
		exit          int
	}{
		"SET first":       {"SET k v", "INCR n", anyOf("SET", "RPUSH", "INCR"), "0 new, 0 fixed, 1 open", 0},
		"SET last":        {"INCR n", "SET k v", anyOf("SET", "RPUSH", "INCR"), "0 new, 0 fixed, 1 open", 0},
		"SET in neither":  {"INCR n", "SADD k a", anyOf("SET", "RPUSH", "INCR", "SADD"), "0 new, 0 fixed, 1 open", 0},
		"two of commands": {"SET k v", "INCR n", anyOf("SET", "INCR"), "1 new, 0 fixed, 1 open", 1},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			wantNight(t, night(t, dir, 1, row.target, traceOf(row.first)), "1 new, 0 fixed, 0 open", 1)
			wantNight(t, night(t, dir, 2, row.target, traceOf(row.second)), row.want, row.exit)
		})
	}
}

// stopping is a build whose runs end before their first step.
type stopping struct{ model }

func (stopping) Run(_ context.Context, t *trace.Trace, _ drive.Options) (*drive.Result, error) {
	return &drive.Result{Trace: t}, nil
}

func TestPageSpeaksOfTheReferenceOnlyIfItRanTheInput(t *testing.T) {
	t.Parallel()
	mixed := traceOf("LPOS k a")
	mixed.Nodes, mixed.Reference = trace.Shapes[1], []trace.Role{trace.Replica}
	for name, row := range map[string]struct {
		reference runner
		input     *trace.Trace
		want      bool
	}{
		"it passes":            {new(model(sound)), traceOf("LPOS k a"), true},
		"it never gets there":  {&stopping{}, traceOf("LPOS k a"), false},
		"the cluster has both": {new(model(sound)), mixed, false},
	} {
		dir, e := t.TempDir(), engineOf(sound, failsOn(report, "LPOS"), false)
		e.reference = row.reference
		sum := nightOf(t, dir, 1, e, row.input)
		page, err := os.ReadFile(filepath.Join(sum.Findings[0].Dir, tracker.PageFile))
		if got := strings.Contains(string(page), "The reference does not have it"); got != row.want || err != nil {
			t.Errorf("%s: %v\n%s", name, err, page)
		}
	}
}

func TestMixedClustersFollowTheFormats(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	build := func(own string, loads ...string) *drive.Server {
		answers := map[string]string{"FUNCTION DUMP": "$3\r\n" + own + "\r\n", "FUNCTION RESTORE OLD": "-ERR no\r\n", "FUNCTION RESTORE NEW": "-ERR no\r\n"}
		for _, format := range loads {
			answers["FUNCTION RESTORE "+format] = "+OK\r\n"
		}
		return &drive.Server{Driver: faketest.New(answers)}
	}
	old, next := build("OLD", "OLD"), build("NEW", "OLD", "NEW")
	mixed := func(shape int, reference trace.Role, commands ...string) *trace.Trace {
		tr := traceOf(commands...)
		tr.Nodes, tr.Reference = trace.Shapes[shape], []trace.Role{reference}
		return tr
	}
	traces := []*trace.Trace{
		traceOf("SET k v"), mixed(1, trace.Master, "SET k v"), mixed(1, trace.Replica, "SET k v"), mixed(1, trace.Master, "CLUSTER FAILOVER"), mixed(2, trace.Master),
	}
	for name, row := range map[string]struct {
		target, reference *drive.Server
		want              string
	}{
		"one format":          {old, old, "yyyyy"},
		"an upgrade":          {next, old, "yynnn"},
		"a downgrade":         {old, next, "ynynn"},
		"no way":              {build("NEW", "NEW"), old, "ynnnn"},
		"it restores nothing": {build("NEW"), old, "yyyyy"},
	} {
		formats, got := drive.ProbeFormats(t.Context(), row.target, row.reference), ""
		for _, tr := range traces {
			got += map[bool]string{true: "y", false: "n"}[formats.Allow(tr, engineOf(nil, sound, false).opts.Target)]
		}
		if got != row.want || (formats.String() == "") != (got == "yyyyy") {
			t.Errorf("%s: %s, want %s; left out: %q", name, got, row.want, formats)
		}
	}
}

// An episode that the formats do not allow runs on the target alone, and is counted.
func TestNoEpisodeGivesABuildDataThatItRefuses(t *testing.T) {
	t.Parallel()
	for formats, want := range map[drive.Formats]int{{}: 1, {ReferenceRefuses: true}: 0} {
		e := engineOf(sound, func(tr *trace.Trace) *record.Violation {
			return map[bool]*record.Violation{true: differs}[len(tr.Reference) > 0 && tr.Reference[0] != trace.Master]
		}, true)
		offer := e.menu.Offer
		offer.Reference = offer.Target
		e.menu, e.formats = draw.NewMenu(offer), formats
		found, counted := 0, 0
		for seed := uint64(0); seed < 40*40; seed += 40 { // each set-up lasts for 40 seeds
			stats, candidates, _ := e.Episode(t.Context(), seed) // a model has no errors
			found, counted = found+len(candidates), counted+stats.Ruled[outcome.Unavailable]
		}
		if min(found, 1) != want || min(counted, 1) != 1-want {
			t.Errorf("%+v: %d failures, and %d episodes that were counted", formats, found, counted)
		}
	}
}

// This is what the thinner samples cost: a second bug behind the trigger of an open one may take some short nights to be announced.
func TestSecondBugBehindAnAnnouncedTriggerIsSampledByChance(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	const nights = 32
	target := either(failsOn(differs, "LPUSH", "LPOS"), failsOn(differs, "LPOS", "LREM"))
	for _, row := range []struct{ hits, least, most int }{{4, 1, nights / 4}, {32, nights, nights}} {
		found := 0
		for n := range nights {
			dir, e := t.TempDir(), engineOf(nil, target, false)
			open := tracker.OfText(traceOf("LPUSH k a", "LPOS k a").Text())
			open.Status, open.Signature, open.Title = tracker.Open, differs.Signature(), "open"
			e.env.Bugs, _ = tracker.Load(dir)
			e.env.Bugs.File(open)
			tri := triageOf(e)
			for hit := range row.hits {
				tr := traceOf("LPOS k a", fmt.Sprint("LREM k 0 ", n, "-", hit))
				if _, err := tri.Add(t.Context(), triage.Candidate{Failure: e.failureOf(sighting{resultWith(tr, true, differs), differs})}); err != nil {
					t.Fatal(err)
				}
			}
			found += len(tracker.Folders(dir)) - 1
		}
		if found < row.least || found > row.most {
			t.Errorf("%d of %d nights with %d hits find it", found, nights, row.hits)
		}
	}
}
