//go:build slow

package campaigntest

import (
	"context"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/corpus"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/tests/fuzztest"
)

// nights runs campaigns that share a corpus.
type nights struct {
	t      *testing.T
	corpus string
}

// run has the target get some commands alone, and returns the exit code and whether the reference was started.
func (n nights) run(seed uint64, build string, reference, target oracle.Driver, commands ...string) (code int, asked bool) {
	n.t.Helper()
	c := parse(n.t, strings.Replace(getFoo, "a GET foo\n", "a "+strings.Join(commands, "\n----\n\na ")+"\n", 1))
	c.Header.TargetOnly = true
	res := runner.Run(n.t.Context(), c, runner.Config{Target: target, Seed: 1, Mode: verdict.Strict})
	known, err := corpus.ReadInherited(n.corpus)
	o := options(n.t, quiet())
	o.Seed, o.Execs = seed, 1
	o.Triage = triage.Options{
		Oracle: fuzztest.BeforeStart(reference, func(context.Context, int) { asked = true }), Target: target, Times: 1, Parallel: 1,
		ReferenceKind: refkind.OtherBuild, ReduceBudget: time.Nanosecond, Memory: triage.Memory{Build: build, Inherited: known},
	}
	sum := run(n.t, finding{{Case: c, Kind: causekey.TargetCrash, Note: "gone", Result: res}}, o)
	if len(sum.Findings) != 1 || sum.Findings[0].Remembered == asked || err != nil {
		n.t.Fatalf("%v; asked %v: %+v", err, asked, sum.Findings)
	}
	return sum.ExitCode, asked
}

// The line is as a released campaign wrote it for this input.
func TestStoredInheritedFailuresAreRead(t *testing.T) {
	t.Parallel()
	n, input := nights{t, t.TempDir()}, []string{"GET bar", "GET foo"}
	if code, asked := n.run(0, "old", dying("FOO"), dying("FOO"), input...); code != 0 || !asked {
		t.Fatalf("the first night: exit code %d, asked %v", code, asked)
	}
	stored := t.TempDir()
	setuptest.Write(t, filepath.Join(stored, "inherited.txt"), "aa790058e87ffdd33e7d30c011c9db4d yes\n")
	if _, err := corpus.Merge(n.corpus, stored); err != nil {
		t.Fatal(err)
	}
	var checks []uint64
	for seed := range uint64(8) {
		if code, asked := n.run(seed, "old", dying("FOO"), dying("FOO"), input...); code != 0 {
			t.Errorf("seed %d: exit code %d", seed, code)
		} else if asked {
			checks = append(checks, seed)
		}
	}
	if len(checks) != 1 {
		t.Fatalf("of eight nights, %v have asked again", checks)
	}
	unchecked := checks[0] + 1
	for what, night := range map[string]func() (int, bool){
		"another build":   func() (int, bool) { return n.run(unchecked, "fixed", dying(), dying("FOO"), input...) },
		"an earlier step": func() (int, bool) { return n.run(unchecked, "old", dying("FOO"), dying("FOO", "BAR"), input...) },
		"another input": func() (int, bool) {
			return n.run(unchecked, "old", dying("FOO"), dying("FOO", "BAZ"), "GET bar", "GET baz")
		},
	} {
		if code, _ := night(); code != 1 {
			t.Errorf("%s, with the same signature: exit code %d", what, code)
		}
	}
	if code, _ := n.run(checks[0], "old", dying(), dying("FOO"), input...); code != 1 {
		t.Errorf("exit code %d, although the reference has survived the check", code)
	}
}
