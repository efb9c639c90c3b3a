package campaigntest

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle"
)

// shard runs part i of 3 of six episodes. finds says which of its two episodes has a finding.
func shard(t *testing.T, i int, finds func(int) bool) *campaign.Summary {
	t.Helper()
	o := options(t, quiet())
	o.Shard, o.Execs = campaign.Shard{Index: uint64(i - 1), Count: 3}, 2
	return run(t, &fake{t: t, finds: finds}, o)
}

// Merged shards equal one campaign of all episodes.
func TestMerge(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	some := func(n int) bool { return n == 0 }
	whole := run(t, &fake{t: t, finds: func(n int) bool { return n < 2 }}, options(t, quiet()))
	a, b, c := shard(t, 1, some), shard(t, 2, some), shard(t, 3, nil)
	root := t.TempDir()
	got, asRun, err := campaign.Merge(evidence.Found{Finished: []string{c.Dir, a.Dir, b.Dir}}, root, time.Now(), outcome.Policy{})
	if err != nil {
		t.Fatal(err)
	}
	if got.Totals.Episodes != 6 || got.Totals.Commands != whole.Totals.Commands || got.Totals.Held["some-quirk"] != 6 ||
		got.ExitCode != whole.ExitCode || got.Merged != 3 {
		t.Errorf("%+v, want the totals of %+v", got, whole)
	}
	if fmt.Sprint(got.Coverage) != fmt.Sprint(whole.Coverage) || got.Kept != 1 {
		t.Errorf("coverage %+v, want %+v; %d cases kept", got.Coverage, whole.Coverage, got.Kept)
	}
	if len(got.Findings) != 1 || got.Findings[0].Count != 2 || got.Findings[0].Cause != whole.Findings[0].Cause {
		t.Fatalf("findings %+v", got.Findings)
	}
	g := got.Findings[0]
	if !strings.HasPrefix(g.Path, got.Dir) || !strings.Contains(g.Replay, filepath.ToSlash(g.Path)) {
		t.Errorf("path %s, replay %s", g.Path, g.Replay)
	}
	if _, err := os.Stat(g.Path); err != nil {
		t.Error(err)
	}
	text := setuptest.Read(t, filepath.Join(got.Dir, "log.jsonl"))
	var line evidence.Line
	if err := json.Unmarshal(text, &line); err != nil || line.ReplayCmd != g.Replay || line.Outcome != verdict.Fail {
		t.Errorf("log line %+v, %v", line, err)
	}
	if asRun.ExitCode != 1 || asRun.Counts[verdict.Fail] != 1 || asRun.Counts[verdict.Pass] != 3 || len(asRun.Causes) != 1 ||
		asRun.Causes[0].Count != 2 {
		t.Errorf("as a run: exit code %d, counts %v, causes %+v", asRun.ExitCode, asRun.Counts, asRun.Causes)
	}
	// The result is merged again like any other.
	if again, _, err := campaign.Merge(evidence.Found{Finished: []string{got.Dir}}, root, time.Now(), outcome.Policy{}); err != nil || again.Totals.Episodes != 6 ||
		again.ExitCode != 1 {
		t.Errorf("again: %+v, %v", again, err)
	}
}

func TestMergeOfAPart(t *testing.T) {
	t.Parallel()
	a, c := shard(t, 1, nil), shard(t, 3, nil)
	got, asRun, err := campaign.Merge(evidence.Found{Finished: []string{a.Dir, c.Dir}}, t.TempDir(), time.Now(), outcome.Policy{})
	if err != nil {
		t.Fatal(err)
	}
	if fmt.Sprint(got.Missing) != "[2/3]" || got.ExitCode != outcome.ExitNothing || !asRun.Interrupted ||
		asRun.Stopped != "missing shards: 2/3" {
		t.Errorf("missing %q, exit code %d, stopped %q", got.Missing, got.ExitCode, asRun.Stopped)
	}
	// A shard that ran twice counts once.
	if got, _, err = campaign.Merge(evidence.Found{Finished: []string{a.Dir, shard(t, 1, nil).Dir, c.Dir}}, t.TempDir(), time.Now(), outcome.Policy{}); err != nil ||
		got.Totals.Episodes != 4 {
		t.Errorf("%+v, %v", got, err)
	}
	o := options(t, quiet())
	o.Seed = 6
	other := run(t, &fake{t: t}, o)
	if _, _, err := campaign.Merge(evidence.Found{Finished: []string{a.Dir, other.Dir}}, t.TempDir(), time.Now(), outcome.Policy{}); err == nil ||
		!strings.Contains(err.Error(), "the seed of ") {
		t.Errorf("two seeds: %v", err)
	}
}

type builtAs struct {
	oracle.Driver
	digest string
}

func (d builtAs) Identity() oracle.Identity {
	id := d.Driver.Identity()
	id.Digest = d.digest
	return id
}

func TestMergeRefusesDifferentBuilds(t *testing.T) {
	t.Parallel()
	setuptest.ClearSettings(t)
	var dirs []string
	for i, digest := range []string{"sha256:1", "sha256:2"} {
		o := options(t, quiet())
		o.Shard, o.Triage.Target = campaign.Shard{Index: uint64(i), Count: 2}, builtAs{o.Triage.Target, digest}
		dirs = append(dirs, run(t, &fake{t: t}, o).Dir)
	}
	if _, _, err := campaign.Merge(evidence.Found{Finished: dirs}, t.TempDir(), time.Now(), outcome.Policy{}); err == nil || !strings.Contains(err.Error(), "different builds") {
		t.Errorf("got %v", err)
	}
}

// What only one shard has, such as a missing feature or no input that was compared, is not outweighed by the others.
func TestMergeIsAsBadAsItsWorstShard(t *testing.T) {
	longtest.Slow(t)
	for want, change := range map[int]func(*campaign.Options, *fake){
		outcome.ExitDifferent:    func(o *campaign.Options, _ *fake) { o.Lacks = []campaign.Lack{{Cause: "lacks scripts"}} },
		outcome.ExitInconclusive: func(o *campaign.Options, e *fake) { o.Triage.Target, e.finds = o.Triage.Oracle, always },
		outcome.ExitNothing:      func(o *campaign.Options, _ *fake) { o.Duration = time.Nanosecond },
	} {
		o, e := options(t, quiet()), &fake{t: t}
		o.Shard = campaign.Shard{Index: 2, Count: 3}
		change(&o, e)
		dirs := []string{shard(t, 1, nil).Dir, shard(t, 2, nil).Dir, run(t, e, o).Dir}
		if got, _, err := campaign.Merge(evidence.Found{Finished: dirs}, t.TempDir(), time.Now(), outcome.Policy{}); err != nil || got.ExitCode != want {
			t.Errorf("want exit code %d: %+v, %v", want, got, err)
		}
	}
}
