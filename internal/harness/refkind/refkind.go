// Package refkind says what a target is compared with. That decides who may excuse a failure, and how the judge confirms one.
//
// Released types keep a boolean named OnlyNew. Convert it where it enters unreleased code: with [Of] for cases, and with
// [OfFuzzer] for a campaign.
package refkind

import (
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
	"github.com/slotdiff/slotdiff/oracle"
)

// Kind is the kind of reference.
type Kind int

const (
	// None means that the target runs alone. It must survive, and agree with itself.
	None Kind = iota
	// Recorded means that the answers stored in the cases stand for the reference. No input can be rerun on it.
	Recorded
	// Trusted means a live server whose answers are right, apart from its documented bugs.
	Trusted
	// OtherBuild means a live build of the target, as with --new. No version or recording decides, and only what is new fails.
	OtherBuild
)

// Of returns the kind of a driver that is the reference of cases. A nil driver leaves their recorded answers.
func Of(reference oracle.Driver, onlyNew bool) Kind {
	if reference == nil && !onlyNew {
		return Recorded
	}
	return OfLive(onlyNew)
}

// OfFuzzer returns the kind of a driver that is the reference of generated inputs. Those have no recording, so a nil driver leaves none.
func OfFuzzer(reference oracle.Driver, onlyNew bool) Kind {
	if reference == nil && !onlyNew {
		return None
	}
	return OfLive(onlyNew)
}

// OfStored returns the kind that a summary records. reference is nil if no live one has run.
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
