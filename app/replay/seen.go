package replay

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/app/setup/exit"
	"github.com/slotdiff/slotdiff/fuzz/campaign/bugs"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/oracle/bundled"
)

// Seen holds what a replay has found out beyond the run that it reports, such as in extra runs of the input. These observations can fail a replay
// whose reported run has passed, and they decide the exit code for git bisect.
type Seen struct {
	// Times is how often [Seen.Ask] runs an input. If it is zero, the stored bug decides.
	Times int
	// Confirmation says whether a finding's case has reproduced before the reported run. It is nil for any other case.
	Confirmation *Confirmation
	// Replayed says whether a trace, a schedule or the case of a known bug has reproduced. It is nil for other inputs; a finding's case has
	// Confirmation instead.
	Replayed *bugs.Result
	// Results are the results of the cases. The field is nil if the run has ended before the cases.
	Results []*verdict.Result
	// Bisected is the exit code for git bisect run if the finding shows only when two builds are compared, and nil otherwise.
	Bisected *int
}

// Ask replays the stored bug b on the target, keeps the result in s.Replayed, and returns a line that says whether the target has the bug.
func (s *Seen) Ask(ctx context.Context, target *bugs.Target, b *bugs.Bug) string {
	s.Replayed = target.Replay(ctx, b, s.Times)
	return s.Replayed.Line()
}

// Doubts returns a line for each result that has not failed, but cannot pass either, because its case was not compared up to its last step. A finding
// that has reproduced leaves no doubt, even if it is excused and ends its case.
func (s *Seen) Doubts(results []*verdict.Result) (lines []string) {
	c := s.Confirmation
	if c != nil && c.Shown || s.Replayed.Shows() {
		return nil
	}
	seeksAnswer := c == nil || c.Kind == causekey.Divergence
	for _, r := range results {
		var why string
		switch left := r.StepsLeft(); {
		case r.Verdict == verdict.Fail || r.FailsAsNotRun():
			continue
		case left > 0:
			why = fmt.Sprintf("did not reach its last step; %d of %d steps did not run", left, r.Planned)
		case r.Verdict == verdict.Skip:
			why = "was not compared"
		case seeksAnswer && r.LacksAnswers():
			why = "has steps without a saved answer; name a live reference with --oracle"
		default:
			continue
		}
		lines = append(lines, "the replay cannot tell: "+r.Case+" "+why)
	}
	return slices.Compact(lines) // --times repeats a case
}

// Untested returns an error if no run of a trace, a schedule or a stored bug has got far enough to show the failure that it was saved for.
func (s *Seen) Untested() error {
	if !s.Replayed.IsUntested() {
		return nil
	}
	return exit.Undecided(errors.New("the replay cannot tell: " + s.Replayed.Sentence()))
}

// DespitePass is called for a replay whose report has passed. It returns an error if the finding or the bug is nevertheless not known to be
// gone, for example because an earlier run of the input showed it. A finding's confirmation does not count in a control, which has no target.
func (s *Seen) DespitePass(isControl bool) error {
	switch {
	case slices.ContainsFunc(s.Results, func(r *verdict.Result) bool { return r.Verdict != verdict.Pass }): // such as an accepted difference
	case s.Confirmation != nil && s.Confirmation.Shown && !isControl:
		return exit.Failed(errors.New("the finding is unclear: it reproduced, but the next run passed; repeat it with --times 20"))
	case s.Replayed.Shows():
		return exit.Failed(errors.New("the finding reproduced at first, so the exit code is 1, although the runs in the report passed"))
	}
	return s.Untested()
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
