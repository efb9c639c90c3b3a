package evidence

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/setuptest"
)

// shardDir writes the run directory of a shard with these results.
func shardDir(t *testing.T, started time.Time, shard string, change func(*Summary), results ...*verdict.Result) string {
	t.Helper()
	opts := options(t)
	opts.Now = func() time.Time { return started }
	r := must(Create(opts))
	for _, res := range results {
		if res.Verdict == verdict.Fail || res.Verdict == verdict.Known {
			res.Causes = []verdict.Cause{{Key: "divergence GET: -ASK, not -MOVED", Kind: "divergence", Title: "GET", Line: 15}}
		}
		must(r.Add(res))
	}
	dir, _ := finish(t, r, func(s *Summary) {
		s.Shard = shard
		if change != nil {
			change(s)
		}
	})
	return dir
}

func merged(t *testing.T, dirs ...string) (string, *Summary) {
	t.Helper()
	page := func(s *Summary) ([]byte, error) { return []byte(s.RunID), nil }
	opts := Options{Dir: t.TempDir(), Render: page, Markdown: page, PoolSightings: judge.PoolSightings, Now: func() time.Time { return at.Add(time.Hour) }}
	dir, s, err := Merge(Found{Finished: dirs}, opts, func(*Summary) {})
	if err != nil {
		t.Fatal(err)
	}
	return dir, s
}

func TestMerge(t *testing.T) {
	a := shardDir(t, at, "1/2", nil, result(verdict.Pass, "redirect/a"), result(verdict.Fail, "redirect/b"))
	b := shardDir(t, at.Add(time.Second), "2/2", nil, result(verdict.Fail, "redirect/c"), result(verdict.Fail, "redirect/c"), result(verdict.Skip, "redirect/d"))
	dir, s := merged(t, a, b)

	if s.ExitCode != outcome.ExitDifferent || s.Interrupted || s.Counts[verdict.Fail] != 3 || s.Counts[verdict.Pass] != 1 || s.Counts[verdict.Skip] != 1 {
		t.Errorf("exit code %d, interrupted %v, counts %v", s.ExitCode, s.Interrupted, s.Counts)
	}
	if len(s.Causes) != 1 || s.Causes[0].Count != 3 || s.Causes[0].Case != "redirect/b" {
		t.Errorf("causes %+v", s.Causes)
	}
	if s.Command != "run" || s.Witness != "redis 8.6.3" || !s.Live || s.StartedUTC != at.Format(timeFormat) {
		t.Errorf("command %s, witness %s, live %v, started %s", s.Command, s.Witness, s.Live, s.StartedUTC)
	}
	for _, f := range []string{"junit.xml", "report.html", "summary.md", "manifest.json", "repro.lock", "env/1.json", "env/2.json"} {
		read(t, dir, f)
	}

	// The log has a line for each result, and both name artifacts that are there.
	lines := checkRun(t, dir)
	if len(lines) != len(s.Cases) {
		t.Errorf("%d log lines for %d cases", len(lines), len(s.Cases))
	}
	refs := 0
	for _, l := range lines {
		refs += len(l.ArtifactRefs)
	}
	var named []string
	for _, c := range s.Cases {
		for _, ref := range c.Artifacts {
			read(t, dir, ref)
			named = append(named, ref)
		}
	}
	if slices.Sort(named); refs != len(named) || len(slices.Compact(named)) != refs || refs == 0 {
		t.Errorf("%d artifacts in the log, %d in the summary", refs, len(named))
	}
}

// Merging all shards in one, or in any order, is the same; a merged result can be merged again.
func TestMergeInAnyOrder(t *testing.T) {
	a := shardDir(t, at, "1/3", nil, result(verdict.Pass, "redirect/a"), result(verdict.Fail, "redirect/b"))
	b := shardDir(t, at, "2/3", nil, result(verdict.Fail, "redirect/c"))
	c := shardDir(t, at, "3/3", nil, result(verdict.Unknown, "redirect/d"))
	_, want := merged(t, a, b, c)
	_, got := merged(t, c, a, b)
	if d := cmp.Diff(want, got); d != "" {
		t.Errorf("the order matters:\n%s", d)
	}
	dir, _ := merged(t, c, a, b)
	_, again := merged(t, dir)
	if d := cmp.Diff(want, again); d != "" {
		t.Errorf("merged again:\n%s", d)
	}
}

// If a case ran twice, the newest result counts, with its artifacts and its cause.
func TestMergeTakesTheNewest(t *testing.T) {
	old := shardDir(t, at, "1/2", nil, result(verdict.Fail, "redirect/a"), result(verdict.Fail, "redirect/b"))
	retry := shardDir(t, at.Add(time.Minute), "1/2", nil, result(verdict.Pass, "redirect/a"), result(verdict.Pass, "redirect/b"))
	other := shardDir(t, at, "2/2", nil, result(verdict.Pass, "redirect/c"))
	dir, s := merged(t, old, retry, other)
	if s.ExitCode != 0 || len(s.Cases) != 3 || len(s.Causes) != 0 {
		t.Errorf("exit code %d, %d cases, causes %+v", s.ExitCode, len(s.Cases), s.Causes)
	}
	if _, err := os.Stat(filepath.Join(dir, "cases")); err == nil {
		t.Error("artifacts of results that do not count")
	}
	half := shardDir(t, at.Add(time.Minute), "1/2", nil, result(verdict.Pass, "redirect/a"))
	_, s = merged(t, old, half, other)
	if s.ExitCode != 1 || len(s.Causes) != 1 || s.Causes[0].Count != 1 || s.Causes[0].Case != "redirect/b" || s.Causes[0].Line != 15 {
		t.Errorf("exit code %d, causes %+v", s.ExitCode, s.Causes)
	}
}

// Cases that did not run and missing shards are reported, and the run does not pass.
func TestMergeOfAPart(t *testing.T) {
	early := func(s *Summary) {
		s.Interrupted, s.Stopped, s.NotRun, s.ExitCode = true, "--max-time 1m0s", []string{"redirect/b", "redirect/c"}, outcome.ExitNothing
	}
	a := shardDir(t, at, "1/3", early, result(verdict.Pass, "redirect/a"))
	rest := shardDir(t, at.Add(time.Minute), "", nil, result(verdict.Pass, "redirect/b"))
	b := shardDir(t, at, "2/3", nil, result(verdict.Pass, "redirect/d"))
	_, s := merged(t, a, b, rest)
	if !s.Interrupted || s.ExitCode != outcome.ExitNothing || s.Stopped != "--max-time 1m0s, missing shards: 3/3" || !slices.Equal(s.NotRun, []string{"redirect/c"}) {
		t.Errorf("interrupted %v, exit code %d, stopped %q, not run %q", s.Interrupted, s.ExitCode, s.Stopped, s.NotRun)
	}
	c := shardDir(t, at, "3/3", func(s *Summary) { s.ExitCode = outcome.ExitOK }) // this shard got no cases
	last := shardDir(t, at.Add(time.Minute), "", nil, result(verdict.Pass, "redirect/c"))
	if _, s = merged(t, a, b, c, rest, last); s.Interrupted || s.ExitCode != 0 || s.Stopped != "" || s.NotRun != nil {
		t.Errorf("interrupted %v, exit code %d, stopped %q, not run %q", s.Interrupted, s.ExitCode, s.Stopped, s.NotRun)
	}
	stale := shardDir(t, at, "", func(s *Summary) { s.ExitCode = outcome.ExitNothing }, result(verdict.Pass, "redirect/a"))
	if _, s = merged(t, stale, rest); s.ExitCode != outcome.ExitNothing {
		t.Errorf("exit code %d although a shard had an error", s.ExitCode)
	}
}

func TestMergeRefuses(t *testing.T) {
	a := shardDir(t, at, "", nil, result(verdict.Pass, "redirect/a"))
	b := shardDir(t, at, "", func(s *Summary) { s.Target.Product = "valkey" }, result(verdict.Pass, "redirect/b"))
	if _, _, err := Merge(Found{Finished: []string{a, b}}, Options{Dir: t.TempDir()}, func(*Summary) {}); err == nil || !strings.Contains(err.Error(), "the target of ") || !strings.Contains(err.Error(), "valkey") {
		t.Errorf("two targets: %v", err)
	}
	setuptest.Write(t, filepath.Join(a, "log.jsonl"), "{\"case\n")
	if _, _, err := Merge(Found{Finished: []string{a}}, Options{Dir: t.TempDir()}, func(*Summary) {}); err == nil || !strings.Contains(err.Error(), "log.jsonl:1: ") {
		t.Errorf("a broken log: %v", err)
	}
}

// Run directories are found as CI systems deliver them: in subdirectories, next to partial runs, and twice if a copy lost its links.
func TestFindRuns(t *testing.T) {
	root := t.TempDir()
	for name, text := range map[string]string{
		"shard-1/20261123T180405Z-run/summary.json":          "1",
		"shard-1/latest/summary.json":                        "1",
		"shard-1/.partial-20261123T180405Z-run/summary.json": "0",
		"shard-2/summary.json":                               "2",
		"shard-2/cases/summary.json":                         "inside",
		"none/log.jsonl":                                     "",
	} {
		setuptest.Write(t, filepath.Join(root, filepath.FromSlash(name)), text)
	}
	got, err := FindRuns(filepath.Join(root, "shard-1"), filepath.Join(root, "shard-2"))
	want := []string{filepath.Join(root, "shard-1", "20261123T180405Z-run"), filepath.Join(root, "shard-2")}
	if err != nil || !slices.Equal(got.Finished, want) {
		t.Errorf("%q, %v; want %q", got, err, want)
	}
	if want := []string{filepath.Join(root, "shard-1", ".partial-20261123T180405Z-run")}; !slices.Equal(got.Unfinished, want) {
		t.Errorf("unfinished: %q; want %q", got.Unfinished, want)
	}
	if _, err := FindRuns(filepath.Join(root, "none")); err == nil || !strings.Contains(err.Error(), "none: no summary.json") {
		t.Errorf("no run: %v", err)
	}
	if _, err := FindRuns(filepath.Join(root, "absent")); err == nil {
		t.Error("an absent folder is no error")
	}
}
