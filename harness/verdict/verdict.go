// Package verdict defines the six verdicts, their exit codes, and the result record that the runner produces and that
// evidence and report consume. It is data only.
package verdict

// Verdict is the outcome of one case.
type Verdict string

// The verdicts, from least to most severe.
const (
	// Pass means that the target, the oracle and the recording agree after masking.
	Pass Verdict = "pass"
	// Known means that a baseline or a built-in list accepts every difference.
	Known Verdict = "known"
	// Skip means that a need of the case is not met. Result.Cause names it.
	Skip Verdict = "skip"
	// Fail means that the target differs from the oracle or, without one, from the recording.
	Fail Verdict = "fail"
	// Unknown means that the oracle differs from the recording, or the harness could not run a step.
	Unknown Verdict = "unknown"
	// OracleFault means that the oracle died, hung or broke an invariant.
	OracleFault Verdict = "oracle-fault"
)

// All lists every verdict in the order in which reports count them.
func All() []Verdict { return []Verdict{Pass, Fail, Known, Skip, Unknown, OracleFault} }

// The modes of a run.
const (
	Strict   = "strict"
	Hardened = "hardened"
)
