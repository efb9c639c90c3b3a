// Package overview is what a report says of a campaign besides its findings, which it shows as the cases of a run. It is data only.
package overview

// Campaign describes the work of one or more fuzzers.
type Campaign struct {
	// Control is set if the reference was run against itself.
	Control bool
	// Fuzzers is empty unless several have taken turns.
	Fuzzers []Fuzzer
	// Incomplete says why the absence of findings proves nothing, or is empty.
	Incomplete string
	// Resume is the directory from which it can be continued, or empty.
	Resume string
	// Withheld says how many inputs a public summary leaves out, or is empty.
	Withheld string
	// Index is the path of the index of its bugs, and IndexLink its URL relative to the report. Both are empty without a directory of bugs.
	Index, IndexLink string
	Coverage         []Coverage
	// Details are further counts and measurements. They may name a failure that has shipped.
	Details []string
}

// Fuzzer says what one fuzzer has done, or why it was left out.
type Fuzzer struct{ Name, Work string }

// Coverage says how many things of one kind the inputs have met.
type Coverage struct {
	Kind string `json:"kind"`
	Met  int    `json:"met"`
	// Total is zero if the fuzzer cannot list them.
	Total   int      `json:"total"`
	Missing []string `json:"missing,omitempty"`
}

// Public returns the campaign without its details. It is nil if c is.
func (c *Campaign) Public() *Campaign {
	if c == nil {
		return nil
	}
	return &Campaign{
		Control: c.Control, Fuzzers: c.Fuzzers, Incomplete: c.Incomplete, Withheld: c.Withheld, Coverage: c.Coverage,
		Index: c.Index, IndexLink: c.IndexLink,
	}
}
