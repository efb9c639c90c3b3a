package main

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
)

func TestAction(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	const server = "cmd:./server.sh {conf}"
	for _, tc := range []struct {
		inputs        map[string]string
		code          int
		want, wantArg string
	}{
		{map[string]string{"reference": server, "args": "cluster/myid* --seed 7"}, outcome.ExitOK, " same, in ", "--new"},
		{map[string]string{"reference": "recorded", "args": "broken.case"}, outcome.ExitDifferent, "::error file=broken.case", "recorded"},
		{map[string]string{"reference": "recorded", "args": "broken.case", "base": "v0"}, outcome.ExitNothing, "--base v0: ", ""},
		{map[string]string{"reference": "recorded", "args": "broken.case", "changed-since": "v0"}, outcome.ExitNothing, "--changed-since v0: ", ""},
		{map[string]string{"reference": "recorded", "args": "broken.case", "baseline": "no such"}, outcome.ExitNothing, "no such", ""},
		{map[string]string{}, 1, "the input reference is missing", ""},
	} {
		tc.inputs["target"] = server
		got := newActionJob(tc.inputs).run(t)
		if got.code != tc.code || !strings.Contains(got.out, tc.want) {
			t.Errorf("%v: exit code %d, want %d and %q\n%s", tc.inputs, got.code, tc.code, tc.want, got.out)
		} else if tc.wantArg != "" {
			if _, err := evidence.ReadSummary(got.evidence); err != nil || !strings.HasPrefix(got.summary, "## slotdiff run: ") {
				t.Errorf("%v: evidence: %v; job summary:\n%s", tc.inputs, err, got.summary)
			}
			if env := string(setuptest.Read(t, filepath.Join(got.evidence, "env.json"))); !strings.Contains(env, tc.wantArg) {
				t.Errorf("%v: want the argument %s in\n%s", tc.inputs, tc.wantArg, env)
			}
		}
	}
}

func TestActionDownloadsGoIfThatOfTheJobIsTooOld(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	job := newActionJob(map[string]string{"target": "cmd:./server.sh {conf}", "reference": "recorded", "args": "cluster/myid"})
	job.goVersion = "go1.20"
	if got := job.run(t); got.code != outcome.ExitOK {
		t.Errorf("exit code %d\n%s", got.code, got.out)
	}
}

// A job builds slotdiff unless an earlier one has built the same source for the same platform. That the earlier gate has failed does not matter.
func TestActionCachesTheProgram(t *testing.T) {
	longtest.RotateWith(t, "action_test.go", "../../action.yml")
	t.Parallel()
	cache := map[string][]byte{}
	for _, tc := range []struct {
		name   string
		change func(*actionJob)
		builds bool
	}{
		{"the first job", func(*actionJob) {}, true},
		{"the same source in another folder", func(*actionJob) {}, false},
		{"another clone", func(j *actionJob) { j.source[".git/index"] = "1" }, false},
		{"another revision", func(j *actionJob) { j.revision = "main" }, true},
		{"a branch that has moved", func(j *actionJob) { j.revision, j.source["cases/a.case"] = "main", "b" }, true},
		{"a local path", func(j *actionJob) { j.revision = "" }, true},
		{"a local path again", func(j *actionJob) { j.revision = "" }, false},
		{"a local path with another file", func(j *actionJob) { j.revision, j.source["cases/b.case"] = "", "a" }, true},
		{"a local path with that file renamed", func(j *actionJob) { j.revision, j.source["cases/c.case"] = "", "a" }, true},
		{"another system", func(j *actionJob) { j.uname = "Darwin x86_64" }, true},
		{"another processor", func(j *actionJob) { j.uname = "Linux aarch64" }, true},
	} {
		job := newActionJob(map[string]string{"target": "cmd:./server.sh {conf}", "reference": "recorded", "args": "no/such"})
		job.cache = cache
		tc.change(job)
		if got := job.run(t); got.built != tc.builds || got.code != outcome.ExitNothing {
			t.Errorf("%s: built is %v, and the exit code %d\n%s", tc.name, got.built, got.code, got.out)
		}
	}
}

// pinnedRelease returns the latest version of the changelog, which every recipe must install.
func pinnedRelease(t *testing.T) string {
	t.Helper()
	heading := regexp.MustCompile(`(?m)^## (v[0-9.]+)$`).FindSubmatch(setuptest.Read(t, filepath.Join(checkoutDir, "CHANGELOG.md")))
	if heading == nil {
		t.Fatal("CHANGELOG.md has no version")
	}
	return string(heading[1])
}

func TestRecipesPinTheLatestVersion(t *testing.T) {
	for _, name := range []string{"action.md", "github.yml", "gitlab.yml", "nightly.yml"} {
		pins := regexp.MustCompile(`/slotdiff@(\S+)`).FindAllSubmatch(setuptest.Read(t, filepath.Join(checkoutDir, "docs", "ci", name)), -1)
		if len(pins) == 0 {
			t.Errorf("%s pins no version", name)
		}
		for _, pin := range pins {
			if want := pinnedRelease(t); string(pin[1]) != want {
				t.Errorf("%s pins %s, want %s", name, pin[1], want)
			}
		}
	}
}

// The recipes describe this tree, so they must not pin a release that lacks a part of it.
func TestLatestChangesHaveAVersion(t *testing.T) {
	first := regexp.MustCompile(`(?m)^## (.*)$`).FindSubmatch(setuptest.Read(t, filepath.Join(checkoutDir, "CHANGELOG.md")))
	if got := string(first[1]); got != pinnedRelease(t) {
		t.Errorf("the top section of CHANGELOG.md is %q; give it the version that this tree will be tagged with", got)
	}
}

// The workflow in action.md builds the base and the change alike. In a merge queue, the base is not in the shallow clone.
func TestActionWorkflowBuildsBothSides(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	page := setuptest.Read(t, filepath.Join(checkoutDir, "docs", "ci", "action.md"))
	script := regexp.MustCompile(`(?s)- run: \|\n(.*?)- uses:`).FindSubmatch(page)[1]
	for base, want := range map[string]string{"HEAD^": "3", "$(git -C ../origin rev-parse HEAD~3)": "1"} {
		w := newWorkspace(t)
		w.write(t, "origin/src/Makefile", "gcov:\n\t@echo built $$(cat version) $(OPTIMIZATION) >>$(HOME)/built\n")
		code, out := w.run(t, "bash", `cd origin; git init -q
for n in 1 2 3 4; do echo $n >src/version; git add .; git -c user.name=t -c user.email=t@localhost commit -qm $n; done
git clone -q --depth 2 "file://$PWD" ../work; cd ../work; BASE=`+base+"\n"+string(script)+"cat ../built")
		if code != 0 || !strings.HasSuffix(out, "built "+want+" -O0\nbuilt 4 -O0\n") {
			t.Errorf("with the base %s: exit code %d\n%s", base, code, out)
		}
	}
}
