package show

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/harness/evidence/bugpage"
)

// suspects lists the steps of a long trace at which a violation shows, with their numbers. These are the request that a server has not survived or
// not answered, or else the last steps that name the key whose copies differ.
func suspects(res *drive.Result, v *record.Violation) string {
	failing := []int{res.FailingStep(v)}
	for _, c := range res.Clients {
		if c.Waiting > 0 && c.Waiting <= len(res.Trace.Steps) && strings.HasPrefix(v.Detail, res.Trace.Steps[c.Waiting-1].Actor()) {
			failing = append(failing, c.Answered, c.Waiting)
		}
	}
	var lines []string
	for i, s := range res.Trace.Steps {
		if len(s.Args) > 0 && (slices.Contains(failing, i+1) || v.Key != "" && slices.Contains(s.Args, v.Key)) {
			lines = append(lines, fmt.Sprintf("step %d: %s> %s", i+1, s.Actor(), trace.Words(spelled(s.Args)...)))
		}
	}
	return strings.Join(lines[max(0, len(lines)-bugpage.MaxLines):], "\n")
}
