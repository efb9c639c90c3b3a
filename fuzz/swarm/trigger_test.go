package swarm

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/setuptest"
)

func TestTitleBlamesANumberOnlyIfItIsNeeded(t *testing.T) {
	t.Parallel()
	input, onAnyNumber := traceOf("EXPIREAT {b}k 2130706433"), failsOn(differs, "EXPIREAT")
	onThatNumber := func(tr *trace.Trace) *record.Violation {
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

func TestEntryWithANeedlessNumberStillAccepts(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "baseline.txt")
	setuptest.Write(t, file, "format 6\nok case=fuzz | invariant swarm replicas: "+differs.Cause+" after SET with an extreme number | old\n")
	e := engineOf(nil, func(tr *trace.Trace) *record.Violation {
		if slices.ContainsFunc(tr.Steps, func(s trace.Step) bool { return slices.Contains(s.Args, "EX") }) {
			return differs
		}
		return nil
	}, false)
	for seconds, want := range map[string]outcome.Outcome{"2130706433": outcome.Accepted, "5": outcome.Different} {
		res, _ := e.target.Run(t.Context(), traceOf("SET {b}k v EX "+seconds), drive.Options{}) // a model has no errors
		tri := triage.New(triage.Options{Baseline: loadBaseline(t, file, false), ReduceBudget: time.Hour})
		if g, err := tri.Add(t.Context(), e.candidatesOf(res, nil)[0]); err != nil || g.Outcome() != want {
			t.Errorf("EX %s: %+v, %v", seconds, g, err)
		}
	}
}

func TestRequestOfManyArgumentsIsALargeValue(t *testing.T) {
	t.Parallel()
	input := traceOf("DEL" + strings.Repeat(" {b}key", 600))
	onAnyLargeRequest := func(tr *trace.Trace) *record.Violation {
		if slices.ContainsFunc(tr.Steps, func(s trace.Step) bool { return sizeOf(s.Args) > 5000 }) {
			return differs
		}
		return nil
	}
	for want, target := range map[string]model{"a large value": onAnyLargeRequest, "DEL": failsOn(differs, "DEL")} {
		reduced := triageOf(engineOf(nil, target, false)).Bench().Shrink(t.Context(), tracker.OfText(input.Text()))
		if !slices.Equal(reduced.Trigger, []string{want}) {
			t.Errorf("the trigger is %q, want %q", reduced.Trigger, want)
		}
	}
}
