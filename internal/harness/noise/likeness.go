package noise

// Likeness says how two runs in virtual time compare in the part of an answer that is examined.
type Likeness int

// The likenesses.
const (
	NoSymptom    Likeness = iota // the runs agree
	SameSymptom                  // they differ as two builds do under the input's own seed
	OtherSymptom                 // they differ in another way
)
