// Package refkind says what a target is compared with. The kind of reference decides who may excuse a failure, and how the judge confirms a failure.
//
// Options have a field ReferenceKind. A caller needs to set only [OtherBuild] there, because [Kind.ForCases] and [Kind.ForFuzzer] tell the other
// kinds apart by whether there is a server.
package refkind

import "strconv"

// Kind says what the target is compared with: nothing, a recording, a trusted server or another build. They are in this order.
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

// ForCases returns the kind for a run of cases. Without a server, the reference is the recorded answers of the cases.
func (k Kind) ForCases(hasServer bool) Kind { return max(k.ForFuzzer(hasServer), Recorded) }

// ForFuzzer returns the kind for generated inputs. Those have no recorded answers, so without a server there is no reference.
func (k Kind) ForFuzzer(hasServer bool) Kind {
	if !hasServer && k != OtherBuild {
		return None
	}
	return max(k, Trusted)
}

// OfLive returns the kind of a reference that is known to be a live server.
func OfLive(isOtherBuild bool) Kind {
	if isOtherBuild {
		return OtherBuild
	}
	return Trusted
}

// MarshalJSON writes the key "new" of a summary, which says only whether the reference is another build.
func (k Kind) MarshalJSON() ([]byte, error) { return strconv.AppendBool(nil, k == OtherBuild), nil }

// UnmarshalJSON is the inverse of [Kind.MarshalJSON]. It reads false as the zero value.
func (k *Kind) UnmarshalJSON(text []byte) error {
	isOtherBuild, err := strconv.ParseBool(string(text))
	if isOtherBuild {
		*k = OtherBuild
	}
	return err
}

// IsLive reports whether an input can run on the reference.
func (k Kind) IsLive() bool { return k == Trusted || k == OtherBuild }

func (k Kind) String() string {
	return [...]string{None: "none", Recorded: "recorded", Trusted: "trusted", OtherBuild: "another build"}[k]
}
