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

// Seen is what a replay has found out besides its report. That can fail a replay whose report has passed, and decides a bisection.
type Seen struct {
	// Times is how often [Seen.Ask] runs an input. Zero leaves that to the bug's record.
	Times int
	// Confirmation is nil unless the case is a finding.
	Confirmation *Confirmation
	// Replayed is the same as Confirmation for a trace, a schedule, or the case of a bug.
	Replayed *bugs.Result
	// Results are those of the cases. They are nil if the run has not got that far.
	Results []*verdict.Result
	// Bisected is the exit code for a finding that takes two builds, or nil.
	Bisected *int
}

// Ask finds out whether the target has a bug, and returns a line that says so.
func (s *Seen) Ask(ctx context.Context, target *bugs.Target, b *bugs.Bug) string {
	s.Replayed = target.Replay(ctx, b, s.Times)
	return s.Replayed.Line()
}

// DespitePass returns the error for a replay whose report has passed, although the finding or the bug in a file is not known to be gone.
// A control has no target that could have the finding.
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

// DemandTarget returns an error if a file has the bug of another server, and the user has named no target. A record has no command to take
// instead, because anyone who can edit it could then run a program.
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
