//go:build slow

package commands

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/tests/fuzztest"
)

// refusing returns a build whose servers refuse a command of the set-up: the first that starts, or all.
func refusing(d oracle.Driver, always bool) oracle.Driver {
	return fuzztest.StartWith(d, func(ctx context.Context, spec oracle.NodeSpec, n int) (oracle.Node, error) {
		if always || n == 1 {
			spec.Directives = append(slices.Clip(spec.Directives), [2]string{"user", "default on nopass ~* &* +@all -cluster|addslotsrange"})
		}
		return d.Start(ctx, spec)
	})
}

// A refusal costs its episode, and the campaign goes on.
func TestJudgeRulesOnARefusedSetUp(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	d := oracletest.Redis(t)
	for name, tc := range map[string]struct {
		always   bool
		refused  int
		want     outcome.Outcome
		exitCode int
	}{
		"once":   {false, 1, outcome.Unconfirmed, outcome.ExitInconclusive},
		"always": {true, 2, outcome.Different, outcome.ExitDifferent},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			target := refusing(d, tc.always)
			e := unprobedEngine(t, Options{Oracle: d, Target: target, ReferenceKind: refkind.OtherBuild, Commands: 500, ShrinkBudget: -1})
			opts := campaign.Options{Seed: 1, Execs: 2, Dir: t.TempDir(), Serial: true}
			opts.Triage = triage.Options{Oracle: d, Target: target, ReferenceKind: refkind.OtherBuild, ReduceBudget: time.Nanosecond}
			sum, err := campaign.Run(t.Context(), &ofSceneSeed{Engine: e}, opts)
			if err != nil {
				t.Fatal(err)
			}
			if len(sum.Findings) != 1 || sum.Findings[0].Outcome() != tc.want || sum.ExitCode != tc.exitCode {
				var report strings.Builder
				sum.WriteText(&report)
				t.Fatalf("want %s and exit code %d, got %d:\n%s", tc.want, tc.exitCode, sum.ExitCode, &report)
			}
			if totals := sum.Totals; totals.Episodes != 2 || totals.Facts[outcome.AfterFailure] != tc.refused || (totals.Commands == 0) != tc.always {
				t.Errorf("%d episodes, %d commands, facts %s", totals.Episodes, totals.Commands, totals.Facts)
			}
		})
	}
}

// The probe gives up the best layout only for a refusal that has come before, and each refusal is a candidate.
func TestOneRefusalKeepsTheLayout(t *testing.T) {
	t.Parallel()
	d := oracletest.Redis(t)
	for _, always := range []bool{false, true} {
		e := newEngine(t, Options{Oracle: d, Target: refusing(d, always), ReferenceKind: refkind.OtherBuild})
		e.bed.bind(t.Context())
		if _, err := e.chooseLayout(t.Context()); err == nil || len(e.queued) != 1 || e.bed.layout != cmdgen.LayoutPuppets {
			t.Fatalf("the first refusal gives %v, %d candidates and layout %d", err, len(e.queued), e.bed.layout)
		}
		_, err := e.chooseLayout(t.Context())
		if kept := err == nil && e.bed.layout == cmdgen.LayoutPuppets; kept == always || (len(e.queued) > 1) != always {
			t.Errorf("always is %t: the next probe gives %v, %d candidates and layout %d", always, err, len(e.queued), e.bed.layout)
		}
	}
}
