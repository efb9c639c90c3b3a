package judge

import (
	"slices"

	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// This file has the rulings of a campaign with --bugs, in which an unconfirmed failure is stored and waits for the next campaign.

// ForCollection returns the trial as a campaign with --bugs counts it, with the runs of earlier campaigns added. The directory of bugs already says
// which bugs are old, so less proof is needed: a failure is confirmed if every rerun has shown it, or if it has come back in a later campaign.
// Without this rule, such a failure would stay unconfirmed in every nightly campaign.
func (t Trial) ForCollection() Trial {
	isSteady := t.Hits > 0 && t.Hits == t.Runs && t.Table.Seen.Target.Failure != ""
	t.Runs, t.Hits = t.Runs+t.Table.Waited.Runs, t.Hits+t.Table.Waited.Hits
	switch {
	case t.OutOfTime || t.Table.OfReference:
	case t.Ruling == Unconfirmed && isSteady:
		t.Ruling = Confirmed
	case (t.Ruling == Unconfirmed || t.Ruling == Rare) && t.hasReturned():
		t.Ruling, t.Returned = Confirmed, true
	}
	return t
}

// After is [Trial.ForCollection] for a failure that had no trial of its own, because no run of its input has shown it.
func (t Tally) After(waited register.Counts) Tally {
	if waited.Hits == 0 {
		return t
	}
	trial := Trial{Tally: t}
	trial.Table.Waited = waited
	if trial.Ruling == "" {
		trial.Ruling = Unconfirmed
	}
	return trial.ForCollection().Tally
}

// Sighting is what one campaign knew about a failure that it has left unconfirmed.
type Sighting struct {
	// The failure has shown in Hits out of Runs reruns.
	Hits, Runs int
	// Untried is set if the campaign was killed before the failure's trial. Fatal says that the trial would have confirmed it without a rerun.
	Untried, Fatal bool
	// OnReference is set if the reference has had the failure too.
	OnReference bool
}

// BySightings rules on a waiting failure that its reruns have not shown again. others are the sightings of its signature by other campaigns, which
// did not know of this one, or were stopped before they could rule. ok is false unless the sightings themselves confirm it. o is the outcome of a
// failure on which a live reference, if there is one, was never asked.
func BySightings(s failure.Signature, own Sighting, others []Sighting, hasReference bool) (t Tally, o outcome.Outcome, ok bool) {
	all := append([]Sighting{own}, others...)
	t = Tally{Ruling: Confirmed, Runs: own.Runs + len(all), Hits: own.Hits + len(all), Returned: len(others) > 0}
	if hasReference && !slices.ContainsFunc(all, func(s Sighting) bool { return !s.Untried }) {
		o = outcome.Unasked
	}
	switch {
	case own.Fatal:
		return t, o, true
	case len(others) == 0:
	case s.Halts(): // campaigns side by side share the machine that may have made a server late
	case slices.ContainsFunc(all, func(s Sighting) bool { return s.OnReference }):
	case !slices.ContainsFunc(all, func(s Sighting) bool { return s.Hits == 0 }): // only a slow measurement waits although its reruns have shown it
	default:
		return t, o, true
	}
	return Tally{}, "", false
}

// hasReturned reports whether a failure that an earlier campaign left unconfirmed has shown again, and never on the reference. A slow measurement
// needs more, because either of two equal builds is sometimes the slower one: it must have shown in [OftenEnough] reruns in all.
func (t Trial) hasReturned() bool {
	if t.Table.Waited.Hits == 0 || t.Shared > 0 {
		return false
	}
	return t.Table.Duty != KeepUp || t.Hits >= OftenEnough
}

// WaitingRuns is how many runs later campaigns give an unconfirmed failure, in all, before it lapses. A failure that comes in one run of four shows
// in that many with a chance of 97 %.
const WaitingRuns = 12

// Wait counts the runs in which a failure that an earlier campaign left unconfirmed has not shown again. A run counts only if it got far enough to
// show the failure.
type Wait struct {
	// Earlier counts the runs in earlier campaigns, and Runs those in this one.
	Earlier, Runs int
	// OutOfTime is set if the campaign has ended before its last run.
	OutOfTime bool
	// Hidden is set if a run has had another failure, which may have come before this one could.
	Hidden bool
}

// Outcome says what becomes of an unconfirmed failure that has not shown again. It is [outcome.Lapsed] after [WaitingRuns] runs,
// [outcome.Unconfirmed] if the wait goes on, and [outcome.Stopped] if the campaign ran out of time before it gave the failure a run.
func (w Wait) Outcome() outcome.Outcome {
	switch {
	case w.Earlier+w.Runs >= WaitingRuns:
		return outcome.Lapsed
	case w.Runs > 0, w.Hidden:
		return outcome.Unconfirmed
	case w.OutOfTime:
		return outcome.Stopped
	}
	return outcome.Undecided
}
