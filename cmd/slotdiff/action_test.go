package main

import (
	"cmp"
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
)

// runAction runs the scripts of action.yml as GitHub does, in a job with that version of Go and with settings for its own server. It returns
// the job summary and the evidence too.
func runAction(t *testing.T, jobsGo string, inputs map[string]string) (code int, out, summary, dir string) {
	t.Helper()
	var action struct {
		Inputs map[string]struct{ Default string }
		Runs   struct {
			Steps []struct {
				Uses, Run string
				Env       map[string]string
			}
		}
	}
	recipe(t, "../../action.yml", &action)
	tool, err := exec.LookPath("slotdiff")
	if err != nil {
		t.Fatal(err)
	}
	temp := t.TempDir()
	summaryFile, outputFile := setuptest.Write(t, filepath.Join(temp, "summary"), ""), setuptest.Write(t, filepath.Join(temp, "output"), "")
	source, jobFile := t.TempDir(), setuptest.Write(t, filepath.Join(temp, "job"), "")
	setuptest.Write(t, filepath.Join(source, "go.mod"), "module slotdiff\n\ngo 1.26.0\n")
	w := newWorkspace(t, "RUNNER_TEMP="+temp, "GITHUB_ACTION_PATH="+source, "GITHUB_STEP_SUMMARY="+summaryFile, "GITHUB_OUTPUT="+outputFile,
		"GITHUB_ENV="+jobFile, "GITHUB_PATH="+jobFile, "GOTOOLCHAIN=local", "GOFLAGS=-cover", "GOOS=plan9", "GOCACHE=/job", "GOMODCACHE=/job")
	const goScript = `#!/bin/sh -e
test "$*" != "env GOVERSION" || exec echo %s
test %[1]s != go1.20
test "$1 $2 $3 $4 $5 $7" = "build -C $GITHUB_ACTION_PATH -ldflags=-X main.sourceVersion=v9.9.9 -o ./cmd/slotdiff"
test "$GOTOOLCHAIN $GOOS${GOFLAGS##-modcacherw*}${GOCACHE##"$RUNNER_TEMP"/*}${GOMODCACHE##"$RUNNER_TEMP"/*}" = "auto "
ln -s %s "$6"
`
	w.write(t, ".bin/go", fmt.Sprintf(goScript, jobsGo, tool))
	w.write(t, "download/go/bin/go", fmt.Sprintf(goScript, "go1.26.0", tool))
	w.write(t, ".bin/curl", fmt.Sprintf(`#!/bin/sh
case "%s $*" in "go1.20 "*" https://go.dev/dl/go1.26.0.%s-%s.tar.gz") tar -czf - -C "$HOME/download" go ;; *) exit 22 ;; esac
`, jobsGo, runtime.GOOS, runtime.GOARCH))
	for _, step := range action.Runs.Steps {
		if step.Uses != "" && !strings.HasPrefix(step.Uses, "actions/upload-artifact@") {
			t.Errorf("%s may change the rest of the job", step.Uses)
		}
		for variable, expression := range step.Env {
			if expression == "${{ github.action_ref }}" {
				w.env = append(w.env, variable+"=v9.9.9")
				continue
			}
			name := strings.TrimSuffix(strings.TrimPrefix(expression, "${{ inputs."), " }}")
			if _, declared := action.Inputs[name]; !declared {
				t.Errorf("%s is no input", expression)
			}
			w.env = append(w.env, variable+"="+cmp.Or(inputs[name], action.Inputs[name].Default))
		}
		if step.Run != "" && code == 0 {
			code, out = w.run(t, "bash", step.Run)
		}
	}
	if left := setuptest.Read(t, jobFile); len(left) > 0 {
		t.Errorf("the rest of the job gets %s", left)
	}
	dir = strings.TrimSpace(strings.TrimPrefix(string(setuptest.Read(t, outputFile)), "evidence="))
	return code, out, string(setuptest.Read(t, summaryFile)), dir
}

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
		code, out, summary, dir := runAction(t, "go1.27.1", tc.inputs)
		if code != tc.code || !strings.Contains(out, tc.want) {
			t.Errorf("%v: exit code %d, want %d and %q\n%s", tc.inputs, code, tc.code, tc.want, out)
		} else if tc.wantArg != "" {
			if _, err := evidence.ReadSummary(dir); err != nil || !strings.HasPrefix(summary, "## slotdiff run: ") {
				t.Errorf("%v: evidence: %v; job summary:\n%s", tc.inputs, err, summary)
			}
			if env := string(setuptest.Read(t, filepath.Join(dir, "env.json"))); !strings.Contains(env, tc.wantArg) {
				t.Errorf("%v: want the argument %s in\n%s", tc.inputs, tc.wantArg, env)
			}
		}
	}
}

func TestActionDownloadsGoIfThatOfTheJobIsTooOld(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	inputs := map[string]string{"target": "cmd:./server.sh {conf}", "reference": "recorded", "args": "cluster/myid"}
	if code, out, _, _ := runAction(t, "go1.20", inputs); code != outcome.ExitOK {
		t.Errorf("exit code %d\n%s", code, out)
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
