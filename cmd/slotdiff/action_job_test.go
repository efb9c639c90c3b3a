package main

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/internal/setuptest"
)

// actionJob is a job that uses action.yml. It has settings of Go for its own server.
type actionJob struct {
	inputs           map[string]string
	revision         string            // what follows the @; it is empty for a local path
	source           map[string]string // the action's files
	goVersion, uname string
	cache            map[string][]byte // GitHub's cache, by key
}

func newActionJob(inputs map[string]string) *actionJob {
	return &actionJob{
		inputs: inputs, revision: "v9.9.9", source: map[string]string{"go.mod": "module slotdiff\n\ngo 1.27.0\n", "cases/a.case": "a"},
		goVersion: "go1.27.1", uname: "Linux x86_64", cache: map[string][]byte{},
	}
}

// actionResult is what a job leaves. code and out are its last script's exit code and output.
type actionResult struct {
	code                   int
	out, summary, evidence string
	built                  bool
}

// actionStep is a step of action.yml or of a workflow.
type actionStep struct {
	ID, If, Uses, Run string
	Env, With         map[string]string
}

// run runs the steps of action.yml as GitHub does.
func (j *actionJob) run(t *testing.T) (res actionResult) {
	t.Helper()
	var action struct {
		Inputs map[string]struct{ Default string }
		Runs   struct{ Steps []actionStep }
	}
	recipe(t, "../../action.yml", &action)
	temp := t.TempDir()
	summaryFile, jobFile := setuptest.Write(t, filepath.Join(temp, "summary"), ""), setuptest.Write(t, filepath.Join(temp, "job"), "")
	w := j.workspace(t, "RUNNER_TEMP="+temp, "GITHUB_STEP_SUMMARY="+summaryFile, "GITHUB_ENV="+jobFile, "GITHUB_PATH="+jobFile)
	known := actionValues{"github.action_ref": j.revision, "runner.temp": temp}
	for name, input := range action.Inputs {
		known["inputs."+name] = cmp.Or(j.inputs[name], input.Default)
	}
	for _, step := range action.Runs.Steps {
		name, _, _ := strings.Cut(step.Uses, "@")
		if name == "actions/upload-artifact" || res.code != 0 || !known.holds(t, step.If) {
			continue
		}
		key, path := known.expand(t, step.With["key"]), known.expand(t, step.With["path"])
		outputs := map[string]string{}
		switch name {
		case "":
			res.code, res.out, outputs = runActionScript(t, *w, step, known)
		case "actions/cache/restore":
			program, hit := j.cache[key]
			if outputs["cache-hit"] = fmt.Sprint(hit); hit {
				setuptest.WriteProgram(t, path, string(program))
			}
		case "actions/cache/save":
			j.cache[key] = setuptest.Read(t, path)
		default:
			t.Errorf("%s may change the rest of the job", step.Uses)
		}
		for output, value := range outputs {
			known["steps."+step.ID+".outputs."+output] = value
		}
	}
	if left := setuptest.Read(t, jobFile); len(left) > 0 {
		t.Errorf("the rest of the job gets %s", left)
	}
	_, err := os.Stat(filepath.Join(w.dir, "built"))
	res.built, res.summary, res.evidence = err == nil, string(setuptest.Read(t, summaryFile)), known["steps.run.outputs.evidence"]
	return res
}

// workspace returns the job's machine, with the action's source and with stand-ins for go, curl and uname.
func (j *actionJob) workspace(t *testing.T, env ...string) *workspace {
	t.Helper()
	tool, err := exec.LookPath("slotdiff")
	if err != nil {
		t.Fatal(err)
	}
	source := t.TempDir()
	for name, text := range j.source {
		setuptest.Write(t, filepath.Join(source, name), text)
	}
	w := newWorkspace(t, append(env, "GITHUB_ACTION_PATH="+source,
		"GOTOOLCHAIN=local", "GOFLAGS=-cover", "GOOS=plan9", "GOAMD64=v4", "GOCACHE=/job", "GOMODCACHE=/job")...)
	const goScript = `#!/bin/sh -e
test "$*" != "env GOVERSION" || exec echo %s
test %[1]s != go1.20
test "$1 $2 $3 $4 $5 $7" = "build -C $GITHUB_ACTION_PATH -ldflags=-X main.sourceVersion=%s -o ./cmd/slotdiff"
test "$GOTOOLCHAIN $GOAMD64 $GOOS${GOFLAGS##-modcacherw*}${GOCACHE##"$RUNNER_TEMP"/*}${GOMODCACHE##"$RUNNER_TEMP"/*}" = "auto v1 "
printf '#!/bin/sh\nexec %s "$@"\n' >"$6"
chmod +x "$6"
touch "$HOME/built"
`
	w.write(t, ".bin/go", fmt.Sprintf(goScript, j.goVersion, j.revision, tool))
	w.write(t, "download/go/bin/go", fmt.Sprintf(goScript, "go1.27.0", j.revision, tool))
	w.write(t, ".bin/uname", "#!/bin/sh\necho "+j.uname+"\n")
	w.write(t, ".bin/curl", fmt.Sprintf(`#!/bin/sh
case "%s $*" in "go1.20 "*" https://go.dev/dl/go1.27.0.linux-amd64.tar.gz") tar -czf - -C "$HOME/download" go ;; *) exit 22 ;; esac
`, j.goVersion))
	return w
}

// runActionScript runs a step's script with the step's own variables, and returns its outputs too.
func runActionScript(t *testing.T, w workspace, step actionStep, known actionValues) (code int, out string, outputs map[string]string) {
	t.Helper()
	file := setuptest.Write(t, filepath.Join(t.TempDir(), "output"), "")
	w.env = append(slices.Clip(w.env), "GITHUB_OUTPUT="+file)
	for variable, expression := range step.Env {
		w.env = append(w.env, variable+"="+known.expand(t, expression))
	}
	code, out = w.run(t, "bash", "set -o pipefail\n"+step.Run)
	outputs = map[string]string{}
	for line := range strings.Lines(string(setuptest.Read(t, file))) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		outputs[name] = value
	}
	return code, out, outputs
}

// actionValues has what expressions can name, such as inputs.target.
type actionValues map[string]string

var (
	actionValue     = regexp.MustCompile(`\$\{\{ (\S+) }}`)
	actionCondition = regexp.MustCompile(`^\$\{\{ (\S+) != '(.*)' }}$`)
)

func (v actionValues) get(t *testing.T, name string) string {
	t.Helper()
	value, ok := v[name]
	if !ok {
		t.Errorf("%s has no value", name)
	}
	return value
}

func (v actionValues) expand(t *testing.T, text string) string {
	t.Helper()
	return actionValue.ReplaceAllStringFunc(text, func(m string) string { return v.get(t, actionValue.FindStringSubmatch(m)[1]) })
}

// holds evaluates a step's condition, which may be empty.
func (v actionValues) holds(t *testing.T, condition string) bool {
	t.Helper()
	if condition == "" {
		return true
	}
	m := actionCondition.FindStringSubmatch(condition)
	if m == nil {
		t.Fatalf("the test cannot evaluate %s", condition)
	}
	return v.get(t, m[1]) != m[2]
}
