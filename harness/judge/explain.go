package judge

import (
	"fmt"
	"strings"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// Explain says in one line why a step did not pass.
func Explain(step *verdict.Step) string {
	var place []string
	if step.Phase != "" {
		place = append(place, step.Phase)
	}
	if step.Line > 0 {
		place = append(place, fmt.Sprintf("line %d", step.Line))
	}
	where := strings.Join(place, ", ")
	if step.Verdict == verdict.Skip {
		return "needs " + Lacking(step)
	}
	for _, w := range []struct {
		who string
		a   *verdict.Answer
	}{{"oracle", step.Oracle}, {"target", step.Target}} {
		if w.a != nil && w.a.Fault != nil {
			// Keep only the first line. The rest of the detail, often the end of a log, is shown with the answer.
			detail, _, _ := strings.Cut(w.a.Fault.Detail, "\n")
			detail = strings.TrimPrefix(detail, fmt.Sprintf("line %d: ", step.Line))
			return fmt.Sprintf("%s: %s: %s: %s", where, w.who, w.a.Fault.Subject(), Short(detail))
		}
	}
	want, got, who := step.Want, step.Target, "target"
	if step.Oracle != nil {
		want = step.Oracle.Lines
		if step.Verdict == verdict.Unknown {
			want, got, who = step.Want, step.Oracle, "oracle differs from the recording: it"
		}
	}
	if got == nil {
		return where
	}
	return fmt.Sprintf("%s: %s %s", where, who, FirstDifference(want, got.Lines))
}

// Short truncates a line of an answer for a message.
func Short(line string) string { return safetext.Cut(line, 600) }

// FirstDifference describes the first line in which two answers differ.
func FirstDifference(want, got []string) string {
	for i := range max(len(want), len(got)) {
		switch {
		case i >= len(got):
			return fmt.Sprintf("ends before the expected line %q", Short(want[i]))
		case i >= len(want):
			return fmt.Sprintf("has the extra line %q", Short(got[i]))
		case want[i] != got[i]:
			return fmt.Sprintf("says %q, not %q", Short(got[i]), Short(want[i]))
		}
	}
	return "agrees"
}

// Lacking returns what keeps a side from running the step, such as a missing command, or "". What the reference lacks
// takes precedence.
func Lacking(step *verdict.Step) string {
	for _, a := range []*verdict.Answer{step.Oracle, step.Target} {
		if a != nil && a.Lacks != "" {
			return a.Lacks
		}
	}
	return ""
}
