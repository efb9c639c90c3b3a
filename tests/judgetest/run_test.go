//go:build slow

package judgetest

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/runner/suite"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/tests/casetest"
	"github.com/slotdiff/slotdiff/tests/faulty"
)

// runCases runs copies of a case as slotdiff run does by default, with a healthy server as the reference.
func runCases(t *testing.T, text string, copies int, target oracle.Driver) (counts outcome.Counts, causes string) {
	reference, _ := start(t, faulty.Server{Trigger: "never"}, faulty.Healthy)
	cfg := runner.Config{
		Oracle: reference, Target: target, Seed: 1, Mode: verdict.Strict, Snapshot: true, Probed: new(runner.Probed),
		Again: &suite.Retry{Plays: gate.DefaultRetries},
	}
	cases := slices.Repeat([]*scenario.Case{casetest.Parse(t, "x.case", text)}, copies)
	for _, r := range runner.RunAll(t.Context(), cases, cfg, 1, runner.Events{}) {
		counts.Merge(r.Counts())
		causes += r.Cause + r.Flaky()
	}
	return counts, causes
}

func TestCalibrationOfRun(t *testing.T) {
	text := "node a\n----\nok\n" + strings.Repeat("\na ECHO x\n----\n\"x\"\n\na ECHO\n----\n-ERR wrong number of arguments for 'echo' command\n", 8)
	for _, k := range kinds {
		t.Run(string(k), func(t *testing.T) {
			if k == faulty.Hang || k == faulty.Slow {
				longtest.Skip(t)
			}
			t.Parallel()
			target, hasOccurred := start(t, faulty.Server{Trigger: "ECHO", Late: 16, From: "-ERR wrong", To: "-ERR wrung", Every: 39}, k)
			counts, causes := runCases(t, text, 5, target)
			if code := counts.ExitCode(outcome.Policy{}); hasOccurred() == (k == faulty.Healthy) || !slices.Contains(exitCodes(k), code) {
				t.Errorf("the fault has occurred: %t; exit code %d, want %v\n%+v\n%s", hasOccurred(), code, exitCodes(k), counts, causes)
			}
		})
	}
}

// Whichever reply of the target is dropped, garbled or delayed, be it to a step or to a query of the harness, the counts show it.
func TestNoReplyGoesUnnoticed(t *testing.T) {
	const text = "node a\n----\nok\n\na CLUSTER ADDSLOTSRANGE 0 16383\n----\n+OK\n\nwait a within=10s\nSET k v\n----\n+OK\n\na GET k\n----\n\"v\"\n"
	settings := func(reply int64) faulty.Server { return faulty.Server{Trigger: "\r\nGET\r\n$1\r\nk", Reply: reply} }
	// From GET on, a healthy run gets at least that many replies: to the step, the invariants, the snapshot and the checks at the end.
	const replies = 25
	random := rand.New(rand.NewPCG(1, 2))
	for _, k := range []faulty.Kind{faulty.Garbles, faulty.Drops, faulty.Delays} {
		for i, n := range random.Perm(replies) {
			t.Run(fmt.Sprint(k, " ", n+1), func(t *testing.T) {
				if i > 2 || k != faulty.Garbles && i > 0 {
					longtest.Skip(t)
				}
				t.Parallel()
				target, hasOccurred := start(t, settings(int64(n+1)), k)
				counts, _ := runCases(t, text, 1, target)
				noticed := counts.ExitCode(outcome.Policy{}) != outcome.ExitOK || counts.Has(outcome.Late) || counts.Has(outcome.Settled)
				if !hasOccurred() || !noticed {
					t.Errorf("the fault has occurred: %t; %+v", hasOccurred(), counts)
				}
			})
		}
	}
	target, _ := start(t, settings(math.MaxInt64), faulty.Garbles)
	if counts, causes := runCases(t, text, 1, target); counts.ExitCode(outcome.Policy{}) != outcome.ExitOK || counts.Has(outcome.Settled) {
		t.Errorf("a healthy target: %+v\n%s", counts, causes)
	}
}
