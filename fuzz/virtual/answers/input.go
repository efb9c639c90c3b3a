package answers

import (
	"context"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/evidence/bugpage"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// This file is the contract between an engine that compares answers and triage.

// Side is one of the two builds.
type Side int

// The sides.
const (
	Reference Side = iota
	Target
)

// Input is an episode that both builds have run under its own seed. It is immutable, and safe for concurrent use. An error means that the harness
// failed.
type Input interface {
	Pair() Pair
	Steps() int
	// Rerun runs the input on one side, with reseed added to its seed. It stops after step until, unless until is zero.
	Rerun(ctx context.Context, side Side, reseed, until int) (*Transcript, error)
	// WithoutLimits returns the input with reruns that lack the limits which a seed moves. Near such a limit, a harmless change looks like a race.
	WithoutLimits() Input
	// Has reports whether the input has a feature, and Without runs it without some steps and features.
	Has(feature string) bool
	Without(ctx context.Context, steps []int, features []string) (Input, error)
	// Shrink returns successively smaller inputs with the symptom of a difference, beginning with this one, and how many it has tried. keeps may
	// reject a candidate.
	Shrink(ctx context.Context, d Difference, keeps func(Input, Difference) bool) (stages []Input, tries int, _ error)
	// Trigger returns the features of a small input that lead to a difference, the most telling one first.
	Trigger(Difference) []string
	// Describe returns the folder of a finding, whose first file is the one to replay. rate says how often the builds differ.
	Describe(d Difference, rate string) ([]evidence.File, *bugpage.Page)
}

// Mismatch is an episode in which the builds differ.
type Mismatch struct {
	Input
	// Given is set if the user has supplied the input, which is then reduced only to tell a change from noise.
	Given bool
	// AllowsAdditions lets the differences with a [Difference].NewCommand pass.
	AllowsAdditions bool
	// Replay returns the command that runs a saved input.
	Replay func(path string) string
	// Facts gets the outcome of each difference from triage, which then calls Done.
	Facts outcome.Tally
	Done  func()
	// Dropped gets the differences that triage has ruled to be noise, one for each symptom.
	Dropped []Dropped
}

// Dropped is a difference that is noise, with an input that shows it.
type Dropped struct {
	Difference
	In Input
	// Why says how that was found.
	Why string
}
