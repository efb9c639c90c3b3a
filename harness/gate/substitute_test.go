//go:build slow

package gate_test

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/catalog"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

// The only Redis on the machine is a copy that calls itself 8.6.9 and has another error text.
func TestLaterRedisStandsIn(t *testing.T) {
	if !setuptest.InOwnProcess(t, nil) {
		return
	}
	argv := slices.Clone(oracletest.Binary(t).Argv)
	recorded := "cmd:" + strings.Join(argv, " ")
	program, text := &argv[len(argv)-1], []byte("don't hash to the same slot")
	data := setuptest.Read(t, *program)
	if !bytes.Contains(data, text) {
		t.Skipf("%s is a wrapper, which cannot be patched", *program)
	}
	data = bytes.ReplaceAll(bytes.ReplaceAll(data, text, bytes.ToUpper(text)), []byte("8.6.3"), []byte("8.6.9"))
	*program = setuptest.WriteProgram(t, filepath.Join(t.TempDir(), "redis-server"), data)
	setuptest.WriteProgram(t, filepath.Join(oracletest.DebianMovedOn(t), "redis-server"), "#!/bin/sh\nexec "+strings.Join(argv, " ")+` "$@"`)

	const changed = "redirect/crossslot_in_pipeline"
	cases, _, err := catalog.Select([]string{changed, "redirect/moved_after_claim"}, scenario.MixesListed)
	if err != nil {
		t.Fatal(err)
	}
	g, err := gate.New(gate.Options{NoProbe: true})
	if err != nil {
		t.Fatal(err)
	}
	s, err := g.Open(t.Context(), gate.Servers{Oracle: gate.DefaultOracle, Target: recorded})
	if err != nil {
		t.Fatal(err)
	}
	setuptest.CloseAtEnd(t, s)
	out := s.Run(t.Context(), cases, gate.Run{Seed: 1})
	for _, r := range out.Results {
		if r.Verdict != verdict.Pass {
			t.Errorf("%s: %s (%s)", r.Case, r.Verdict, r.Cause)
		}
	}
	sum := new(evidence.Summary)
	if err := s.Summarize(sum, out, false); err != nil || len(sum.Changed) != 1 || !strings.Contains(sum.Changed[changed], "SAME SLOT") {
		t.Errorf("the summary has the changes %q: %v", sum.Changed, err)
	}
	report := strings.Join(append(s.Notes(out, false), s.Fallback(gate.DefaultOracle)), "\n")
	for _, want := range []string{"redis 8.6.9 may have changed its answer in 1 case", changed + ": line ", "8.6.3 could not be had"} {
		if !strings.Contains(report, want) {
			t.Errorf("%q is not in:\n%s", want, report)
		}
	}
	named := "process:" + filepath.Join(os.Getenv("PATH"), "redis-server")
	if r := runOn(t, named, recorded, gate.Options{NoProbe: true}, cases[:1])[0]; r.Verdict != verdict.Fail {
		t.Errorf("a release that the user names does not decide alone: %s (%s)", r.Verdict, r.Changed)
	}
	for _, row := range []struct{ spec, ci string }{{"live", ""}, {"auto", "true"}, {"process", "true"}} {
		t.Setenv("CI", row.ci)
		if _, err := g.Open(t.Context(), gate.Servers{Oracle: row.spec, Target: recorded}); err == nil || !strings.Contains(err.Error(), "only 8.6.9") {
			t.Errorf("%+v takes the substitute: %v", row, err)
		}
	}
}
