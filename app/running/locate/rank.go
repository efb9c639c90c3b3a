package locate

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/app/setup/linecov"
	"github.com/slotdiff/slotdiff/harness/evidence"
)

// This file ranks the changed functions. A line is suspect if failing cases run it and passing ones do not, which the Ochiai coefficient measures.
// A function is as suspect as its worst line.

// The weights of other evidence than the counts of cases.
const (
	// inFailingStep is the factor for a line that first runs in the failing step. Most faults show in the step that runs them.
	inFailingStep = 2
	// inSource is the factor for a function that the failing case is about.
	inSource = 1.5
	// onStack is added for a function in the stack of a crash. It exceeds what a line gets that the failing case has merely run.
	onStack = 2
	// tie is the share of a score above which another score is too close to tell the two apart.
	tie = 0.95
)

// trace has the changed lines that one run of a case has executed. It is nil if that is not known.
type trace map[linecov.Place]bool

// failingRun has the traces of a failing case up to its failing step: with that step, and without.
type failingRun struct {
	*failure
	whole, before trace
}

// spectrum is what the sample has shown.
type spectrum struct {
	places  []linecov.Place
	failing []failingRun
	passing []trace
}

// rank returns the best locations of each group of causes. It returns nil if no failing case was measured.
func (s *spectrum) rank() map[string][]evidence.Location {
	groups := map[string][]failingRun{}
	for _, run := range s.failing {
		if run.whole != nil || run.stack() != "" && s.places != nil {
			groups[run.group] = append(groups[run.group], run)
		}
	}
	if len(groups) == 0 {
		return nil
	}
	out := map[string][]evidence.Location{}
	for group, own := range groups {
		out[group] = s.best(own)
	}
	return out
}

type suspect struct {
	linecov.Place
	score float64
}

// best returns the functions that stand out for the failing runs of one group.
func (s *spectrum) best(own []failingRun) (out []evidence.Location) {
	worst := map[linecov.Place]suspect{} // by function
	for _, at := range s.places {
		function := linecov.Place{File: at.File, Function: at.Function}
		if score := s.score(at, own); at.Function != "" && score > worst[function].score {
			worst[function] = suspect{at, score}
		}
	}
	suspects := slices.SortedFunc(maps.Values(worst), func(a, b suspect) int {
		return cmp.Or(cmp.Compare(b.score, a.score), strings.Compare(a.File, b.File), cmp.Compare(a.Line, b.Line))
	})
	for _, c := range suspects[:min(maxLocations, len(suspects))] {
		if len(suspects) > maxLocations && suspects[maxLocations].score > tie*c.score {
			break
		}
		out = append(out, evidence.Location{Function: c.Function, File: c.File, Line: c.Line, Basis: evidence.FromChange})
	}
	return out
}

// score says how suspect a line is for the failing runs of one group. The failures of the other groups count too, because one fault often shows
// in many ways.
func (s *spectrum) score(at linecov.Place, own []failingRun) float64 {
	passed := 0
	for _, ran := range s.passing {
		if ran[at] {
			passed++
		}
	}
	suspicion := (ochiai(at, own, passed) + ochiai(at, s.failing, passed)) / 2
	total := 0.0
	for _, run := range own {
		if isOnStack(at.Function, run.stack()) {
			total += onStack
		}
		if !run.whole[at] {
			continue
		}
		weighted := suspicion
		if run.before != nil && !run.before[at] {
			weighted *= inFailingStep
		}
		if run.isAbout(at) {
			weighted *= inSource
		}
		total += weighted
	}
	return total / float64(len(own))
}

// ochiai is 1 for a line that all failing cases and no passing one have run, and 0 for a line that no failing case has run.
func ochiai(at linecov.Place, failing []failingRun, passed int) float64 {
	ran, all := 0, 0
	for _, run := range failing {
		if run.whole != nil {
			all++
		}
		if run.whole[at] {
			ran++
		}
	}
	if ran == 0 {
		return 0
	}
	return float64(ran) / math.Sqrt(float64(all*(ran+passed)))
}

// isOnStack reports whether a crash's report has a frame of a function. C prints "(name+0x1f)", and Go "pkg.name(" or "pkg.(*Type).name(".
func isOnStack(function, stack string) bool {
	if stack == "" {
		return false
	}
	pointerMethod := "(*" + strings.Replace(function, ".", ").", 1) + "("
	return strings.Contains(stack, "("+function+"+") || strings.Contains(stack, "."+function+"(") || strings.Contains(stack, pointerMethod)
}

// isAbout reports whether a line is in a function that the failing case names as its source, or in the bundled node's counterpart of one.
func (f *failure) isAbout(at linecov.Place) bool {
	return slices.ContainsFunc(f.about, func(l evidence.Location) bool { return l.Function == at.Function })
}
