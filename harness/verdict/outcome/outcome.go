// Package outcome says what became of each planned comparison, and derives the exit code of a run, a campaign or a merge: see [ExitCode].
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
	Duplicate       Outcome = "duplicate"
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
	Lapsed          Outcome = "lapsed"

	Unconfirmed      Outcome = "unconfirmed"
	VirtualOnly      Outcome = "virtual-only"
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
	TooSlow          Outcome = "too-slow"
	NotSent          Outcome = "packet-not-sent"
	AfterFailure     Outcome = "after-failure"
	AfterExcuse      Outcome = "after-excuse"
	NoLiveReference  Outcome = "no-live-reference"
	BuiltInBaseline  Outcome = "built-in-baseline"
	OtherSetUp       Outcome = "other-set-up"
	Scratch          Outcome = "scratch-keys"
	Denied           Outcome = "denied"
	AlreadyBroken    Outcome = "already-broken"
	Breakpoints      Outcome = "breakpoints"
	Timers           Outcome = "timers"
	InvariantsOnly   Outcome = "invariants-only"
	AfterReset       Outcome = "after-reset"
	Undecided        Outcome = "undecided"
	NotPromised      Outcome = "not-promised"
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
	// Word is what people read. Reason goes with it if that is unclear or not compared.
	Word   Word
	Reason string
	// Exit is the exit code that the outcome asks for by default.
	Exit int
	// NotNew is set if it does not fail against another build.
	NotNew bool
	// FlakyExit replaces Exit under [Policy].FailFlaky, unless it is zero.
	FlakyExit int
	// Skips is set if a case that ends with it counts as skipped.
	Skips bool
}

const notRepeated = "it did not repeat"

var rules = []Rule{
	{Outcome: Equal, Word: WordSame, Kind: KindEqual, Meaning: "Both sides gave the same answer, or the target survived an input that only it gets."},

	{
		Outcome: Different, Word: WordChanged, Kind: KindDifferent, Exit: ExitDifferent,
		Meaning: "The target answered otherwise, crashed, hung or broke an invariant.",
	},
	{
		Outcome: Unasked, Word: WordChanged, Kind: KindDifferent, Exit: ExitDifferent,
		Meaning: "The target failed, and the time ran out before the reference got the same input.",
	},

	{Outcome: Masked, Word: WordSame, Kind: KindExcused, Meaning: "The answers are equal once a named or learned mask has hidden a field that varies."},
	{Outcome: Accepted, Word: WordAccepted, Kind: KindExcused, Meaning: "A baseline accepts the difference."},
	{
		Outcome: Duplicate, Word: WordAccepted, Kind: KindExcused,
		Meaning: "A fuzzer has met a bug that it knows already.",
	},
	{
		Outcome: Added, Word: WordAccepted, Kind: KindExcused,
		Meaning: "With --allow-additions, the target has a new command, directive or field. What that does is not compared.",
	},
	{
		Outcome: Defended, Word: WordAccepted, Kind: KindExcused,
		Meaning: "The ledger of a node in hardened mode shows an allowed defense.",
	},
	{
		Outcome: Late, Word: WordUnclear, Kind: KindExcused, FlakyExit: ExitDifferent,
		Reason:  notRepeated,
		Meaning: "The target missed a time limit once, was not much slower than the reference, and passed every retry.",
	},
	{Outcome: Settled, Word: WordSame, Kind: KindExcused, Meaning: "Both sides showed the same value for a fact, but not at the first look."},
	{
		Outcome: Transient, Word: WordUnclear, Kind: KindExcused,
		Reason:  notRepeated,
		Meaning: "A counter, a filtered field or an answer in the swarm differed between two builds, but too seldom to count, or only for a moment.",
	},
	{Outcome: FastClock, Word: WordSame, Kind: KindExcused, Meaning: "The bundled node failed with an accelerated clock, and passed in real time."},
	{
		Outcome: Retried, Word: WordUnclear, Kind: KindExcused, FlakyExit: ExitInconclusive,
		Reason:  notRepeated,
		Meaning: "The reference or the harness failed, and the case passed when it was retried.",
	},
	{
		Outcome: Varies, Word: WordSame, Kind: KindExcused,
		Meaning: "The reference's answer varies here, and the target differs from it only in what varies.",
	},
	{
		Outcome: UnstableCase, Word: WordUnclear, Kind: KindExcused, Exit: ExitInconclusive, NotNew: true,
		Reason:  "the reference's own answer varies, so the case needs a mask or a wait",
		Meaning: "The same, in a case of your own, which needs a mask or a wait.",
	},
	{Outcome: Inherited, Word: WordInherited, Kind: KindExcused, Exit: ExitInconclusive, NotNew: true, Meaning: "Both sides fail in the same way."},
	{
		Outcome: InheritedUnsafe, Word: WordInherited, Kind: KindExcused, Exit: ExitDifferent, NotNew: true,
		Meaning: "The target fails on an input that it must survive, and the reference fails in the same way.",
	},
	{Outcome: Fixed, Word: WordFixed, Kind: KindExcused, Exit: ExitInconclusive, NotNew: true, Meaning: "Only the reference fails."},
	{
		Outcome: FixedAnswer, Word: WordFixed, Kind: KindExcused, Exit: ExitDifferent, NotNew: true,
		Meaning: "The reference has a known bug here, and the target answers as the releases with the fix do.",
	},
	{Outcome: Waived, Word: WordInherited, Kind: KindExcused, Meaning: "The reference breaks this policy or check of a cluster too."},
	{
		Outcome: Outlier, Word: WordUnclear, Kind: KindExcused,
		Reason:  notRepeated,
		Meaning: "A measurement was much worse than the reference's once, and in no rerun.",
	},
	{
		Outcome: Rare, Word: WordUnclear, Kind: KindExcused, Exit: ExitInconclusive, FlakyExit: ExitDifferent, NotNew: true,
		Reason:  notRepeated,
		Meaning: "With --new, the target was wrong or slow once in 25 runs or twice in 61, which does not tell the builds apart. A run may have five, and a campaign two; those in one pipeline count as one.",
	},
	{
		Outcome: Sighted, Word: WordUnclear, Kind: KindExcused, Exit: ExitInconclusive, FlakyExit: ExitDifferent, NotNew: true,
		Reason:  notRepeated,
		Meaning: "With --new, a check of fuzz swarm failed, and came again in none of 24 reruns or once in 60, and never on the reference.",
	},
	{
		Outcome: Lapsed, Word: WordUnclear, Kind: KindExcused,
		Reason:  notRepeated,
		Meaning: "With --bugs, a failure that an earlier campaign could not confirm has stayed away for twelve more runs, and waits no longer.",
	},

	{
		Outcome: Unconfirmed, Word: WordUnclear, Kind: KindNotCompared, Exit: ExitInconclusive, FlakyExit: ExitDifferent,
		Reason:  "the target differed or failed, but reruns did not confirm it",
		Meaning: "The target was wrong, was slow or failed, but too rarely to confirm it, and the reference does not explain it.",
	},
	{
		Outcome: VirtualOnly, Word: WordUnclear, Kind: KindNotCompared, Exit: ExitInconclusive,
		Reason:  "the target fails in virtual time only",
		Meaning: "The target stalls in virtual time or cannot run in it, and neither the reference nor a run in real time fails. slotdiff's library may be the cause.",
	},
	{
		Outcome: ReferenceFails, Word: WordUnclear, Kind: KindNotCompared, Exit: ExitInconclusive,
		Reason:  "the reference failed",
		Meaning: "The reference failed, and it is not known what the target does.",
	},
	{
		Outcome: ReferenceDeparts, Word: WordUnclear, Kind: KindNotCompared, Exit: ExitInconclusive,
		Reason:  "the reference does not answer as the case expects",
		Meaning: "The reference does not answer as it was recorded.",
	},
	{
		Outcome: ReferenceStops, Word: WordNotCompared, Kind: KindNotCompared,
		Reason:  "the reference failed or varied earlier",
		Meaning: "With --new, the reference failed or varied at an earlier step, and the case could not go on without that step.",
	},
	{
		Outcome: Harness, Word: WordUnclear, Kind: KindNotCompared, Exit: ExitInconclusive,
		Reason:  "slotdiff could not run a step",
		Meaning: "The harness could not run the step.",
	},
	{
		Outcome: TargetLacks, Word: WordNotCompared, Kind: KindNotCompared, Exit: ExitDifferent, Skips: true,
		Reason:  "the target lacks a feature, or failed the set-up",
		Meaning: "The target lacks a feature that the case needs, or failed its set-up.",
	},
	{
		Outcome: AcceptedLack, Word: WordNotCompared, Kind: KindNotCompared, Skips: true,
		Reason:  "the target lacks a feature, which is accepted",
		Meaning: "The same, and a baseline accepts that.",
	},
	{
		Outcome: ReferenceLacks, Word: WordNotCompared, Kind: KindNotCompared, Skips: true,
		Reason:  "the reference lacks a feature",
		Meaning: "The reference lacks a command or a feature that the case needs.",
	},
	{
		Outcome: ReferenceBug, Word: WordNotCompared, Kind: KindNotCompared, Skips: true,
		Reason:  "the reference has a documented bug there",
		Meaning: "This very build of the reference is recorded to fail here.",
	},
	{
		Outcome: Unrecorded, Word: WordNotCompared, Kind: KindNotCompared, Skips: true,
		Reason:  "no answer is recorded",
		Meaning: "No answer is recorded.",
	},
	{
		Outcome: Unstable, Word: WordNotCompared, Kind: KindNotCompared, Skips: true,
		Reason:  "the reference's answers vary",
		Meaning: "The reference's answers vary from here on, or its answer in the swarm varies with the seed.",
	},
	{
		Outcome: Overridden, Word: WordNotCompared, Kind: KindNotCompared,
		Reason:  "no answer is recorded",
		Meaning: "A line in the overrides.txt of the reference's answers leaves out this one step.",
	},
	{
		Outcome: Unavailable, Word: WordNotCompared, Kind: KindNotCompared, Skips: true,
		Reason:  "not possible with this machine, these servers or these flags",
		Meaning: "The case needs what this machine, these drivers or these flags do not offer.",
	},
	{
		Outcome: Skipped, Word: WordNotCompared, Kind: KindNotCompared, Skips: true,
		Reason:  "a baseline or a flag says so",
		Meaning: "A baseline or a flag leaves it out.",
	},
	{
		Outcome: TooSlow, Word: WordNotCompared, Kind: KindNotCompared, Skips: true,
		Reason:  "slow on a live reference; name a case to run it",
		Meaning: "The case waits more than 30 seconds for a live reference, and no pattern has selected it.",
	},
	{
		Outcome: NotSent, Word: WordNotCompared, Kind: KindNotCompared, Skips: true,
		Reason:  "the target never asked for the packet",
		Meaning: "An unsafe packet is the answer to one that the target did not send.",
	},
	{
		Outcome: AfterFailure, Word: WordNotCompared, Kind: KindNotCompared,
		Reason:  "an earlier step differed or failed",
		Meaning: "The case had failed, or was inconclusive, at an earlier step.",
	},
	{
		Outcome: AfterExcuse, Word: WordNotCompared, Kind: KindNotCompared,
		Reason:  "an earlier step differed or failed",
		Meaning: "An excused difference at an earlier step leaves this one without meaning.",
	},
	{
		Outcome: NoLiveReference, Word: WordNotCompared, Kind: KindNotCompared,
		Reason:  "it takes a live reference",
		Meaning: "Only a live reference of the recorded kind can show the state.",
	},
	{
		Outcome: BuiltInBaseline, Word: WordNotCompared, Kind: KindNotCompared,
		Reason:  "a built-in baseline has no answer for it",
		Meaning: "A built-in baseline lets the target answer like another server, and has no answer of that server for this check.",
	},
	{
		Outcome: OtherSetUp, Word: WordNotCompared, Kind: KindNotCompared,
		Reason:  "the servers were set up differently",
		Meaning: "A side was set up in another way or mode than the case says, so the states may differ.",
	},
	{
		Outcome: Scratch, Word: WordNotCompared, Kind: KindNotCompared,
		Reason:  "timers decide it",
		Meaning: "The final state of a case in matrix/ is thousands of keys with their own expiry times.",
	},
	{
		Outcome: Denied, Word: WordNotCompared, Kind: KindNotCompared,
		Reason:  "a node refused the query",
		Meaning: "A node refused a query of its invariants, in a case that can cause that with a password, an ACL, or a state such as loading.",
	},
	{
		Outcome: AlreadyBroken, Word: WordNotCompared, Kind: KindNotCompared,
		Reason:  "another step reports the broken invariant",
		Meaning: "An invariant is broken that another step of the case reports. If the probe has found it broken, one case reports it for all.",
	},
	{
		Outcome: Breakpoints, Word: WordNotCompared, Kind: KindNotCompared,
		Reason: "the target fails only with slotdiff's breakpoints",
		Meaning: "The target failed in five runs with breakpoints on its changed lines, and in none of five without. The run goes on without them." +
			" A case is repeated.",
	},
	{
		Outcome: Timers, Word: WordNotCompared, Kind: KindNotCompared,
		Reason:  "timers decide it",
		Meaning: "Timers, or a fuzzer's earlier episodes, decide this fact or measurement.",
	},
	{
		Outcome: InvariantsOnly, Word: WordNotCompared, Kind: KindNotCompared,
		Reason:  "only the target was checked",
		Meaning: "Invariants decide this kind of episode, so the reference did not run.",
	},
	{
		Outcome: AfterReset, Word: WordNotCompared, Kind: KindNotCompared,
		Reason:  "a reset left some state behind",
		Meaning: "CLUSTER RESET left some state of an earlier episode, so a fuzzer started new servers.",
	},
	{
		Outcome: Undecided, Word: WordNotCompared, Kind: KindNotCompared,
		Reason:  "a check came to no result",
		Meaning: "A checker ran out of time, a waiting failure could not be run again, or the target stalls in virtual time only and no reference has got through.",
	},
	{
		Outcome: NotPromised, Word: WordNotCompared, Kind: KindNotCompared,
		Reason:  "the server does not promise it after these steps",
		Meaning: "A step of fuzz swarm, such as FLUSHALL or CLUSTER RESET, has released the server from this check. Or short reads and writes change this answer on the reference too.",
	},
	{
		Outcome: Held, Word: WordNotCompared, Kind: KindNotCompared,
		Reason:  "the input is unsafe, undefined, or has failed before",
		Meaning: "A fuzzer or a case in matrix/ did not send an input that is unsafe, undefined, or has failed before.",
	},
	{
		Outcome: Busy, Word: WordNotCompared, Kind: KindNotCompared,
		Reason:  "the machine was too busy",
		Meaning: "The machine was too busy for the reference as well.",
	},
	{
		Outcome: LinkClosed, Word: WordNotCompared, Kind: KindNotCompared,
		Reason:  "a bus link was closed",
		Meaning: "The reference's answer came on a bus link that was closed or replaced, where answers can get lost.",
	},
	{
		Outcome: Unmodeled, Word: WordNotCompared, Kind: KindNotCompared,
		Reason:  "both servers did what the fuzzer did not expect",
		Meaning: "Both sides left a fuzzer's model in the same way, which ended the stream.",
	},
	{
		Outcome: Unfinished, Word: WordNotCompared, Kind: KindNotCompared, Exit: ExitNothing,
		Reason:  "the campaign is incomplete",
		Meaning: "A campaign was interrupted, ended with an error, lacks a shard or compared nothing.",
	},
	{
		Outcome: Stopped, Word: WordNotCompared, Kind: KindNotCompared, Skips: true,
		Reason:  "the run was stopped first",
		Meaning: "The run was stopped first.",
	},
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
	return Rule{Outcome: o, Word: WordUnclear, Reason: "a later release has written this result", Kind: KindNotCompared, Exit: ExitInconclusive}
}

// IsInherited reports whether both sides fail in the same way.
func (o Outcome) IsInherited() bool { return o == Inherited || o == InheritedUnsafe }

// IsFixed reports whether only the reference is wrong.
func (o Outcome) IsFixed() bool { return o == Fixed || o == FixedAnswer }
