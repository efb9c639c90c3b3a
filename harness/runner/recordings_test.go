//go:build slow

package runner

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/witness/panel"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/faketest"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

const twoCommands = "node a\n----\nok\n\na GET x\n----\n:1\n\na GET y\n----\n:1\n"

func answering(x, y string) *faketest.Driver {
	return faketest.New(map[string]string{"GET X": x + "\r\n", "GET Y": y + "\r\n"})
}

// A reference that lacks a command cannot judge it, whether it is live or recorded.
func TestReferenceWithoutACommand(t *testing.T) {
	t.Parallel()
	const unknown = "-ERR unknown command 'GET'"
	laid := parseCase(t, twoCommands)
	laid.Header.Recorded = "valkey 9.1.2"
	st := laid.StepList()[1]
	st.Replaced, st.Expect = st.Expect, []string{unknown}
	live := answering(unknown, ":1")
	live.Product = "valkey"
	for _, tc := range []struct {
		x, y string
		want verdict.Verdict
	}{{unknown, ":1", verdict.Skip}, {":1", ":2", verdict.Skip}, {unknown, ":2", verdict.Fail}} {
		cfg := Config{Target: answering(tc.x, tc.y), Mode: verdict.Strict, SkipEnd: true}
		recorded := Run(t.Context(), laid, cfg)
		cfg.Oracle = live
		for _, res := range []*verdict.Result{recorded, Run(t.Context(), parseCase(t, twoCommands), cfg)} {
			if res.Verdict != tc.want || tc.want == verdict.Skip && !strings.HasPrefix(res.Cause, "needs GET, which valkey") {
				t.Errorf("the target says %s and %s: %s (%s), want %s", tc.x, tc.y, res.Verdict, res.Cause, tc.want)
			}
		}
	}
}

func TestAnyReference(t *testing.T) {
	t.Parallel()
	recordings := func(*scenario.Case) []*panel.Recording {
		return []*panel.Recording{
			{Server: oracle.RecordedRelease()},
			{Server: oracle.ParseShort("valkey 9.1.2"), Answers: map[int][]string{2: {":2"}, 3: {":2"}}},
		}
	}
	run := func(x, y string) *verdict.Result {
		return Run(t.Context(), parseCase(t, twoCommands), Config{Target: answering(x, y), Any: recordings, Mode: verdict.Strict, SkipEnd: true})
	}
	if res := run(":2", ":2"); res.Verdict != verdict.Pass || !slices.Equal(res.Agreeing, []string{"valkey 9.1.2"}) {
		t.Errorf("Valkey's answers: %s (%s), as %q", res.Verdict, res.Cause, res.Agreeing)
	}
	res := run(":2", ":1")
	if said := res.Steps[len(res.Steps)-1].References; res.Verdict != verdict.Fail || len(said) != 2 ||
		said[0].Servers[0] != "redis 8.6.3 (differs earlier)" || said[1].Lines[0] != ":2" {
		t.Errorf("half of each server's answers: %s (%s), and the references say %v", res.Verdict, res.Cause, said)
	}
}

// Steps before the end of a recording are compared, and recording the case again drops a mark that the server does not confirm.
func TestPartialRecording(t *testing.T) {
	t.Parallel()
	c := parseCase(t, twoCommands)
	c.Unrecorded, c.UnrecordedFrom, c.Inconsistent = panel.Inconsistent, 3, true
	for x, want := range map[string]verdict.Verdict{":1": verdict.Skip, ":2": verdict.Fail} {
		if res := Run(t.Context(), c, Config{Target: answering(x, ":9"), Mode: verdict.Strict}); res.Verdict != want {
			t.Errorf("%s: %s (%s), want %s", x, res.Verdict, res.Cause, want)
		}
	}
	valkey := answering(":2", ":1")
	valkey.Product = "valkey"
	var answers map[int][]string
	var end panel.End
	err := RecordUpTo(t.Context(), []*scenario.Case{c}, Config{Oracle: valkey}, 1, func(_ int, a map[int][]string, e panel.End) { answers, end = a, e })
	if err != nil || end != (panel.End{}) || len(answers) != 3 {
		t.Errorf("answers %v end with %v, %v; want all three", answers, end, err)
	}
}

func TestRecordFromAnotherReference(t *testing.T) {
	t.Parallel()
	valkey := answering(":7", ":7")
	valkey.Product = "valkey"
	for header, wantErr := range map[string]string{
		"": `add "reference: valkey"`, "reference: valkey-99\n\n": "names the reference valkey-99", "reference: valkey\n\n": "",
	} {
		out, _, err := Record(t.Context(), "x.case", []byte(header+twoCommands), valkey, 1)
		switch {
		case wantErr != "" && (err == nil || !strings.Contains(err.Error(), wantErr)):
			t.Errorf("%q: error %v, want %q", header, err, wantErr)
		case wantErr == "" && (err != nil || !strings.Contains(string(out), "recorded: valkey") || !strings.Contains(string(out), ":7")):
			t.Errorf("%q: %v\n%s", header, err, out)
		}
	}
}

func TestOtherProcessor(t *testing.T) {
	t.Parallel()
	for machine, want := range map[string]verdict.Verdict{"x86_64": verdict.Fail, "aarch64": verdict.Skip} {
		info := "os:Linux 6.1.0 " + machine + "\r\n"
		d := faketest.New(map[string]string{"GET X": ":2\r\n", "INFO SERVER": fmt.Sprintf("$%d\r\n%s\r\n", len(info), info)})
		if res := Run(t.Context(), casetest.Parse(t, "x.case", "needs: x86\n\n"+twoCommands), Config{Target: d, Mode: verdict.Strict}); res.Verdict != want {
			t.Errorf("%s: %s (%s), want %s", machine, res.Verdict, res.Cause, want)
		}
	}
}
