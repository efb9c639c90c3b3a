//go:build slow

package conformance_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/conformance"
	"github.com/slotdiff/slotdiff/internal/setuptest"
)

const optionsVar = "SLOTDIFF_TEST_OPTIONS"

// inCI ends the options of a row that runs as in a CI job.
const inCI = `, "Seed": 7`

// flakyServer gives the first node a that it starts a memory limit.
const flakyServer = `for conf; do :; done
case "$conf" in
*/a.*) if mkdir "$ONCE" 2>/dev/null; then echo 'maxmemory 1mb' >>"$conf"; fi ;;
esac
exec "$SLOTNODE" "$conf"
`

// crashingServer crashes at its start if its nodes.conf or its configuration matches its first argument.
const crashingServer = `for conf; do :; done
if grep -qs "$1" nodes.conf "$conf"; then printf 'panic: secret\n\ngoroutine 1 [running]:\nmain.f()\n\t/f.go:1 +0x1\n'; exit 2; fi
exec "$SLOTNODE" "$conf"
`

// The library applies the rules of the command line. Each row runs in a child process, because some must fail.
func TestRules(t *testing.T) {
	if text := os.Getenv(optionsVar); text != "" {
		var o conformance.Options
		setuptest.Decode(t, []byte(text), &o)
		t.Setenv("CI", strconv.FormatBool(strings.Contains(text, inCI)))
		conformance.Run(t, o)
		return
	}
	dir := t.TempDir()
	node := setuptest.Build(t, dir, "../../cmd/slotnode")
	for name, text := range map[string]string{
		"flaky.sh":    flakyServer,
		"limit.case":  strings.Replace(wrong, "a PING\n----\n+GNOP", "a CONFIG GET maxmemory\n----\n*2\n  \"maxmemory\"\n  \"0\"", 1),
		"wrong.case":  wrong,
		"crash.sh":    crashingServer,
		"right.case":  strings.Replace(wrong, "+GNOP", "+PONG", 1),
		"hidden.case": "node a\n----\nok\n\na DEBUG SEGFAULT\n----\n+OK\n",
		"stray.txt":   "skip | server/* | a test\n",
		"strict.txt":  "ok mode=strict | divergence PING: +PONG, not +GNOP | a test\n",
		"skip.txt":    "skip | *.case | a test\n",
	} {
		setuptest.Write(t, filepath.Join(dir, name), text)
	}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	const flaky, plain = `"Target": "cmd:sh ./flaky.sh", "Cases": ["limit.case"]`, `"Target": "cmd:./slotnode", "Cases": ["wrong.case"]`
	const crashes, inProbe = `"Target": "cmd:./slotnode", "Cases": ["hidden.case"]`, `"Target": "cmd:sh ./crash.sh 5107d1ff", "Cases": ["right.case"]`
	for _, tc := range []struct {
		options string
		passes  bool
		prints  string
	}{
		{flaky, false, "limit.case is flaky [strict]: fail: line 14"},
		{flaky + `, "FailFlaky": true`, false, `+  "1048576"`},
		{flaky + `, "Retries": -1`, false, `+  "1048576"`},
		{plain + `, "Baseline": "redis-8.0", "Baselines": ["strict.txt"]`, true, "PASS"},
		{plain + `, "Baseline": "strict.txt", "Mode": "both"`, false, "hardened"},
		{plain + `, "Baseline": "skip.txt"`, false, "nothing was compared"},
		{inProbe, false, "failed in the probe of features"},
		{inProbe + `, "Baseline": "stray.txt"`, true, "PASS"},
		{inProbe + inCI, false, "may have shipped: 1"},
		{crashes, false, "DEBUG SEGFAULT"},
		{crashes + inCI, false, "may have shipped: 1"},
		{plain + `, "Mode": "lax"`, false, "Options.Mode lax: want strict"},
	} {
		cmd := exec.CommandContext(t.Context(), self, "-test.run=^TestRules$")
		cmd.Dir = dir
		cmd.Env = append(os.Environ(), optionsVar+"={"+tc.options+"}", "SLOTNODE="+node, "ONCE="+filepath.Join(t.TempDir(), "once"))
		out, err := cmd.CombinedOutput()
		if strings.Contains(tc.options, inCI) && regexp.MustCompile(`hidden|SEGFAULT|secret|probe`).Match(out) {
			t.Errorf("%s: a CI job names the crash\n%s", tc.options, out)
		}
		if (err == nil) != tc.passes || !strings.Contains(string(out), tc.prints) {
			t.Errorf("%s: %v; want passes=%v and %q\n%s", tc.options, err, tc.passes, tc.prints, out)
		}
	}
}
