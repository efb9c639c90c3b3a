// Package confirm is the policy of triage, as one table (table.go). For a [Situation], it has the [Plan] that says who reruns an input, how often,
// and what confirms its failure. docs/generated/triage.md shows the table.
//
// The package runs nothing and rules on nothing. Triage makes the runs of a plan, and package judge applies the plan's test.
//
// Invariant: every situation has exactly one row.
package confirm

import "github.com/slotdiff/slotdiff/harness/verdict/refkind"

// Situation is all that decides how triage confirms a failure: the kinds of input, reference and clock, and what the input has shown.
type Situation struct {
	Input     Input
	Reference refkind.Kind
	Clock     Clock
	Class     Class
}

// Input is the kind of input that is rerun. The kind decides what a run costs, and whether a run repeats the timing of the last one.
type Input int

// The kinds of input. The case that an engine writes for a suspected failure is a NewCase first, a Case once it has failed, and a RuledCase after
// its reduction.
const (
	NewCase         Input = iota // a case that has not run yet: the engine saw the failure in its own run
	Case                         // a case that has failed, and the question is which side is to blame
	RuledCase                    // a case for which the only question is whether it reproduces a failure
	Packets                      // a stream of packets, on the engine's own servers
	Commands                     // a stream of commands in which the target left a command unanswered
	BlockedCommands              // like Commands, but behind a blocking command; it stalls within a second
	Trace                        // an input of the swarm, which fixes the timing of its steps
	Schedule                     // an input of fuzz cluster, which does not fix its timing
	Stalled                      // a trace or a schedule on which a server has stalled in virtual time without looping
	Simulation                   // a schedule in the simulator, which is deterministic
	ChangedAnswer                // a trace to which two builds give different answers under some seeds only
	Stray                        // the input of a failure that no engine has reported, such as a crash in a probe; an unknown one gets six reruns
	inputs                       // the number of inputs
)

func (in Input) String() string {
	return [...]string{
		NewCase: "new case", Case: "case", RuledCase: "ruled case", Packets: "packets", Commands: "commands", BlockedCommands: "blocked commands",
		Trace: "trace", Schedule: "schedule", Stalled: "stalled", Simulation: "simulation", ChangedAnswer: "changed answer", Stray: "stray",
	}[in]
}

// Clock says whether an input runs in real or in virtual time.
type Clock int

// The values of [Clock].
const (
	Real    Clock = iota
	Virtual       // a run repeats exactly, and another seed exercises other races
	clocks        // the number of clocks
)

func (c Clock) String() string { return [...]string{Real: "real", Virtual: "virtual"}[c] }

// Class says what an input has shown.
type Class int

// The values of [Class].
const (
	Failure     Class = iota // the target has crashed, or broken a check that no timing excuses
	Hang                     // the target has stopped answering
	Difference               // an answer differs, or a check has failed that healthy servers fail now and then
	OfReference              // the reference has crashed, hung or corrupted its memory
	classes                  // the number of classes
)

func (c Class) String() string {
	return [...]string{Failure: "failure", Hang: "hang", Difference: "difference", OfReference: "reference's failure"}[c]
}
