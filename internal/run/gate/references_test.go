package gate_test

import (
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/sides"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/reference/bugs"
	"github.com/slotdiff/slotdiff/internal/run/catalog"
	"github.com/slotdiff/slotdiff/internal/run/gate"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

func runOn(t *testing.T, reference, target string, o gate.Options, cases []*scenario.Case) []*verdict.Result {
	t.Helper()
	o.Retries = 1
	g, err := gate.New(o)
	if err != nil {
		t.Fatal(err)
	}
	s, err := g.Open(t.Context(), sides.Options{Oracle: reference, Target: target})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	return s.Run(t.Context(), cases, gate.Run{Seed: 1}).Results
}

// Each case of the fixes profile fails on the servers that the table lists for its bug, and passes on those that have the fix.
func TestFixesProfile(t *testing.T) {
	t.Parallel()
	cases, err := bugs.FixCases()
	if err != nil {
		t.Fatal(err)
	}
	for product, version := range map[string]string{"redis": "8.6", "valkey": "9.1"} {
		t.Run(product, func(t *testing.T) {
			t.Parallel()
			server := oracletest.Server(t, product, version)
			id := server.Identity()
			g, err := gate.New(gate.Options{})
			if err != nil {
				t.Fatal(err)
			}
			for _, r := range g.On(server).Run(t.Context(), cases, gate.Run{Seed: 1}).Results {
				b := bugs.InCase(r.Case)[0]
				if b.Affects(id) && (r.Verdict != verdict.Fail || r.Causes[0].Bug != b.Name) || !b.Affects(id) && r.Verdict != verdict.Pass {
					t.Errorf("%s: %s (%s), and the table lists %s in %s", r.Case, r.Verdict, r.Cause, b.Name, b.In)
				}
			}
		})
	}
}

// Valkey under each way of naming its own answers. The cases show a command that it lacks, a crash, a bug of its own, a bug of Redis, a
// plain difference, and a feature that it lacks although no command of the case is refused.
func TestValkeyAgainstItsAnswers(t *testing.T) {
	t.Parallel()
	oracletest.Server(t, "valkey", "9.1")
	names := []string{
		"asm/import_ranges_that_touch", "regress/spublish_without_shard_ids", "keys/mset_without_last_value", "cron/lost_link_of_a_handshake",
		"admin/setslot_has_no_timeout_option", "asm/replica_misses_a_failed_import",
	}
	cases, _, err := catalog.Select(names, scenario.MixesListed)
	if err != nil {
		t.Fatal(err)
	}
	const pass, skip, fail, known = verdict.Pass, verdict.Skip, verdict.Fail, verdict.Known
	for _, tc := range []struct {
		reference string
		baselines []string
		want      []verdict.Verdict
	}{
		{"valkey@9.1", nil, []verdict.Verdict{skip, skip, pass, pass, pass, skip}},
		{"recorded:valkey-9.1", nil, []verdict.Verdict{skip, skip, pass, pass, pass, skip}},
		{"recorded:any", nil, []verdict.Verdict{skip, fail, fail, pass, pass, skip}},
		{"recorded", []string{"valkey-9.1"}, []verdict.Verdict{skip, fail, known, known, known, skip}},
	} {
		t.Run(tc.reference, func(t *testing.T) {
			t.Parallel()
			results := runOn(t, tc.reference, "valkey@9.1", gate.Options{Baselines: tc.baselines}, cases)
			for _, r := range results {
				want := tc.want[slices.Index(names, r.Case)]
				if r.Verdict != want || r.FailsAsNotRun() || want == fail && r.Causes[len(r.Causes)-1].Bug == "" {
					t.Errorf("%s: %s (%s, %v), want %s", r.Case, r.Verdict, r.Cause, r.Causes, want)
				}
			}
		})
	}
}
