//go:build slow

package main

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
)

// The nightly workflow runs for two nights, with one short episode on the bundled node in each.
func TestNightlyWorkflow(t *testing.T) {
	longtest.RotateWith(t, "nightly_test.go", "../../docs/ci/nightly.yml")
	t.Parallel()
	var doc struct {
		Env  map[string]string
		Jobs map[string]struct {
			Steps []struct {
				Uses, Run string
				With      map[string]string
			}
		}
	}
	recipe(t, "nightly.yml", &doc)
	tool, err := exec.LookPath("slotdiff")
	if err != nil {
		t.Fatal(err)
	}
	const secret = "zebrafish"
	maintainer, remote := plainWorkspace(t), t.TempDir()
	git := func(w *workspace, script string) string {
		t.Helper()
		code, out := w.run(t, "sh", script)
		if code != 0 {
			t.Fatalf("%s: exit code %d\n%s", script, code, out)
		}
		return out
	}
	const push = " && git add . && git -c user.name=m -c user.email=m@localhost commit -qm edit && git push -qu origin HEAD"
	git(maintainer, "git init -q --bare "+remote+" && git clone -q "+remote+" bugs")
	maintainer.write(t, "bugs/"+secret+"/bug.txt", "bug 1\nstatus: open\ntitle: "+secret+"\n")
	git(maintainer, "cd bugs"+push)
	night := func(id string) (sum campaign.Summary) {
		job := filepath.Join(t.TempDir(), "job.md")
		w := newWorkspace(t, "GITHUB_RUN_ID="+id, "GITHUB_STEP_SUMMARY="+job)
		for k, v := range doc.Env {
			w.env = append(w.env, k+"="+v)
		}
		w.write(t, "Makefile", "my-server:\n\tcp last-release my-server\n") // the usual one has a fault, which the fuzzer would find
		w.write(t, ".bin/go", "#!/bin/sh\ntest \"$1\" = install\n")
		w.write(t, ".bin/slotdiff", "#!/bin/sh\nexec "+tool+` "$@" --execs 1 --fuzzers swarm --parallel 1 --without replication,meet`)
		for _, st := range doc.Jobs["fuzz"].Steps {
			path := filepath.Join(w.dir, st.With["path"])
			switch action, _, _ := strings.Cut(st.Uses, "@"); action {
			case "actions/checkout":
				if st.With["repository"] != "" { // the maintainer edits a record during the night
					git(w, "git clone -q "+remote+" "+path)
					git(maintainer, "cd bugs && git pull -q && echo '# "+id+"' >>"+secret+"/bug.txt"+push)
				}
			case "":
				if code, out := w.run(t, "bash", st.Run); code != 0 || strings.Contains(out, secret) {
					t.Fatalf("%s: exit code %d\n%s", st.Run, code, out)
				}
			case "actions/setup-go":
			default:
				t.Fatalf("%s may publish a bug", action)
			}
		}
		setuptest.Decode(t, setuptest.Read(t, filepath.Join(w.dir, campaign.DefaultDir, "latest", "summary.json")), &sum)
		if public := string(setuptest.Read(t, job)); strings.Contains(public, secret) || !strings.Contains(public, "https://github.com/"+doc.Env["BUGS"]) {
			t.Errorf("the job's summary names the bug, or has no link:\n%s", public)
		}
		if got := sum.Bugs.Headline(); got != "0 new, 0 fixed, 1 open" {
			t.Errorf("night %s: %s", id, got)
		}
		return sum
	}
	first, second := night("20000000001"), night("20000000002")
	stored := git(maintainer, "cd bugs && git pull -q && cat */bug.txt "+tracker.IndexFile)
	if !strings.Contains(stored, "# 20000000001\n# 20000000002") || !strings.Contains(stored, "## Open (1)") {
		t.Errorf("the edits or the index are lost:\n%s", stored)
	}
	if first.Seed == second.Seed || first.Oracle != "none" {
		t.Errorf("seeds %d and %d, against %s", first.Seed, second.Seed, first.Oracle)
	}
}
