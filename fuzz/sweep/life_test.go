package sweep_test

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/sweep"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

// variantOf returns a case of the suite under some settings.
func variantOf(t *testing.T, name string, settings ...string) (*scenario.Case, error) {
	t.Helper()
	text, err := os.ReadFile("../../cases/" + name + scenario.Ext)
	if err != nil {
		t.Fatal(err)
	}
	c, err := scenario.Parse(name+scenario.Ext, text)
	if err != nil {
		t.Fatal(err)
	}
	return sweep.Variant(c, settings...)
}

// withKeys returns a case of the suite under both settings that add keys.
func withKeys(t *testing.T, name string) *scenario.Case {
	t.Helper()
	c, err := variantOf(t, name, "keys of every type", "keys")
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestVariantsWaitForTheFirstSync(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]struct{ replicas, before string }{
		"failover/partition_two_replicas": {":2", "cut a"},
		"mixed/manual_failover_forced":    {":1", "d CLUSTER FAILOVER FORCE"},
		"mixed/replica_migration":         {":1", "kill d"}, // two more replicas follow another master
	} {
		steps := withKeys(t, name).StepList()
		at := slices.IndexFunc(steps, func(st *scenario.Step) bool { return strings.HasPrefix(st.Text(), want.before) })
		if wait := steps[at-1]; !strings.Contains(wait.Text(), "WAIT ") || !slices.Equal(wait.Expect, []string{want.replicas}) {
			t.Errorf("%s: %q follows %q, which expects %q", name, want.before, wait.Text(), wait.Expect)
		}
	}
}

func TestAddedKeysSurviveAForcedFailover(t *testing.T) {
	t.Parallel()
	longtest.Slow(t)
	cfg := runner.Config{Oracle: oracletest.Redis(t), Target: oracletest.Bundled(t), Explore: true}
	c := withKeys(t, "mixed/manual_failover_forced")
	c.Sections = append(c.Sections, scenario.Section{Steps: []scenario.Step{{Actor: "a", Words: scenario.Words("DBSIZE")}}})
	res := runner.Run(t.Context(), c, cfg)
	if res.Verdict != verdict.Pass {
		t.Fatalf("%s: %s", res.Verdict, res.Cause)
	}
	if got := res.Steps[len(res.Steps)-1].Oracle.Given(); !slices.Equal(got, []string{":8"}) {
		t.Errorf("the master has %q keys, want the 8 that were added", got)
	}
}

// A wait without its condition would race with the node timeout.
func TestWaitForATimeoutKeepsItsCondition(t *testing.T) {
	t.Parallel()
	for name, applies := range map[string]bool{"state/pfail_in_majority_stays_ok": false, "redirect/moved_after_claim": true} {
		if _, err := variantOf(t, name, "a peer as its master"); (err == nil) != applies {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// A write would race with the end of the child, which changes the slot statistics.
func TestVariantsWaitForTheChildOfASnapshot(t *testing.T) {
	t.Parallel()
	reaped := func(st *scenario.Step) bool { return slices.Contains(st.Expect, "rdb_bgsave_in_progress:0") }
	for name, before := range map[string]string{
		"asm/lag_before_the_handoff":    "a INCR",
		"asm/stream_of_writes":          "a SET",
		"asm/import_buffers_the_stream": "", // a puppet sends the snapshot
	} {
		c, err := variantOf(t, name, "a function library")
		if err != nil {
			t.Fatal(err)
		}
		steps, next := c.StepList(), ""
		if at := slices.IndexFunc(steps, reaped); at >= 0 {
			next = steps[at+1].Text()
		}
		if !strings.HasPrefix(next, before) || (next == "") != (before == "") {
			t.Errorf("%s: the wait is before %q, want %q", name, next, before)
		}
	}
}
