// Package inquiry carries what an engine has found out about the reference to triage, so that it is not asked twice.
package inquiry

import (
	"github.com/slotdiff/slotdiff/internal/harness/failure"
	"github.com/slotdiff/slotdiff/internal/harness/judge"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
)

// Answer is what an engine has seen the reference do with an input.
type Answer struct {
	// Tally and Trials are those of the judge, if the engine has had a trial of a failure.
	judge.Tally
	Trials outcome.Trials
	// OnBoth is set instead if the reference has failed in the same way in one run. That is a sample, and no ruling.
	OnBoth bool
	// Varies is set for a difference if the reference gives the target's answer too.
	Varies bool
	// Reference is how the reference failed in the trial, if it did.
	Reference failure.Signature
}

// IsInherited reports whether the judge has ruled so. a may be nil.
func (a *Answer) IsInherited() bool { return a != nil && a.Ruling == judge.Inherited }
