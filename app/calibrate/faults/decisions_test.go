package faults

import (
	"os"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/observe/ledger"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

// known names the differences of a run, and accepts none.
func known(_ *scenario.Case, _ *verdict.Result, step *verdict.Step) []verdict.Cause {
	return []verdict.Cause{{Key: step.Text, Line: step.Line}}
}

// The bundled node survives in both modes what ends, hangs or corrupts Redis, and serves its clients. In strict mode its log says what was done
// about it. In hardened mode its ledger does: an allowed defense, or none where slots, roles or a failover would diverge.
func TestFindings(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	cases := casetest.Load(t, os.DirFS("../../../fixtures/findings"))
	target := oracletest.Bundled(t)
	for _, mode := range []string{verdict.Strict, verdict.Hardened} {
		cfg := runner.Config{Target: target, Seed: 1, Mode: mode, Pace: 10, Causes: known}
		for _, res := range runner.RunAll(t.Context(), cases, cfg, 16, runner.Events{}) {
			for _, st := range res.Steps {
				if st.Target.Fault != nil {
					t.Errorf("%s [%s]: %s: %s", res.Case, mode, st.Target.Fault.Subject(), st.Target.Fault.Detail)
				}
			}
			// What Redis says after it has freed a replica of a master comes of the freed memory.
			if res.Verdict == verdict.Fail && !(mode == verdict.Strict && res.Case == "roleless_replica") {
				t.Errorf("%s [%s]: %s", res.Case, mode, res.Cause)
			}
			side := res.Sides[verdict.Target]
			if mode == verdict.Strict {
				if log := side.NodeLogs["a"]; !strings.Contains(log, ", failed closed: ") &&
					!strings.Contains(log, ", done as Redis does: ") || len(side.Ledgers) > 0 {
					t.Errorf("%s [%s]: the log does not say what was done:\n%s", res.Case, mode, log)
				}
				continue
			}
			records, err := ledger.Parse(side.Ledgers["a"])
			if err != nil || len(records) == 0 {
				t.Errorf("%s [%s]: %d records, %v", res.Case, mode, len(records), err)
				continue
			}
			if first := &records[0]; first.Defends() != (StateOf(res.Case, true) == S1) {
				t.Errorf("%s [%s]: in state %s the node decides for %s, %v", res.Case, mode, StateOf(res.Case, true), first.Action, first.Classes)
			}
		}
	}
}

// The windows that are printed are those of the node: quiet ones, then two that are breached and end the defenses.
func TestWindows(t *testing.T) {
	longtest.Slow(t)
	c, err := WindowsCase()
	if err != nil {
		t.Fatal(err)
	}
	res := runner.Run(t.Context(), c, runner.Config{Target: oracletest.Bundled(t), Seed: 1, Mode: verdict.Hardened, Pace: 10, Causes: known})
	d := &Decisions{}
	if err := d.AddWindows(res); err != nil {
		t.Fatal(err)
	}
	var b strings.Builder
	if err := d.WriteText(&b); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"1       100       0", "3       100       1  breached", "4       100       1  breached", "fell back to strict mode: 2 windows in a row were breached"} {
		if !strings.Contains(b.String(), want) {
			t.Errorf("no %q in\n%s", want, b.String())
		}
	}
}

// A case counts by the most severe action, and an unsafe one that was let through is named.
func TestDecisions(t *testing.T) {
	d := &Decisions{}
	add := func(name, text string, s State) {
		res := &verdict.Result{Case: name, Sides: map[verdict.Source]*verdict.Side{verdict.Target: {Ledgers: map[string][]byte{"a": []byte(text)}}}}
		if err := d.Add(res, s); err != nil {
			t.Error(err)
		}
	}
	const a1, a2 = `{"seq":1,"action":"A1"}` + "\n", `{"seq":2,"action":"A2"}` + "\n"
	add("quiet", "", S0)
	add("defended", a1, S1)
	add("refused", a1+a2, S2)
	add("let through", a1, S2)
	if want := [3][3]int{{1, 0, 0}, {0, 1, 0}, {0, 1, 1}}; d.Matrix != want || len(d.Missed) != 1 || d.Missed[0] != "let through" {
		t.Errorf("%v, missed %v", d.Matrix, d.Missed)
	}
}
