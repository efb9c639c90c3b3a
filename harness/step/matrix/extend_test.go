package matrix_test

import (
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/cases"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/matrix"
)

func TestExtendAddsEachRowOfACommandOnce(t *testing.T) {
	const path = "matrix/own_slot.case"
	text, err := cases.FS.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	sheet, err := scenario.Parse(path, text)
	if err != nil {
		t.Fatal(err)
	}
	for _, count := range []string{"1", "-1", "1"} {
		row := &matrix.Row{Name: "NEWCARD", Options: 1, Type: "set", Calls: [][]string{{"NEWCARD", count, matrix.Key}}}
		sheet = matrix.Extend(sheet, []*matrix.Row{row})
	}
	added := slices.DeleteFunc(slices.Clone(sheet.StepList()), func(st *scenario.Step) bool { return !st.Added })
	if len(added) != 2 {
		t.Errorf("the sheet has gained %d rows, want the valid call and the wrong count", len(added))
	}
}
