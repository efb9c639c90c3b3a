package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

// The recipes of docs/ci run as in their CI systems: each job in a directory of its own, shards as processes at once, and what
// is handed from one to the other as the system does it. The tool is there only once a step has installed it. It runs a few cases with the
// bundled node as the oracle. The target is the same node without ECHO, so one of them fails.

// selected are the cases that the recipes run here. broken.case lies in the user's repository.
var selected = []string{
	"redirect/moved_after_claim", "redirect/moved_slot_numbers", "redirect/moved_to_failed_owner", "cluster/myid", "broken.case",
}

const brokenCase = "# What the target refuses.\n\n" + casetest.RedirectHeader + `
node a
----
ok

a ECHO hello
----
"hello"
`

// workspace is the directory of one job, a checkout of the user's repository.
type workspace struct {
	dir string
	env []string
}

func newWorkspace(t *testing.T, env ...string) *workspace {
	t.Helper()
	tool, err := exec.LookPath("slotdiff")
	if err != nil {
		t.Fatal(err)
	}
	w := &workspace{dir: t.TempDir()}
	bin := filepath.Join(w.dir, ".bin")
	w.env = append(append(os.Environ(), "PATH="+bin+":/usr/bin:/bin", "HOME="+w.dir, "NO_COLOR=1", "GITHUB_WORKSPACE="+w.dir), env...)
	w.write(t, "broken.case", brokenCase)
	w.write(t, "Makefile", "my-server:\n\tcp server.sh my-server && chmod +x my-server\n")
	node := "SLOTDIFF_AS_NODE=1 exec " + tool + " \"$@\"\n"
	w.write(t, "last-release", "#!/bin/sh\n"+node)
	w.write(t, "server.sh", "#!/bin/sh\ngrep -q ^user \"$1\" || echo 'user default on nopass ~* &* +@all -echo' >>\"$1\"\n"+node)
	// What go install would bring: the tool, which here adds the cases to a run.
	w.write(t, ".bin/go", fmt.Sprintf(`#!/bin/sh
test "$*" = "install github.com/slotdiff/slotdiff/cmd/slotdiff@%[4]s" || { echo "go $*"; exit 9; }
cat >%[1]s/slotdiff <<'END'
#!/bin/sh
if test "$1" = run; then set -- "$@" --oracle cmd:./last-release %[2]s; fi
exec %[3]s "$@"
END
chmod +x %[1]s/slotdiff
`, bin, strings.Join(selected, " "), tool, pinnedRelease(t)))
	return w
}

func (w *workspace) write(t *testing.T, name, text string) {
	t.Helper()
	setuptest.WriteProgram(t, filepath.Join(w.dir, name), text)
}

// run runs a script as the systems do and returns its exit code and output.
func (w *workspace) run(t *testing.T, shell, script string) (int, string) {
	t.Helper()
	cmd := exec.Command(shell, "-e", "-c", script)
	cmd.Dir, cmd.Env = w.dir, w.env
	out, err := cmd.CombinedOutput()
	if ee, ok := errors.AsType[*exec.ExitError](err); ok {
		return ee.ExitCode(), string(out)
	} else if err != nil {
		t.Error(err)
	}
	return 0, string(out)
}

// copyAll copies a directory as an artifact store does: links as what they name, nothing hidden.
func copyAll(t *testing.T, to, from string) {
	t.Helper()
	entries, err := os.ReadDir(from)
	if err != nil {
		t.Error(err)
		return
	}
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), ".") {
			continue
		}
		src, dst := filepath.Join(from, e.Name()), filepath.Join(to, e.Name())
		info, err := os.Stat(src)
		if err != nil {
			t.Error(err)
			continue
		}
		if info.IsDir() {
			copyAll(t, dst, src)
			continue
		}
		b, err := os.ReadFile(src)
		if err := errors.Join(err, os.MkdirAll(to, 0o755), os.WriteFile(dst, b, 0o644)); err != nil {
			t.Error(err)
		}
	}
}

func recipe(t *testing.T, name string, docs ...any) {
	t.Helper()
	f, err := os.Open(filepath.Join("..", "..", "docs", "ci", name))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	dec := yaml.NewDecoder(f)
	for _, d := range docs {
		if err := dec.Decode(d); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
	}
}

// shards runs n shards at once and wants one of them, that with the broken case, to fail.
func shards(t *testing.T, n int, run func(i int) (int, string)) {
	t.Helper()
	codes := make([]int, n)
	var wg sync.WaitGroup
	for i := range n {
		wg.Go(func() {
			code, out := run(i)
			codes[i] = code
			if code != 0 && !strings.Contains(out, "slotdiff replay broken.case --mode strict --seed 1 --oracle cmd:./last-release --target ") {
				t.Errorf("shard %d: exit code %d\n%s", i+1, code, out)
			}
		})
	}
	wg.Wait()
	slices.Sort(codes)
	if codes[n-1] != outcome.ExitDifferent || n > 1 && codes[n-2] != 0 {
		t.Errorf("exit codes %v, want one 1", codes)
	}
}

// wantMerged wants a merged result of all cases below dir.
func wantMerged(t *testing.T, dir string, code int, out string) {
	t.Helper()
	if code != outcome.ExitDifferent || !strings.Contains(out, "slotdiff replay broken.case") {
		t.Errorf("exit code %d\n%s", code, out)
	}
	b := setuptest.Read(t, filepath.Join(dir, "latest", "summary.json"))
	var s evidence.Summary
	setuptest.Decode(t, b, &s)
	var names []string
	for _, c := range s.Cases {
		names = append(names, c.Case)
	}
	if want := slices.Sorted(slices.Values(selected)); !slices.Equal(names, want) || s.Interrupted || len(s.Causes) != 1 {
		t.Errorf("cases %q, interrupted %v, %d causes; want %q", names, s.Interrupted, len(s.Causes), want)
	}
}

func TestGitHubWorkflow(t *testing.T) {
	longtest.RotateWith(t, "recipes_test.go", "../../docs/ci/github.yml")
	t.Parallel()
	type step struct {
		Uses, Run string
		With      map[string]string
	}
	var doc struct {
		Env  map[string]string
		Jobs map[string]struct {
			Needs    string
			Strategy struct{ Matrix struct{ Shard []int } }
			Steps    []step
		}
	}
	recipe(t, "github.yml", &doc)
	store := t.TempDir()
	job := func(name string, shard int) (w *workspace, code int, out string) {
		w = newWorkspace(t, "GITHUB_STEP_SUMMARY="+filepath.Join(t.TempDir(), "step.md"))
		for k, v := range doc.Env {
			w.env = append(w.env, k+"="+v)
		}
		fill := func(s string) string { return strings.ReplaceAll(s, "${{ matrix.shard }}", strconv.Itoa(shard)) }
		for _, st := range doc.Jobs[name].Steps {
			action, _, _ := strings.Cut(st.Uses, "@")
			switch {
			case st.Run != "" && code == 0:
				var said string
				code, said = w.run(t, "bash", fill(st.Run))
				out += said
			case action == "actions/upload-artifact" && !strings.Contains(st.With["path"], "\n"):
				copyAll(t, filepath.Join(store, fill(st.With["name"])), filepath.Join(w.dir, st.With["path"]))
			case action == "actions/download-artifact":
				copyAll(t, filepath.Join(w.dir, st.With["path"]), store)
			case st.Run == "" && !slices.Contains([]string{"actions/checkout", "actions/setup-go", "actions/upload-artifact"}, action):
				t.Errorf("%s: a step that the test does not know: %+v", name, st)
			}
		}
		return w, code, out
	}
	matrix := doc.Jobs["cases"].Strategy.Matrix.Shard
	shards(t, len(matrix), func(i int) (int, string) {
		_, code, out := job("cases", matrix[i])
		return code, out
	})
	w, code, out := job("result", 0)
	wantMerged(t, filepath.Join(w.dir, "result"), code, out)
	if n := strings.Count(out, "::error file=broken.case,line=14,title="); n != 1 {
		t.Errorf("%d annotations:\n%s", n, out)
	}
	if _, err := os.Stat(filepath.Join(w.dir, "junit.xml")); err != nil {
		t.Error(err)
	}
}

func TestGitLabJobs(t *testing.T) {
	longtest.RotateWith(t, "recipes_test.go", "../../docs/ci/gitlab.yml")
	t.Parallel()
	type job struct {
		Parallel  int
		Script    []string
		Artifacts struct{ Paths []string }
	}
	var doc struct {
		Variables     map[string]string
		Cases, Result job
	}
	recipe(t, "gitlab.yml", &doc)
	var vars []string
	for k, v := range doc.Variables {
		vars = append(vars, k+"="+v)
	}
	next := newWorkspace(t, vars...)
	shards(t, doc.Cases.Parallel, func(i int) (int, string) {
		w := newWorkspace(t, append(vars, fmt.Sprintf("CI_NODE_INDEX=%d", i+1), fmt.Sprintf("CI_NODE_TOTAL=%d", doc.Cases.Parallel))...)
		code, out := w.run(t, "bash", strings.Join(doc.Cases.Script, "\n"))
		for _, p := range doc.Cases.Artifacts.Paths {
			copyAll(t, filepath.Join(next.dir, p), filepath.Join(w.dir, p))
		}
		return code, out
	})
	code, out := next.run(t, "bash", strings.Join(doc.Result.Script, "\n"))
	wantMerged(t, filepath.Join(next.dir, "result"), code, out)
}

func TestKubernetesJob(t *testing.T) {
	longtest.RotateWith(t, "recipes_test.go", "../../docs/ci/kubernetes.yaml", "../../docs/ci/kubernetes-merge.yaml")
	t.Parallel()
	type job struct {
		Kind string
		Spec struct {
			CompletionMode           string `yaml:"completionMode"`
			Completions, Parallelism int
			Template                 struct {
				Spec struct {
					Containers []struct {
						Command, Args []string
						Resources     struct{ Limits struct{ CPU string } }
						Env           []struct{ Name, Value string }
						VolumeMounts  []struct {
							MountPath string `yaml:"mountPath"`
						} `yaml:"volumeMounts"`
					}
				}
			}
		}
	}
	var claim struct{ Kind string }
	var cases, merge job
	recipe(t, "kubernetes.yaml", &claim, &cases)
	recipe(t, "kubernetes-merge.yaml", &merge)
	if cases.Spec.CompletionMode != "Indexed" || claim.Kind != "PersistentVolumeClaim" {
		t.Errorf("%s, completion mode %s", claim.Kind, cases.Spec.CompletionMode)
	}
	if cases.Spec.Template.Spec.Containers[0].Resources.Limits.CPU == "" {
		t.Error("without a processor limit, each pod sizes itself for the whole node")
	}
	volume := t.TempDir()
	pod := func(j *job, env ...string) (int, string) {
		c := j.Spec.Template.Spec.Containers[0]
		w := newWorkspace(t, env...)
		if code, out := w.run(t, "sh",
			"make my-server; go install github.com/slotdiff/slotdiff/cmd/slotdiff@"+pinnedRelease(t)); code != 0 { // what the image holds
			t.Errorf("image: %s", out)
		}
		inside := strings.NewReplacer(c.VolumeMounts[0].MountPath, volume, "/usr/local/bin", w.dir)
		for _, e := range c.Env {
			w.env = append(w.env, e.Name+"="+inside.Replace(e.Value))
		}
		if !slices.Equal(c.Command, []string{"sh", "-c"}) || len(c.Args) != 1 {
			t.Errorf("command %q, args %q", c.Command, c.Args)
		}
		return w.run(t, "sh", inside.Replace(c.Args[0]))
	}
	shards(t, cases.Spec.Completions, func(i int) (int, string) {
		return pod(&cases, fmt.Sprintf("JOB_COMPLETION_INDEX=%d", i))
	})
	code, out := pod(&merge)
	wantMerged(t, filepath.Join(volume, "merged"), code, out)
	if _, err := os.Stat(filepath.Join(volume, "junit.xml")); errors.Is(err, fs.ErrNotExist) {
		t.Error("no junit.xml")
	}
}
