package outcome

import "slices"

// Ground is the reason why an outcome may pass although the sides were not found equal. With a live reference, an excuse that only the target needs
// is no ground: such a result is unclear or changed.
type Ground struct {
	// Reason is a sentence for the manual.
	Reason   string
	Outcomes []Outcome
}

var grounds = []Ground{
	{"The reference needs the excuse too: it varies, fails or lacks something in the same place.", []Outcome{
		Masked, Settled, Varies, UnstableCase, Inherited, InheritedUnsafe, Waived, ReferenceStops, ReferenceLacks, ReferenceBug, Unstable,
		Scratch, Timers, Denied, LinkClosed, Unmodeled,
	}},
	{"Only the reference is wrong.", []Outcome{Fixed, FixedAnswer}},
	{"You have accepted it, with a baseline, a flag or a directory of bugs.", []Outcome{
		Accepted, Duplicate, Added, Defended, AcceptedLack, Skipped, AfterExcuse, BuiltInBaseline, OtherSetUp, Overridden,
	}},
	{"It has not repeated. The result calls it unclear.", []Outcome{
		Late, Transient, Retried, Outlier, Rare, Sighted, Lapsed,
	}},
	{"There is no live reference to ask.", []Outcome{FastClock, Unrecorded, NoLiveReference}},
	{"Neither side gets the input or the check, whatever the target does.", []Outcome{
		Unavailable, TooSlow, Held, InvariantsOnly, NotPromised, AfterReset, Stopped,
	}},
	{"Another step or case reports the cause.", []Outcome{AfterFailure, AlreadyBroken, NotSent}},
	{"A measurement or a rerun has shown that the machine or slotdiff is the cause, or a check has reached its own limit.", []Outcome{
		Busy, Breakpoints, Undecided,
	}},
}

// Grounds lists the grounds. Each outcome that passes under any policy has exactly one. The caller must not change their outcomes.
func Grounds() []Ground { return slices.Clone(grounds) }
