package judge

import "github.com/slotdiff/slotdiff/internal/harness/outcome"

// This file has the rulings of a campaign with a directory of bugs, in which an unconfirmed failure waits for the next campaign.

// ForCollection returns the trial as a directory of bugs takes it, with the runs of earlier campaigns added. The directory says itself which bugs
// are old, so a failure is confirmed if every rerun has shown it, or if it has come back after its wait. Otherwise it would wait night after night.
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

// hasReturned reports whether a failure has shown again after its wait, and never on the reference. Either of two equal builds is sometimes the
// slower one, so the hits of a measurement must add up to those that confirm it within one campaign.
func (t Trial) hasReturned() bool {
	return t.Table.Waited.Hits > 0 && t.Shared == 0 && (t.Table.Duty != KeepUp || t.Hits >= OftenEnough)
}

// WaitingRuns is how many runs a waiting failure gets in all. They show one of a run in four with a chance of 97 %.
const WaitingRuns = 12

// Wait has the runs in which a waiting failure has stayed away. Only those count that got far enough to show it.
type Wait struct {
	// Earlier counts the runs in earlier campaigns, and Runs those in this one.
	Earlier, Runs int
	// OutOfTime is set if the campaign has ended before its last run.
	OutOfTime bool
}

// Outcome is [outcome.Unconfirmed] if the wait goes on, and [outcome.Stopped] if the campaign has done nothing for it.
func (w Wait) Outcome() outcome.Outcome {
	switch {
	case w.Earlier+w.Runs >= WaitingRuns:
		return outcome.Lapsed
	case w.Runs > 0:
		return outcome.Unconfirmed
	case w.OutOfTime:
		return outcome.Stopped
	}
	return outcome.Undecided
}
