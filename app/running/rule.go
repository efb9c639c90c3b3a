package running

import (
	"cmp"
	"errors"
	"slices"

	"github.com/slotdiff/slotdiff/app/coverage/untested"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// ruling is what [rule] returns: the summary of a finished run, with its exit code.
type ruling struct {
	summary *evidence.Summary
	// dir is the finished run directory.
	dir string
	// notes say what was written to the baselines, or removed from them.
	notes []string
	// problems joins the errors that the exit code already accounts for. unwritten is the first error in writing the run directory.
	problems, unwritten error
}

// rule is the fourth phase of [Run]. It sums the results up, updates the baselines, and derives the exit code. The summary is stored as soon as it
// is complete, which finishes the run directory.
func rule(r *opened, e *executed) ruling {
	var ruled ruling
	dir, sum, err := r.dir.Finish(func(sum *evidence.Summary) {
		problems := r.summarize(e, sum)
		notes, unsaved := r.saveBaselines(e, sum)
		r.noteUnfinished(e, sum)
		ruled.notes, ruled.problems = notes, errors.Join(e.problems, problems, unsaved)
		sum.ExitCode = outcome.ExitCode(r.ending(e, sum, ruled.problems))
	})
	ruled.summary, ruled.dir, ruled.unwritten = sum, dir, cmp.Or(e.unwritten, err)
	return ruled
}

// ending collects all that the exit code of a run depends on.
func (r *opened) ending(e *executed, sum *evidence.Summary, problems error) outcome.Ending {
	return outcome.Ending{
		Cases:          &sum.Outcomes,
		Policy:         sum.Policy,
		EmptyShard:     r.Shard != "" && len(r.Cases)+len(sum.Cases) == 0,
		StaleBaseline:  errors.Is(problems, gate.ErrStale),
		Unreached:      errors.Is(problems, untested.ErrUnreached),
		UndecidedCheck: r.replay != nil && r.replay.doubts(e.cases.Results) != nil,
		Incomplete:     sum.Interrupted || r.Invalid != nil || problems != nil || e.unwritten != nil,
		Shortage:       e.shortage != nil,
	}
}

// summarize adds to sum what does not follow from the results of single cases, such as the shard and the progress since the last run. It returns what
// is wrong with the run as a whole, such as a stale baseline entry.
func (r *opened) summarize(e *executed, sum *evidence.Summary) error {
	sum.Shard, sum.Selection, sum.Builds = r.Shard, r.id, r.builds
	sum.Pairs, sum.Episodes, sum.BusEpisodes = e.fuzzers.Pairs, e.fuzzers.SwarmEpisodes, e.fuzzers.BusEpisodes
	r.recordProgress(sum)
	for i := range sum.Causes {
		sum.Causes[i].Steps = e.crashSteps[sum.Causes[i].Cause]
	}
	e.hints.Fill(sum)
	sum.Untested, sum.Offer = e.untested, r.suite.Baseline.Offered(sum.With(e.accepting))
	return errors.Join(r.suite.Summarize(sum, e.cases, r.isFullRun(e)), r.search.Demand(e.untested, e.cases))
}

// saveBaselines applies --update-baseline and --prune-baseline, and returns notes on what it has written.
func (r *opened) saveBaselines(e *executed, sum *evidence.Summary) (notes []string, err error) {
	notes, err = r.suite.Save(sum, r.isFullRun(e))
	notes = append(notes, e.stray.skipped...)
	if e.stray.accepted || e.fuzzers.Accepts {
		note, unsaved := r.suite.Baseline.WriteFindings()
		notes, err = append(notes, note), errors.Join(err, unsaved)
	}
	return notes, err
}

// noteUnfinished adds to sum what was left out or is still undecided. If any planned case or episode, or any trial, still has no outcome, it marks
// the run as interrupted, because that must not pass.
func (r *opened) noteUnfinished(e *executed, sum *evidence.Summary) {
	sum.LeftOut = slices.Concat(sum.LeftOut, e.stray.skipped, e.fuzzers.LeftOut)
	entries := &r.carrier.Entries
	if entries.StillOpen() == nil && e.unruled == nil && e.fuzzers.StoppedBy == "" {
		return
	}
	sum.Interrupted, sum.Stopped = true, cmp.Or(sum.Stopped, e.cases.StoppedBy, e.fuzzers.StoppedBy)
	sum.Open = append(entries.StillOpen(register.KindTrial, register.KindCounter), r.carrier.Left()...) // cases and episodes have their own fields
}

// isFullRun reports whether every case was selected and has finished. Only then does an unused baseline entry or mask prove to be unneeded.
func (r *opened) isFullRun(e *executed) bool { return r.allCases && e.cases.NotRun == nil }
