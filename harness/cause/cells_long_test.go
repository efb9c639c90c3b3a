package cause

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/step/matrix"
)

// A field that is added at the end of a long reply is named, and the cell shows it.
func TestNewFieldOfALongReply(t *testing.T) {
	fields := []string{`  "db.<n>"`, "  :<n>"}
	for i := range 100 {
		fields = append(fields, fmt.Sprintf(`  "field%d"`, i), "  :<n>")
	}
	p := part{want: slices.Concat([]string{"*202"}, fields), got: slices.Concat([]string{"*204"}, fields, []string{`  "added"`, "  :<n>"})}
	if pieces := split("MEMORY STATS", p.want, p.got, nil); len(pieces) != 1 || pieces[0].got != "added" {
		t.Errorf("%+v", pieces)
	}
	p.cell = &matrix.Cell{Column: new(matrix.Column)}
	if cell := p.shownCell(); !strings.HasSuffix(cell.Got, "\n  \"added\"\n  :<n>") || strings.Contains(cell.Want+cell.Got, "more bytes") {
		t.Errorf("%+v", cell)
	}
}
