//go:build slow

package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/bugs"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/internal/base/setuptest"
)

// The nightly workflow runs for two nights, with one short episode of the bundled node against itself in each.
func TestNightlyWorkflow(t *testing.T) {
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
	cache, maintainer, remote := t.TempDir(), plainWorkspace(t), t.TempDir()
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
	maintainer.write(t, "bugs/"+secret+"/bug.txt", "bug 1\ntitle: "+secret+"\n")
	git(maintainer, "cd bugs"+push)
	night := func(id string) (sum campaign.Summary) {
		w, artifact := newWorkspace(t, "GITHUB_RUN_ID="+id), t.TempDir()
		for k, v := range doc.Env {
			w.env = append(w.env, k+"="+v)
		}
		w.write(t, "Makefile", "my-server:\n\tcp last-release my-server\n") // the usual one has a fault, which the fuzzer would find
		w.write(t, ".bin/go", "#!/bin/sh\ntest \"$1\" = install\n")
		w.write(t, ".bin/slotdiff", "#!/bin/sh\n"+
			`if test "$2" = --new; then set -- "$@" --oracle cmd:./last-release --execs 1 --fuzzers commands; fi`+"\nexec "+tool+` "$@"`)
		for _, st := range doc.Jobs["fuzz"].Steps {
			path := filepath.Join(w.dir, st.With["path"])
			stored := filepath.Join(cache, st.With["path"])
			switch action, _, _ := strings.Cut(st.Uses, "@"); action {
			case "actions/checkout":
				if st.With["repository"] != "" { // the maintainer edits a record during the night
					git(w, "git clone -q "+remote+" "+path)
					git(maintainer, "cd bugs && git pull -q && echo '# "+id+"' >>"+secret+"/bug.txt"+push)
				}
			case "actions/cache/restore":
				if err := os.MkdirAll(stored, 0o755); err != nil {
					t.Fatal(err)
				}
				copyAll(t, path, stored)
			case "actions/cache/save":
				copyAll(t, stored, path)
			case "actions/upload-artifact":
				copyAll(t, artifact, path)
			case "":
				if code, out := w.run(t, "bash", st.Run); code != 0 || strings.Contains(out, secret) {
					t.Fatalf("%s: exit code %d\n%s", st.Run, code, out)
				}
			}
		}
		setuptest.Decode(t, setuptest.Read(t, filepath.Join(artifact, "summary.json")), &sum)
		if leaked := slices.Concat(setuptest.FilesWith(t, cache, secret), setuptest.FilesWith(t, artifact, secret)); len(leaked) > 0 {
			t.Errorf("the bug is readable in %v", leaked)
		}
		if got := sum.Bugs.Headline(); got != "0 new, 0 fixed, 1 open" {
			t.Errorf("night %s: %s", id, got)
		}
		return sum
	}
	first, second := night("20000000001"), night("20000000002")
	stored := git(maintainer, "cd bugs && git pull -q && cat */bug.txt "+bugs.IndexFile)
	if !strings.Contains(stored, "# 20000000001\n# 20000000002") || !strings.Contains(stored, "## Open (1)") {
		t.Errorf("the edits or the index are lost:\n%s", stored)
	}
	kept, err := os.ReadDir(filepath.Join(cache, "corpus"))
	if first.Seed == second.Seed || first.Corpus == second.Corpus || len(kept) == 0 {
		t.Errorf("seeds %d and %d, corpora %.8s and %.8s, %d cases kept, %v", first.Seed, second.Seed, first.Corpus, second.Corpus, len(kept), err)
	}
}
