// Package inquiry asks the reference about a stream of packets or commands, on the engine's own servers. A case sends at another pace, and
// may not have the same race. The engine only makes the runs, and passes the [Answer] on to triage, so that nothing is asked twice.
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

// Unchecked counts the checks that an engine has left out, because it has seen the reference not follow their policy.
func Unchecked(n int) outcome.Tally { return judge.Unchecked(n) }
