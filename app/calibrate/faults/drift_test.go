//go:build slow

package faults

import (
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/cases"
	"github.com/slotdiff/slotdiff/harness/observe/ledger"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

// A hardened node answers drift as Redis does, records it once and falls back to strict mode. An ordinary redirect is no drift.
func TestDriftEndsHardenedMode(t *testing.T) {
	t.Parallel()
	cfg := runner.Config{Target: oracletest.Bundled(t), Seed: 1, Mode: verdict.Hardened, Pace: 10}
	for name, want := range map[string][]string{
		"asm/cross_slot_command":                      {"cross-slot-write", "cross-slot-drift"},
		"startup/replica_of_a_master_without_address": {"redirect-to-no-address", "redirect-drift"},
		"redirect/owner_at_the_own_address":           {"redirect-to-self", "redirect-drift"},
		"redirect/moved_after_claim":                  nil,
	} {
		text, err := cases.FS.ReadFile(name + scenario.Ext)
		if err != nil {
			t.Fatal(err)
		}
		c := casetest.Parse(t, name+scenario.Ext, string(text))
		res := runner.Run(t.Context(), c, cfg)
		records, err := ledger.Parse(res.Sides[verdict.Target].Ledgers["a"])
		if err != nil || res.Verdict != verdict.Pass {
			t.Fatalf("%s: %s %s, %v", name, res.Verdict, res.Cause, err)
		}
		var got []string
		for _, r := range records {
			got = slices.Concat(got, r.Unsafe, r.Evidence)
			if r.Action != "A2" || r.Fallback == "" {
				t.Errorf("%s: %+v", name, r)
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: the ledger has %v, want %v", name, got, want)
		}
	}
}
