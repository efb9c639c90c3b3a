package gate_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/harness/catalog"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

func runOn(t *testing.T, reference, target string, o gate.Options, cases []*scenario.Case) []*verdict.Result {
	t.Helper()
	o.Retries = 1
	g, err := gate.New(o)
	if err != nil {
		t.Fatal(err)
	}
	s, err := g.Open(t.Context(), gate.Servers{Oracle: reference, Target: target})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	return s.Run(t.Context(), cases, gate.Run{Seed: 1}).Results
}

// Each case of the fixes profile fails on the servers that the table lists for its bug, and passes on those that have the fix.
func TestFixesProfile(t *testing.T) {
	longtest.Rotate(t)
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
	longtest.Rotate(t)
	t.Parallel()
	oracletest.Release(t, "valkey", "9.1")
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
		{"recorded:any", nil, []verdict.Verdict{skip, fail, fail, pass, pass}},
		{"recorded:any", nil, []verdict.Verdict{skip, fail, fail, pass, pass, skip}},
		{"recorded", []string{"valkey-9.1"}, []verdict.Verdict{skip, fail, known, known, known, skip}},
	} {
		t.Run(tc.reference, func(t *testing.T) {
			t.Parallel()
			selected := slices.DeleteFunc(slices.Clone(cases), func(c *scenario.Case) bool { return slices.Index(names, c.Name()) >= len(tc.want) })
			results := runOn(t, tc.reference, "valkey@9.1", gate.Options{Baselines: tc.baselines}, selected)
			for _, r := range results {
				want := tc.want[slices.Index(names, r.Case)]
				if r.Verdict != want || r.FailsAsNotRun() || want == fail && r.Causes[len(r.Causes)-1].Bug == "" {
					t.Errorf("%s: %s (%s, %v), want %s", r.Case, r.Verdict, r.Cause, r.Causes, want)
				}
			}
		})
	}
}

// Valkey's own cases run on a target that speaks its dialect, whatever the reference is, and on no other. A mixed case has one cause, and a
// puppet leaves out the secret.
func TestDialectsDecideWhatRuns(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	oracletest.Release(t, "valkey", "9.1")
	oracletest.Binary(t)
	own, err := catalog.Valkey()
	if err != nil {
		t.Fatal(err)
	}
	names := []string{"valkey/migrateslots_arguments", "valkey/second_meet_of_a_handshake", "gossip/smaller_secret_wins"}
	cases, _, err := catalog.Select(names, scenario.MixesListed, own...)
	if err != nil {
		t.Fatal(err)
	}
	const pass, skip, fail = verdict.Pass, verdict.Skip, verdict.Fail
	for _, tc := range []struct {
		reference, target string
		want              []verdict.Verdict
	}{
		{"recorded", "bundled", []verdict.Verdict{skip, skip, pass}},
		{"process", "valkey@9.1", []verdict.Verdict{pass, pass, fail}},
		{"recorded:valkey-9.1", "valkey@9.1", []verdict.Verdict{pass, pass, pass}},
	} {
		t.Run(tc.reference, func(t *testing.T) {
			t.Parallel()
			for _, r := range runOn(t, tc.reference, tc.target, gate.Options{}, cases) {
				if want := tc.want[slices.Index(names, r.Case)]; r.Verdict != want || r.TargetFailed() {
					t.Errorf("%s: %s (%s), want %s", r.Case, r.Verdict, r.Cause, want)
				}
			}
		})
	}
	t.Run("mixed", func(t *testing.T) {
		t.Parallel()
		mixed, _, err := catalog.Select([]string{"mixed/*"}, scenario.MixesListed)
		if err != nil {
			t.Fatal(err)
		}
		for _, r := range runOn(t, "process", "valkey@9.1", gate.Options{}, mixed[:2]) {
			if !r.FailsAsNotRun() || len(r.Causes) != 1 || r.Causes[0].Key != "lacks the oracle's dialect of the bus" {
				t.Errorf("%s: %s (%v)", r.Case, r.Verdict, r.Causes)
			}
		}
	})
}

// Every case of the valkey profile is valid, and is recorded from Valkey.
func TestValkeyCasesAreRecorded(t *testing.T) {
	cases, err := catalog.Valkey()
	if err != nil || len(cases) == 0 {
		t.Fatalf("%d cases, %v", len(cases), err)
	}
	for _, c := range cases {
		unrecorded := slices.ContainsFunc(c.StepList(), func(s *scenario.Step) bool { return s.Expect == nil })
		if err := verb.Check(c); err != nil || unrecorded || c.Header.Reference != "valkey-9" || c.Header.Recorded != "valkey 9.1.2" {
			t.Errorf("%s: %v; reference %q, recorded from %q", c.Name(), err, c.Header.Reference, c.Header.Recorded)
		}
	}
}

// A case counts as excused by a bug of the reference only if that is why it was skipped, whatever another reason says.
func TestNotesCountBugsOfTheReference(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	cases, _, err := catalog.Select([]string{"regress/spublish_without_shard_ids", "keys/mixed_slots_when_down"}, scenario.MixesListed)
	if err != nil {
		t.Fatal(err)
	}
	g, err := gate.New(gate.Options{NoProbe: true})
	if err != nil {
		t.Fatal(err)
	}
	s, err := g.Open(t.Context(), gate.Servers{Oracle: "recorded:valkey-9.1", Target: "bundled"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	out := s.Run(t.Context(), cases, gate.Run{Seed: 1, Skip: func(*scenario.Case) string { return "the reference fails here: or so" }})
	bug := bugs.InCase("regress/spublish_without_shard_ids")[0].Name
	if notes := strings.Join(s.Notes(out, false), "\n"); !strings.Contains(notes, "fails in them: 1 (known bugs: "+bug+")") {
		t.Errorf("the notes do not name the bug once:\n%s", notes)
	}
	sum := &evidence.Summary{Cases: []evidence.CaseEntry{evidence.Entry(out.Results[0], "", nil), evidence.Entry(out.Results[1], "", nil)}}
	if out.Results[0].Case != "regress/spublish_without_shard_ids" {
		slices.Reverse(sum.Cases)
	}
	if err := s.Summarize(sum, out, false); err != nil || sum.Cases[0].ReferenceBugs != 1 || sum.Cases[1].ReferenceBugs != 0 {
		t.Errorf("the summary counts %d and %d bugs: %v", sum.Cases[0].ReferenceBugs, sum.Cases[1].ReferenceBugs, err)
	}
}

// Valkey's answers lack the cells of the matrix that trigger its bugs. Its built-in baseline leaves out those, counts them, and no others.
func TestBuiltInBaselineLeavesOutOnlyUnrecordedCells(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	oracletest.Release(t, "valkey", "9.1")
	oracletest.Release(t, "redis", "7.0")
	oracletest.Binary(t)
	sheet, list := builtIn(t, "matrix/foreign_slot"), gate.Options{Baselines: []string{"valkey-9.1"}}
	for _, reference := range []string{"recorded", "process"} {
		r := runOn(t, reference, "valkey@9.1", list, sheet)[0]
		if r.Verdict != verdict.Known || r.Grids[len(r.Grids)-1].Cells[outcome.Held] == 0 {
			t.Errorf("against %s: %s (%s)", reference, r.Verdict, r.Cause)
		}
	}
	if r := runOn(t, "recorded", "redis@7.0", list, sheet)[0]; r.Verdict != verdict.Fail {
		t.Errorf("a server that answers like neither: %s (%s)", r.Verdict, r.Cause)
	}
}
