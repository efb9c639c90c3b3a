package causekey

// Divergent is one part in which two replies differ.
type Divergent struct {
	// Key has the complete sentence of an error, because no listing pins its value. Joined is the key that a case would report.
	Key    Key
	Joined string
	// Path says where in the reply it is, and Inner is set unless that is its first line.
	Path, Want, Got string
	Inner           bool
	// Named is set for a member with a name, and for a word in a text. Field is that member's name if only its value differs.
	Named bool
	Field string
	// OneSided has the names of the fields that only one reply has, if that is the difference.
	OneSided []string
}
