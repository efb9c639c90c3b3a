package noise

// Likeness says how the answers of two runs in virtual time compare, in the part of the answer that is being examined.
type Likeness int

// The values of [Likeness].
const (
	NoSymptom    Likeness = iota // the runs agree
	SameSymptom                  // the runs differ as the two builds did under the input's own seed
	OtherSymptom                 // the runs differ in another way
)
