// Package refkind says what a target is compared with. That decides who may excuse a failure, and how the judge confirms one.
//
// Released types keep a boolean named OnlyNew. Convert it with [Of] where it enters unreleased code.
package refkind

import "github.com/slotdiff/slotdiff/oracle"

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
	switch {
	case onlyNew:
		return OtherBuild
	case reference == nil:
		return Recorded
	}
	return Trusted
}

// IsLive reports whether an input can run on the reference.
func (k Kind) IsLive() bool { return k == Trusted || k == OtherBuild }

func (k Kind) String() string {
	return [...]string{None: "none", Recorded: "recorded", Trusted: "trusted", OtherBuild: "another build"}[k]
}
