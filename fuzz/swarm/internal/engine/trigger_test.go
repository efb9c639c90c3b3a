package engine

import (
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/internal/trace"
	"github.com/slotdiff/slotdiff/fuzz/internal/tracker"
	"github.com/slotdiff/slotdiff/fuzz/swarm/internal/drive"
)

func TestTitleBlamesANumberOnlyIfItIsNeeded(t *testing.T) {
	t.Parallel()
	input, onAnyNumber := traceOf("EXPIREAT {b}k 2130706433"), failsOn(differs, "EXPIREAT")
	onThatNumber := func(tr *trace.Trace) *drive.Violation {
		if slices.ContainsFunc(tr.Steps, func(s trace.Step) bool { return slices.Contains(s.Args, "2130706433") }) {
			return differs
		}
		return nil
	}
	for want, target := range map[string]model{"EXPIREAT: ": onAnyNumber, "EXPIREAT with an extreme number: ": onThatNumber} {
		reduced := triageOf(engineOf(nil, target, false)).Bench().Shrink(t.Context(), tracker.OfText(input.Text()))
		if !strings.HasPrefix(reduced.Title, want) {
			t.Errorf("the title of the reduced trace is %q, want %q at its start", reduced.Title, want)
		}
	}
	if title := night(t, t.TempDir(), 1, onAnyNumber, input).Bugs.Bugs[0].Title; !strings.HasPrefix(title, "EXPIREAT: ") {
		t.Errorf("the title of the unreduced trace is %q", title)
	}
}
