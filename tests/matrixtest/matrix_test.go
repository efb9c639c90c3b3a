package matrixtest

import (
	"io/fs"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slotdiff/slotdiff/cases"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/matrix"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

// recordedRow is a row of a built-in sheet.
type recordedRow struct {
	sheet   *scenario.Case
	step    *scenario.Step
	cells   []matrix.Cell
	answers []string
}

var recordedRows = sync.OnceValues(func() (rows []recordedRow, err error) {
	dir, err := fs.Sub(cases.FS, "matrix")
	if err != nil {
		return nil, err
	}
	sheets, err := scenario.Load(dir)
	for _, c := range sheets {
		sheet := matrix.SheetOf(c)
		for _, st := range c.Steps() {
			if cells := sheet.Cells(st.Line); cells != nil {
				rows = append(rows, recordedRow{c, st, cells, matrix.Decode(cells, st.Expect)})
			}
		}
	}
	return rows, err
})

func rows(t *testing.T) []recordedRow {
	t.Helper()
	all, err := recordedRows()
	if err != nil || len(all) == 0 {
		t.Fatal(len(all), err)
	}
	return all
}

// Every cell has an answer of Redis, and the compact form loses none.
func TestRecordedBlocks(t *testing.T) {
	for _, r := range rows(t) {
		if diff := cmp.Diff(r.step.Expect, matrix.Encode(r.cells, r.answers)); diff != "" {
			t.Errorf("%s:%d: %s", r.sheet.Path, r.step.Line, diff)
		}
		if slices.ContainsFunc(r.answers, func(a string) bool { return a == "" || a == "nothing" || a == "closed" || a[0] == '!' }) {
			t.Errorf("%s:%d: a cell has no reply: %q", r.sheet.Path, r.step.Line, r.step.Expect)
		}
	}
}

// The keys are where the columns say, and the calls are of every kind.
func TestCells(t *testing.T) {
	answers := map[string]string{}
	for _, r := range rows(t) {
		for i, c := range r.cells {
			if c.Call != nil {
				answers[r.sheet.Name()+" "+c.Column.Name+" "+matrix.Spell(c.Row.Calls[c.Number-1])] = r.answers[i]
			}
		}
	}
	for cell, want := range map[string]string{
		"own_slot own GET @k":                                            "$-1",
		"own_slot own+keys GET @k":                                       `"1"`,
		"two_slots two-slots MGET @k @k":                                 "-CROSSSLOT ",
		"foreign_slot foreign GET @k":                                    "-MOVED 15495 ",
		"unassigned_slot unassigned GET @k":                              "-CLUSTERDOWN Hash slot",
		"cluster_down own GET @k":                                        "-CLUSTERDOWN The cluster",
		"open_slots migrating GET @k":                                    "-ASK 3168 ",
		"open_slots migrating+first-key MGET @k @k":                      "-TRYAGAIN ",
		"open_slots importing+keys+plain GET @k":                         "-MOVED 11298 ",
		"open_slots importing+asking+keys+options GET @k":                `"1"`,
		"open_slots migrating+keys COPY @k @k DB":                        "-ERR syntax",
		"open_slots migrating+keys COPY @k @k REPLACE DB 1":              "-ERR DB index",
		"replica own+options GET @k":                                     "-MOVED 3300 ",
		"replica own+readonly+keys GET @k":                               `"1"`,
		"loading own+readonly+plain GET @k":                              "-LOADING ",
		"transaction foreign+multi+plain GET @k":                         "-MOVED 15495 $p.addr\t-EXECABORT",
		"script foreign+script+plain GET @k":                             "-ERR Script attempted",
		"resp3 own+resp3+options GET @k":                                 "_",
		"directives own CONFIG SET hz -1":                                "-ERR CONFIG SET failed",
		"directives own CONFIG SET hz @max":                              "+OK\t*2\t  \"hz\"\t  \"500\"",
		"other_clients own+beside+options CLIENT KILL TYPE PUBSUB":       ":<any>\tSSUBSCRIBE: closed",
		"other_clients own+beside+multi+options CLIENT KILL TYPE PUBSUB": "not sent: the reference has bug client-kill-in-a-transaction",
		`own_slot own+keys XPENDING @k "x\r\n\xff\x00y"`:                 `-"NOGROUP `,
	} {
		if got := answers[cell]; !strings.HasPrefix(got, want) {
			t.Errorf("%s: got %q, want %q", cell, got, want)
		}
	}
}

// What happens to another client is blamed on its command, unless the call's own reply differs too.
func TestBlame(t *testing.T) {
	row, _ := matrix.Find("GET", nil)
	columns, _ := matrix.ParseColumns([]string{"A=own+beside"})
	cell := matrix.Cells(row, columns, 1)[0]
	for answer, want := range map[string]string{"$-1\tBLPOP: closed": "BLPOP *2 closed", ":1\tBLPOP: closed": "GET $-1 :1"} {
		if command, right, wrong := cell.Blame("$-1", answer); command+" "+right[0]+" "+wrong[0] != want {
			t.Errorf("%q: %s, %q, %q; want %s", answer, command, right, wrong, want)
		}
	}
}

// A cell gets the same answer from Redis in a case of its own. One cell stands for those with the same situation and kind of answer.
func TestSinglesReplay(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	oracletest.Release(t, "redis", "8.6")
	var singles []*scenario.Case
	seen := map[string]bool{}
	for _, r := range rows(t) {
		for i, c := range r.cells {
			kind := r.sheet.Path + string(c.Column.Letter)
			if !strings.HasPrefix(r.answers[i], "-") {
				kind += " served"
			}
			if strings.Contains(r.answers[i], "\tBLPOP: ") {
				kind += " disturbs"
			}
			if !seen[kind] && !matrix.IsHeld(r.answers[i]) && !strings.HasPrefix(r.sheet.Path, "loading") && c.Row.Name >= "B" {
				seen[kind] = true
				single := matrix.Single(r.sheet, r.step.Line, i, r.answers)
				singles = append(singles, casetest.Parse(t, single.Path, string(scenario.Format(single))))
			}
		}
	}
	cfg := runner.Config{Oracle: oracletest.Redis(t), Seed: 1, Mode: verdict.Strict, SkipEnd: true}
	for _, res := range runner.RunAll(t.Context(), singles, cfg, 32, runner.Events{}) {
		if res.Verdict != verdict.Pass {
			t.Errorf("%s: %s\n%s", res.Verdict, res.Cause, res.CaseText)
		}
	}
}
