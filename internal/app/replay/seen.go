package replay

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/bugs"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/app/exit"
	"github.com/slotdiff/slotdiff/oracle/bundled"
)

// Seen is what a replay has found out apart from its report, such as in extra runs of the input. These observations can fail a replay whose report
// has passed, and they decide a bisection.
type Seen struct {
	// Times is how often [Seen.Ask] runs an input. Zero leaves that to the bug's record.
	Times int
	// Confirmation is nil unless the case is a finding.
	Confirmation *Confirmation
	// Replayed is the result of running a trace, a schedule or the case of a known bug. It is to these inputs what Confirmation is to a finding's
	// case.
	Replayed *bugs.Result
	// Results are the results of the cases. The field is nil if the run has ended before the cases.
	Results []*verdict.Result
	// Bisected is the exit code for git bisect run if the finding takes two builds, and nil otherwise.
	Bisected *int
}

// Ask finds out whether the target has a bug, and returns a line that says so.
func (s *Seen) Ask(ctx context.Context, target *bugs.Target, b *bugs.Bug) string {
	s.Replayed = target.Replay(ctx, b, s.Times)
	return s.Replayed.Line()
}

// DespitePass is called for a replay whose report has passed. It returns an error if the finding or the bug in file is nevertheless not known to be
// gone, for example because an earlier run of the input showed it. A finding's confirmation does not count in a control, which has no target.
func (s *Seen) DespitePass(file string, isControl bool) error {
	switch {
	case slices.ContainsFunc(s.Results, func(r *verdict.Result) bool { return r.Verdict != verdict.Pass }): // such as an accepted difference
	case s.Confirmation != nil && s.Confirmation.Shown && !isControl:
		return exit.Failed(errors.New("the finding is unclear: it reproduced, but the next run passed; repeat it with --times 20"))
	case s.Replayed.Shows():
		return exit.Failed(errors.New("the finding reproduced at first, so the exit code is 1, although the runs in the report passed"))
	case s.Replayed.IsUntested() && IsOfBug(file):
		return exit.Undecided(errors.New(s.Replayed.Sentence()))
	}
	return nil
}

// DemandTarget returns an error if file records a bug of a server other than the bundled node, and the user has given no --target. The record cannot
// supply the target's command, because anyone who can edit a record could then run a program.
func DemandTarget(file string, targetGiven bool) error {
	if !IsOfBug(file) || targetGiven {
		return nil
	}
	b, err := bugs.ReadFile(file)
	if err != nil || b.FirstSeen == "" || strings.Contains(b.FirstSeen, ", "+bundled.Product) {
		return err
	}
	return fmt.Errorf("name the server to test, as in --target cmd:./my-server; this bug was found on %s", b.FirstSeen)
}
