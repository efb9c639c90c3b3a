package judge

import (
	"slices"

	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// Ground is the reason why an outcome may pass although the sides were not found equal. With a live reference, an excuse that only the target needs
// is no ground: such a result is unclear or changed.
type Ground struct {
	// Reason is a sentence for the manual.
	Reason   string
	Outcomes []outcome.Outcome
}

var grounds = []Ground{
	{"The reference needs the excuse too: it varies, fails or lacks something in the same place.", []outcome.Outcome{
		outcome.Masked, outcome.Settled, outcome.Varies, outcome.UnstableCase, outcome.Inherited, outcome.InheritedUnsafe,
		outcome.Waived, outcome.ReferenceStops, outcome.ReferenceLacks, outcome.ReferenceBug, outcome.Unstable, outcome.Scratch,
		outcome.Timers, outcome.Denied, outcome.LinkClosed, outcome.Unmodeled,
	}},
	{"Only the reference is wrong.", []outcome.Outcome{outcome.Fixed, outcome.FixedAnswer}},
	{"You have accepted it, with a baseline, a flag or a directory of bugs.", []outcome.Outcome{
		outcome.Accepted, outcome.Duplicate, outcome.Added, outcome.Defended, outcome.AcceptedLack, outcome.Skipped,
		outcome.AfterExcuse, outcome.BuiltInBaseline, outcome.OtherSetUp, outcome.Overridden,
	}},
	{"It has not repeated. The result calls it unclear.", []outcome.Outcome{
		outcome.Late, outcome.Transient, outcome.Retried, outcome.Outlier, outcome.Rare, outcome.Sighted,
		outcome.Lapsed,
	}},
	{"There is no live reference to ask.", []outcome.Outcome{outcome.FastClock, outcome.Unrecorded, outcome.NoLiveReference}},
	{"Neither side gets the input or the check, whatever the target does.", []outcome.Outcome{
		outcome.Unavailable, outcome.TooSlow, outcome.Held, outcome.InvariantsOnly, outcome.NotPromised, outcome.AfterReset,
		outcome.Stopped,
	}},
	{"Another step or case reports the cause.", []outcome.Outcome{outcome.AfterFailure, outcome.AlreadyBroken, outcome.NotSent}},
	{"A measurement or a rerun has shown that the machine or slotdiff is the cause, or a check has reached its own limit.", []outcome.Outcome{outcome.Busy, outcome.Breakpoints, outcome.Undecided}},
}

// Grounds lists the grounds. Each outcome that passes under any policy has exactly one. The caller must not change their outcomes.
func Grounds() []Ground { return slices.Clone(grounds) }
