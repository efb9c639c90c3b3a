package cause_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/step/matrix"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

// Options of different arguments are different causes, even if their answers differ alike, and a baseline can tell them apart.
func TestGainedOptions(t *testing.T) {
	c := casetest.Parse(t, "x.case", "node a\n----\nok\n\na columns A=own\n----\nok\n\na row XADD\n----\n* :1\n")
	row := c.StepList()[2]
	cells := matrix.SheetOf(c).Cells(row.Line)
	rejecting := func(words string) []string {
		answers := slices.Repeat([]string{":1"}, len(cells))
		for i := range cells {
			if slices.ContainsFunc(strings.Fields(words), func(w string) bool { return slices.Contains(cells[i].Call, w) }) {
				answers[i] = "-ERR syntax error"
			}
		}
		return matrix.Encode(cells, answers)
	}
	for rejected, want := range map[string][]string{
		"KEEPREF DELREF ACKED IDMPAUTO IDMP": {"KEEPREF DELREF ACKED", "IDMPAUTO IDMP"},
		"ACKED":                              {"ACKED"},
		"XADD":                               {""},
	} {
		step := verdict.Step{
			Line: row.Line, Text: row.Text(), Verdict: verdict.Fail,
			Oracle: &verdict.Answer{Lines: rejecting(rejected)}, Target: &verdict.Answer{Lines: rejecting("")},
		}
		var options, steps []string
		for _, v := range cause.Parts(c, &verdict.Result{Verdict: verdict.Fail, Steps: []verdict.Step{step}}, &step) {
			options, steps = append(options, v.Cell.Options), append(steps, v.Step)
		}
		if !slices.Equal(options, want) || len(slices.Compact(steps)) != len(want) {
			t.Errorf("without %s: options %q in the steps %q, want %q with a step each", rejected, options, steps, want)
		}
	}
}

// An option that makes a server redirect is not one that it rejects, whatever the code of its error.
func TestRedirectRejectsNoOption(t *testing.T) {
	c := casetest.Parse(t, "x.case", "node a\n----\nok\n\na columns A=own\n----\nok\n\na row SORT\n----\n* :1\n")
	row := c.StepList()[2]
	cells := matrix.SheetOf(c).Cells(row.Line)
	redirecting := func(slot string) *verdict.Answer {
		answers := slices.Repeat([]string{":1"}, len(cells))
		for i := range cells {
			if slices.Contains(cells[i].Call, "STORE") {
				answers[i] = "-ERR MOVED " + slot + " $p.addr"
			}
		}
		return &verdict.Answer{Lines: matrix.Encode(cells, answers)}
	}
	step := verdict.Step{Line: row.Line, Text: row.Text(), Verdict: verdict.Fail, Oracle: redirecting("1"), Target: redirecting("2")}
	causes := cause.Parts(c, &verdict.Result{Verdict: verdict.Fail, Steps: []verdict.Step{step}}, &step)
	if len(causes) != 1 || causes[0].Cell.Options != "" {
		t.Errorf("want one cause without options, got %+v", causes)
	}
}
