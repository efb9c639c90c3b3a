// Package refkind says what a target is compared with. The kind of reference decides who may excuse a failure, and how the judge confirms a failure.
//
// Released types keep a boolean named OnlyNew. Convert that boolean to a [Kind] where it enters unreleased code: with [Of] for cases, and with
// [OfFuzzer] for a campaign.
package refkind

import (
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/oracle"
)

// Kind says what the target is compared with: nothing, a recording, a trusted server or another build.
type Kind int

const (
	// None means that the target runs alone. It must survive, and agree with itself.
	None Kind = iota
	// Recorded means that the answers stored in the cases stand for the reference. No input can be rerun on such a reference.
	Recorded
	// Trusted means a live server whose answers are right, apart from its documented bugs.
	Trusted
	// OtherBuild means another live build of the target, as with --new. No version or recording decides, and only a failure that is new in the target
	// counts.
	OtherBuild
)

// Of returns the kind of reference for a run of cases. With a nil driver, the reference is the recorded answers of the cases.
func Of(reference oracle.Driver, onlyNew bool) Kind {
	if reference == nil && !onlyNew {
		return Recorded
	}
	return OfLive(onlyNew)
}

// OfFuzzer returns the kind of reference for generated inputs. Those have no recorded answers, so a nil driver means that there is no reference.
func OfFuzzer(reference oracle.Driver, onlyNew bool) Kind {
	if reference == nil && !onlyNew {
		return None
	}
	return OfLive(onlyNew)
}

// OfStored returns the kind of reference that a stored summary records. reference is nil if no live reference has run.
func OfStored(reference *oracle.Identity, p outcome.Policy) Kind {
	if reference == nil && !p.OnlyNew {
		return Recorded
	}
	return OfLive(p.OnlyNew)
}

// OfLive returns the kind of a reference that is known to be a live server.
func OfLive(onlyNew bool) Kind {
	if onlyNew {
		return OtherBuild
	}
	return Trusted
}

// ExitPolicy returns the policy that gives outcomes their exit codes. Against another build, inherited and fixed failures pass.
func (k Kind) ExitPolicy() outcome.Policy { return outcome.Policy{OnlyNew: k == OtherBuild} }

// IsLive reports whether an input can run on the reference.
func (k Kind) IsLive() bool { return k == Trusted || k == OtherBuild }

func (k Kind) String() string {
	return [...]string{None: "none", Recorded: "recorded", Trusted: "trusted", OtherBuild: "another build"}[k]
}
