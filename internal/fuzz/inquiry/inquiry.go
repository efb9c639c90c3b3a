// Package inquiry carries what an engine has found out about the reference to triage, so that it is not asked twice.
package inquiry

import (
	"github.com/slotdiff/slotdiff/internal/harness/failure"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
)

// Answer is what an engine has found out by giving the reference an input again. A failure for which neither flag is set is new.
type Answer struct {
	// Inherited is set if the reference fails in the same way.
	Inherited bool
	// Varies is set for a difference if the reference gives the target's answer too.
	Varies bool
	// Reference is how the reference failed instead, if it did.
	Reference failure.Signature
	// Also are the other ways in which the target failed when it got the same input again.
	Also []failure.Signature
	// Rates and Trials are the evidence, if the engine has had a trial.
	Rates  string
	Trials outcome.Trials
}
