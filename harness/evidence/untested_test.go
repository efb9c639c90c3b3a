package evidence

import (
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/setuptest"
)

func TestMergeKeepsWhatNoShardTested(t *testing.T) {
	shard := func(name string, commands *Names, gaps ...Gap) string {
		dir := shardDir(t, at, name+"/2", func(s *Summary) {
			s.Untested = &Untested{Coverage: &Coverage{Servers: 3, Lost: 2, Crashed: 1, Changes: &Changes{Since: "abc", Lines: 9, Gaps: gaps}}, Commands: commands}
		}, result(verdict.Pass, "redirect/"+name))
		setuptest.Write(t, filepath.Join(dir, LcovFile), "end_of_record\n")
		return dir
	}
	listed := &Names{Compared: true, New: []string{"CLUSTERSCAN"}}
	dir, s := merged(t,
		shard("1", &Names{Error: "timeout"}, Gap{"a.c", "f", []int{1, 2, 3, 5, 6}}, Gap{"b.c", "g", []int{7}}),
		shard("2", listed, Gap{"a.c", "f", []int{2, 3, 4, 6, 7}}))
	want := &Untested{
		Coverage: &Coverage{
			Servers: 6, Lost: 4, Crashed: 2, Unexplained: 2, Changes: &Changes{Since: "abc", Lines: 9, Gaps: []Gap{{"a.c", "f", []int{2, 3, 6}}}},
		},
		Commands: listed,
	}
	if diff := cmp.Diff(want, s.Untested); diff != "" {
		t.Fatal(diff)
	}
	if got := s.Untested.Coverage.Changes.Gaps[0].Ranges(); got != "2-3,6" {
		t.Errorf("ranges %s", got)
	}
	if got := string(setuptest.Read(t, filepath.Join(dir, LcovFile))); got != "end_of_record\nend_of_record\n" {
		t.Errorf("%s: %q", LcovFile, got)
	}
	if err := validate(SummarySchema, setuptest.Read(t, filepath.Join(dir, "summary.json"))); err != nil {
		t.Error(err)
	}
}

func TestMergeNamesTheShardsWithoutCoverage(t *testing.T) {
	var dirs []string
	for name, c := range map[string]*Coverage{
		"1": {Servers: 3, Changes: &Changes{Since: "abc"}}, "2": {Error: "gcov: no"}, "3": nil, "5": {Servers: 3, Changes: &Changes{Since: "abc"}},
	} {
		dir := shardDir(t, at, name+"/5", func(s *Summary) { s.Untested = &Untested{Coverage: c} }, result(verdict.Pass, "redirect/"+name))
		setuptest.Write(t, filepath.Join(dir, LcovFile), "end_of_record\n")
		dirs = append(dirs, dir)
	}
	_, s := merged(t, dirs...)
	want := &Coverage{Servers: 6, Error: "gcov: no", Missing: "2/5 3/5 4/5", Changes: &Changes{Since: "abc"}}
	if diff := cmp.Diff(want, s.Untested.Coverage); diff != "" {
		t.Error(diff)
	}
}
