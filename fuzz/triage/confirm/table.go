package confirm

import "github.com/slotdiff/slotdiff/harness/verdict/refkind"

// These lists are the conditions that the rows of the table below use. A nil list matches everything.
var (
	anyReference []refkind.Kind
	notLive      = of(refkind.None, refkind.Recorded)
	trusted      = of(refkind.Trusted)
	otherBuild   = of(refkind.OtherBuild)
	live         = of(refkind.Trusted, refkind.OtherBuild)
	notBuild     = of(refkind.None, refkind.Recorded, refkind.Trusted)

	anyClock    []Clock
	realTime    = of(Real)
	virtualTime = of(Virtual)

	anyClass      []Class
	failureOrHang = of(Failure, Hang)
	ofTarget      = of(Failure, Hang, Difference)
	notDifference = of(Failure, Hang, OfReference)
)

func of[T any](values ...T) []T { return values }

const (
	// UsualRound is how many reruns a round has, unless a campaign chooses another number: three is the least number that tells apart a failure that
	// repeats always, mostly and seldom.
	UsualRound = 3
	// slowReplays and quickReplays limit the reruns of a stream in which the target left a command unanswered. quickReplays is for a stall behind a
	// blocking command, which shows within a second. The limits are counts, not times, so that a busy machine reaches the same verdict.
	slowReplays, quickReplays = 8, 32
)

var table = []Row{
	// A new case runs until it fails. A suspected failure of the reference is tried on the reference alone, because an earlier difference would end a
	// run of both sides. Between two builds, only the target's failures count, so one run is enough to name a failure of the reference.
	{of(NewCase), notBuild, anyClock, ofTarget, Plan{Reruns: Both, Test: OneHit, SharedRunSettles: true, RechecksMissed: true}},
	{of(NewCase), notBuild, anyClock, of(OfReference), Plan{Reruns: ReferenceThenBoth, Test: OneHit, SharedRunSettles: true}},
	{of(NewCase), otherBuild, anyClock, failureOrHang, Plan{Reruns: Both, Test: OneHit}},
	{of(NewCase), otherBuild, anyClock, of(Difference), Plan{Reruns: Both, Test: Rates, Round: 1}},
	{of(NewCase), otherBuild, anyClock, of(OfReference), Plan{Reruns: Reference, Test: OneHit, Limit: 1}},

	// If the reference has failed, the target runs the case alone, so that an old failure hides no new one.
	{of(Case), notBuild, anyClock, ofTarget, Plan{Reruns: Both, Test: Rounds, Controls: true}},
	{of(Case), otherBuild, anyClock, failureOrHang, Plan{Reruns: Both, Test: Rates, Controls: true, SoloRuns: true}},
	{of(Case), otherBuild, anyClock, of(Difference), Plan{Reruns: Both, Test: Rates, Controls: true}},
	{of(Case), anyReference, anyClock, of(OfReference), Plan{Controls: true}},

	{of(RuledCase), anyReference, anyClock, notDifference, Plan{Reruns: Both, Test: Rounds}},
	{of(RuledCase), anyReference, anyClock, of(Difference), Plan{Reruns: Both, Test: Rounds, Controls: true}},

	// A stream of packets has a trial of its own, and whatever that trial leaves open is confirmed with the stream's case. A hang is not rerun,
	// because each run would take seconds.
	{of(Packets), notLive, anyClock, failureOrHang, Plan{}},
	{of(Packets), trusted, anyClock, of(Failure), Plan{Reruns: Target, Test: Rounds, Round: UsualRound, Controls: true}},
	{of(Packets), otherBuild, anyClock, of(Failure, Difference), Plan{Reruns: Both, Test: Rates, Round: UsualRound, Controls: true}},
	{of(Packets), live, anyClock, of(Hang), Plan{Controls: true}},
	{of(Packets), notBuild, anyClock, of(Difference), Plan{Reruns: Both, Test: Rounds, Round: UsualRound, Controls: true}},
	{of(Packets), anyReference, anyClock, of(OfReference), Plan{}},

	// The target has left a command unanswered, and the question is whether the reference does so too. Behind a blocking command, reruns are quick,
	// so they go on until it is unlikely that only the target has stalled by chance.
	{of(Commands), anyReference, anyClock, anyClass, Plan{Reruns: Both, Test: OneHit, Limit: slowReplays}},
	{of(BlockedCommands), anyReference, anyClock, anyClass, Plan{Reruns: Both, Test: Rates, Round: 1, Limit: quickReplays}},

	{of(Trace, Schedule), notLive, realTime, anyClass, Plan{Reruns: Target, Test: Rounds, SharedRunSettles: true}},
	{of(Trace, Schedule), notLive, virtualTime, notDifference, Plan{Reruns: Target, Test: Rounds, SharedRunSettles: true, OneHitIfLong: true}},
	{of(Trace, Schedule), notLive, virtualTime, of(Difference), Plan{Reruns: Target, Test: Rounds, SharedRunSettles: true}},
	{of(Trace, Schedule), otherBuild, anyClock, of(OfReference), Plan{}},

	// A run in virtual time repeats exactly, so there is no need to compare how often each side fails. Under the same seed, the reference may miss
	// a race that both sides have, so the reference's runs get other seeds.
	{of(Trace), trusted, realTime, anyClass, Plan{Reruns: Target, Test: Rounds, Controls: true, SharedRunSettles: true}},
	{of(Trace), trusted, virtualTime, anyClass, Plan{Reruns: Target, Test: Rounds, Controls: true, Thorough: true, SharedRunSettles: true}},
	{of(Trace), otherBuild, realTime, ofTarget, Plan{Reruns: Both, Test: Rates, Sights: true}},
	{of(Trace), otherBuild, virtualTime, ofTarget, Plan{Reruns: Target, Test: Rounds, Controls: true, Thorough: true, RatesInDoubt: true}},

	// In real time, the machine's load decides the timing of a schedule, so both sides rerun it at the same time.
	{of(Schedule), trusted, realTime, anyClass, Plan{Reruns: Both, Test: Rounds, SharedRunSettles: true}},
	{of(Schedule), trusted, virtualTime, notDifference, Plan{Reruns: Target, Test: Rounds, Controls: true, Thorough: true, SharedRunSettles: true}},
	{of(Schedule), trusted, virtualTime, of(Difference), Plan{Reruns: Both, Test: Rounds, Reseeds: true, SharedRunSettles: true}},
	{of(Schedule), otherBuild, realTime, ofTarget, Plan{Reruns: Both, Test: Rates}},
	{of(Schedule), otherBuild, virtualTime, failureOrHang, Plan{Reruns: Target, Test: Rounds, Controls: true, Thorough: true, RatesInDoubt: true}},
	{of(Schedule), otherBuild, virtualTime, of(Difference), Plan{Reruns: Both, Test: Rates, Reseeds: true}},

	// A stall may be caused by slotdiff's own preloaded library for virtual time, and each stall takes seconds. That excuses the target unless
	// the reference gets through the same input.
	{of(Stalled), notLive, anyClock, anyClass, Plan{Reruns: Target, Test: OneHit, RealTimeFirst: true}},
	{of(Stalled), trusted, realTime, anyClass, Plan{Reruns: Target, Test: OneHit, RealTimeFirst: true}},
	{of(Stalled), trusted, virtualTime, anyClass, Plan{Reruns: Target, Test: OneHit, Controls: true, RealTimeFirst: true}},
	{of(Stalled), otherBuild, virtualTime, anyClass, Plan{Reruns: Target, Test: Rounds, Controls: true, Thorough: true, RealTimeFirst: true, RatesInDoubt: true}},
	{of(Stalled), otherBuild, realTime, anyClass, Plan{Reruns: Both, Test: Rates, Sights: true}},

	{of(Simulation), anyReference, anyClock, anyClass, Plan{}},
	{of(ChangedAnswer), anyReference, anyClock, anyClass, Plan{Reruns: Both, Test: Rates, Reseeds: true}},

	{of(Stray), notLive, anyClock, anyClass, Plan{Reruns: Target, Test: Rounds, Round: UsualRound}},
	{of(Stray), trusted, anyClock, anyClass, Plan{Reruns: Both, Test: Rounds, Round: UsualRound}},
	{of(Stray), otherBuild, anyClock, anyClass, Plan{Reruns: Both, Test: Rates, Round: UsualRound}},
}
