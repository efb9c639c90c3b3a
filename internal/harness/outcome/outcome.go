// Package outcome says what became of each planned comparison, and derives the exit code of a run or a campaign from that alone.
//
// It decides nothing about a single comparison: the runner, the fuzzers and package judge do.
package outcome

// Kind is one of the four things that can become of a comparison.
type Kind string

// The kinds, in the order in which reports count them.
const (
	KindEqual       Kind = "equal"
	KindDifferent   Kind = "different"
	KindExcused     Kind = "excused"
	KindNotCompared Kind = "not compared"
)

// Kinds lists every kind.
func Kinds() []Kind { return []Kind{KindEqual, KindDifferent, KindExcused, KindNotCompared} }

// Outcome is the result of one step, fact or fuzzer input. For one that is excused or not compared, it is the reason.
type Outcome string

// The outcomes. [All] explains each.
const (
	Equal     Outcome = "equal"
	Different Outcome = "different"
	Unasked   Outcome = "unasked"

	Masked          Outcome = "mask"
	Accepted        Outcome = "baseline"
	Added           Outcome = "added"
	Defended        Outcome = "hardened"
	Late            Outcome = "late"
	Settled         Outcome = "settled"
	FastClock       Outcome = "fast-clock"
	Retried         Outcome = "retried"
	Varies          Outcome = "varies"
	Transient       Outcome = "transient"
	UnstableCase    Outcome = "unstable-case"
	Inherited       Outcome = "inherited"
	InheritedUnsafe Outcome = "inherited-unsafe"
	Fixed           Outcome = "fixed"
	FixedAnswer     Outcome = "fixed-answer"
	Waived          Outcome = "waived"
	Outlier         Outcome = "outlier"
	Rare            Outcome = "rare"
	Sighted         Outcome = "sighted"

	Unconfirmed      Outcome = "unconfirmed"
	ReferenceFails   Outcome = "reference-fails"
	ReferenceDeparts Outcome = "reference-departs"
	ReferenceStops   Outcome = "reference-stops"
	Harness          Outcome = "harness"
	TargetLacks      Outcome = "target-lacks"
	AcceptedLack     Outcome = "accepted-lack"
	ReferenceLacks   Outcome = "reference-lacks"
	ReferenceBug     Outcome = "reference-bug"
	Unrecorded       Outcome = "unrecorded"
	Unstable         Outcome = "unstable-reference"
	Overridden       Outcome = "override"
	Unavailable      Outcome = "unavailable"
	Skipped          Outcome = "skipped"
	NotSent          Outcome = "packet-not-sent"
	AfterFailure     Outcome = "after-failure"
	AfterExcuse      Outcome = "after-excuse"
	NoLiveReference  Outcome = "no-live-reference"
	OldBaseline      Outcome = "old-baseline"
	NewCase          Outcome = "new-case"
	OtherSetUp       Outcome = "other-set-up"
	Scratch          Outcome = "scratch-keys"
	Denied           Outcome = "denied"
	Timers           Outcome = "timers"
	InvariantsOnly   Outcome = "invariants-only"
	AfterReset       Outcome = "after-reset"
	Undecided        Outcome = "undecided"
	NotPromised      Outcome = "not-promised"
	Duplicate        Outcome = "duplicate"
	Held             Outcome = "held-back"
	Busy             Outcome = "busy-machine"
	Unmodeled        Outcome = "unmodeled"
	LinkClosed       Outcome = "link-closed"
	Unfinished       Outcome = "unfinished"
	Stopped          Outcome = "stopped"
)

// Rule says what an outcome means, and what it does to the exit code.
type Rule struct {
	Outcome Outcome
	Kind    Kind
	Meaning string
	// Exit is the exit code that the outcome asks for by default.
	Exit int
	// NotNew is set if it does not fail under [Policy].OnlyNew.
	NotNew bool
	// FlakyExit replaces Exit under [Policy].FailFlaky, unless it is zero.
	FlakyExit int
	// Skips is set if a case that ends with it counts as skipped.
	Skips bool
}

var rules = []Rule{
	{Outcome: Equal, Kind: KindEqual, Meaning: "Both sides gave the same answer, or the target survived an input that only it gets."},

	{
		Outcome: Different, Kind: KindDifferent, Exit: ExitDifferent,
		Meaning: "The target answered otherwise, crashed, hung or broke an invariant.",
	},
	{
		Outcome: Unasked, Kind: KindDifferent, Exit: ExitDifferent,
		Meaning: "The target failed, and the time ran out before the reference got the same input.",
	},

	{Outcome: Masked, Kind: KindExcused, Meaning: "The answers are equal once a named or learned mask has hidden a field that varies."},
	{Outcome: Accepted, Kind: KindExcused, Meaning: "A baseline accepts the difference."},
	{Outcome: Added, Kind: KindExcused, Meaning: "With --allow-additions, the target has a new command, directive or field. What that does is not compared."},
	{Outcome: Defended, Kind: KindExcused, Meaning: "The ledger of a node in hardened mode gives a reason that the contract allows."},
	{
		Outcome: Late, Kind: KindExcused, FlakyExit: ExitDifferent,
		Meaning: "The target missed a time limit once, was not much slower than the reference, and passed every retry.",
	},
	{Outcome: Settled, Kind: KindExcused, Meaning: "Both sides showed the same value for a fact, but not at the first look."},
	{Outcome: Transient, Kind: KindExcused, Meaning: "A counter or a filtered field differed between two builds, but too seldom to count, or only for a moment."},
	{Outcome: FastClock, Kind: KindExcused, Meaning: "The bundled node failed with an accelerated clock, and passed in real time."},
	{
		Outcome: Retried, Kind: KindExcused, FlakyExit: ExitInconclusive,
		Meaning: "The reference or the harness failed, and the case passed when it was retried.",
	},
	{Outcome: Varies, Kind: KindExcused, Meaning: "The reference's answer varies here, and the target differs from it only in what varies."},
	{
		Outcome: UnstableCase, Kind: KindExcused, Exit: ExitInconclusive, NotNew: true,
		Meaning: "The same, in a case of your own, which needs a mask or a wait.",
	},
	{Outcome: Inherited, Kind: KindExcused, Exit: ExitInconclusive, NotNew: true, Meaning: "Both sides fail in the same way."},
	{
		Outcome: InheritedUnsafe, Kind: KindExcused, Exit: ExitDifferent, NotNew: true,
		Meaning: "The target fails on an input that it must survive, and the reference fails in the same way.",
	},
	{Outcome: Fixed, Kind: KindExcused, Exit: ExitInconclusive, NotNew: true, Meaning: "Only the reference fails."},
	{
		Outcome: FixedAnswer, Kind: KindExcused, Exit: ExitDifferent, NotNew: true,
		Meaning: "The reference has a known bug here, and the target answers as the releases with the fix do.",
	},
	{Outcome: Waived, Kind: KindExcused, Meaning: "The reference breaks this policy or check of a cluster too."},
	{Outcome: Outlier, Kind: KindExcused, Meaning: "A measurement was much worse than the reference's once, and in no rerun."},
	{
		Outcome: Rare, Kind: KindExcused, Exit: ExitInconclusive, FlakyExit: ExitDifferent, NotNew: true,
		Meaning: "With --new, the target was wrong or slow once in 25 runs or twice in 61, which does not tell the builds apart. A run may have five, and a campaign two.",
	},
	{
		Outcome: Sighted, Kind: KindExcused, Exit: ExitInconclusive, FlakyExit: ExitDifferent, NotNew: true,
		Meaning: "With --new, a check of fuzz swarm failed, and came again in none of 24 reruns or once in 60, and never on the reference.",
	},

	{
		Outcome: Unconfirmed, Kind: KindNotCompared, Exit: ExitInconclusive, FlakyExit: ExitDifferent,
		Meaning: "The target was wrong, was slow or failed, but too rarely to confirm it, and the reference does not explain it.",
	},
	{
		Outcome: ReferenceFails, Kind: KindNotCompared, Exit: ExitInconclusive,
		Meaning: "The reference failed, and it is not known what the target does.",
	},
	{
		Outcome: ReferenceDeparts, Kind: KindNotCompared, Exit: ExitInconclusive,
		Meaning: "The reference does not answer as it was recorded.",
	},
	{
		Outcome: ReferenceStops, Kind: KindNotCompared,
		Meaning: "With --new, the reference failed or varied at an earlier step, and the case could not go on without that step.",
	},
	{Outcome: Harness, Kind: KindNotCompared, Exit: ExitInconclusive, Meaning: "The harness could not run the step."},
	{
		Outcome: TargetLacks, Kind: KindNotCompared, Exit: ExitDifferent, Skips: true,
		Meaning: "The target lacks a feature that the case needs, or failed its set-up.",
	},
	{Outcome: AcceptedLack, Kind: KindNotCompared, Skips: true, Meaning: "The same, and a baseline accepts that."},
	{
		Outcome: ReferenceLacks, Kind: KindNotCompared, Skips: true,
		Meaning: "The reference lacks a command or a feature that the case needs.",
	},
	{Outcome: ReferenceBug, Kind: KindNotCompared, Skips: true, Meaning: "This very build of the reference is recorded to fail here."},
	{Outcome: Unrecorded, Kind: KindNotCompared, Skips: true, Meaning: "No answer is recorded."},
	{Outcome: Unstable, Kind: KindNotCompared, Skips: true, Meaning: "The reference's answers vary from here on."},
	{Outcome: Overridden, Kind: KindNotCompared, Meaning: "A line in the overrides.txt of the reference's answers leaves out this one step."},
	{
		Outcome: Unavailable, Kind: KindNotCompared, Skips: true,
		Meaning: "The case needs what this machine, these drivers or these flags do not offer.",
	},
	{Outcome: Skipped, Kind: KindNotCompared, Skips: true, Meaning: "A baseline or a flag leaves it out."},
	{Outcome: NotSent, Kind: KindNotCompared, Skips: true, Meaning: "An unsafe packet is the answer to one that the target did not send."},
	{Outcome: AfterFailure, Kind: KindNotCompared, Meaning: "The case had failed, or was inconclusive, at an earlier step."},
	{Outcome: AfterExcuse, Kind: KindNotCompared, Meaning: "An excused difference at an earlier step leaves this one without meaning."},
	{Outcome: NoLiveReference, Kind: KindNotCompared, Meaning: "Only a live reference of the recorded kind can show the state."},
	{Outcome: OldBaseline, Kind: KindNotCompared, Meaning: "A baseline is built in, or older than this check."},
	{Outcome: NewCase, Kind: KindNotCompared, Skips: true, Meaning: "The baseline is older than this case."},
	{Outcome: OtherSetUp, Kind: KindNotCompared, Meaning: "A side was set up in another way or mode than the case says, so the states may differ."},
	{Outcome: Scratch, Kind: KindNotCompared, Meaning: "The final state of a case in matrix/ is thousands of keys with their own expiry times."},
	{Outcome: Denied, Kind: KindNotCompared, Meaning: "A node refused a query of its invariants, in a case that can cause that with a password, an ACL, or a state such as loading."},
	{Outcome: Timers, Kind: KindNotCompared, Meaning: "Timers, or a fuzzer's earlier episodes, decide this fact or measurement."},
	{Outcome: InvariantsOnly, Kind: KindNotCompared, Meaning: "Invariants decide this kind of episode, so the reference did not run."},
	{Outcome: AfterReset, Kind: KindNotCompared, Meaning: "CLUSTER RESET left some state of an earlier episode, so a fuzzer started new servers."},
	{Outcome: Undecided, Kind: KindNotCompared, Meaning: "A checker ran out of time."},
	{Outcome: NotPromised, Kind: KindNotCompared, Meaning: "A step of fuzz swarm, such as FLUSHALL or CLUSTER RESET, has released the server from this check."},
	{Outcome: Duplicate, Kind: KindNotCompared, Meaning: "A check of fuzz swarm failed on a trigger that is known to cause that."},
	{Outcome: Held, Kind: KindNotCompared, Meaning: "A fuzzer or a case in matrix/ did not send an input that is unsafe, undefined, or has failed before."},
	{Outcome: Busy, Kind: KindNotCompared, Meaning: "The machine was too busy for the reference as well."},
	{Outcome: LinkClosed, Kind: KindNotCompared, Meaning: "The reference's answer came on a bus link that was closed or replaced, where answers can get lost."},
	{Outcome: Unmodeled, Kind: KindNotCompared, Meaning: "Both sides left a fuzzer's model in the same way, which ended the stream."},
	{
		Outcome: Unfinished, Kind: KindNotCompared, Exit: ExitNothing,
		Meaning: "A campaign was interrupted, ended with an error, lacks a shard or completed no episode.",
	},
	{Outcome: Stopped, Kind: KindNotCompared, Skips: true, Meaning: "The run was stopped first."},
}

// All lists the outcomes by kind. The caller must not change the list.
func All() []Rule { return rules }

// Rule returns the rule of an outcome. One that only a later release knows is inconclusive.
func (o Outcome) Rule() Rule {
	for _, r := range rules {
		if r.Outcome == o {
			return r
		}
	}
	return Rule{Outcome: o, Kind: KindNotCompared, Exit: ExitInconclusive}
}

// IsInherited reports whether both sides fail in the same way.
func (o Outcome) IsInherited() bool { return o == Inherited || o == InheritedUnsafe }

// IsFixed reports whether only the reference is wrong.
func (o Outcome) IsFixed() bool { return o == Fixed || o == FixedAnswer }
