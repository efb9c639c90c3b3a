package history

import (
	"cmp"
	"math"
	"slices"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/evidence/overview"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// result is what is kept of a case.
type result struct {
	Case   string `json:"case"`
	Seed   uint64 `json:"seed"`
	Input  string `json:"input_digest"`
	Failed bool   `json:"failed,omitempty"`
	// Reached is the last place that was compared.
	Reached     int             `json:"reached"`
	Differences []difference    `json:"differences,omitempty"`
	Answers     outcome.Answers `json:"answers,omitempty"`
	// Counting says by which rules Answers was counted. It is zero for those of the first releases.
	Counting int `json:"counting,omitempty"`
}

// counting is [result].Counting for this release, in which the refusals of a row are one answer.
const counting = 1

// A place in a case is a line, or one of these.
const (
	nowhere = -1
	// atStart is the check for missing features, and atEnd the checks after the last step.
	atStart = 0
	atEnd   = math.MaxInt32
)

// difference is one, accepted or not. Those in order alone are left out, because they come and go by chance, and so is an
// invariant that is always broken, which any case may report.
type difference struct {
	Cause string `json:"cause"`
	Title string `json:"title"`
	Place int    `json:"place"`
}

func resultOf(c *evidence.CaseEntry) result {
	r := result{Case: c.Case, Seed: c.Seed, Input: c.InputDigest, Failed: c.Bad(), Reached: cmp.Or(c.LastLine, nowhere), Answers: c.Answers}
	r.Counting = counting
	// Without a live reference, the invariants are all that is checked at the end.
	if ends := c.Outcomes.Ends; ends.Total() > ends.Of(outcome.KindNotCompared) || ends[outcome.NoLiveReference] > 0 {
		r.Reached = atEnd
	}
	for _, d := range c.Differences {
		own := difference{Cause: d.Key, Title: cmp.Or(d.Title, d.Key), Place: cmp.Or(d.Line, atEnd)}
		kind := causekey.Parse(d.Key).Kind
		if kind == causekey.Lacks {
			own.Title, own.Place, r.Failed = d.Key, atStart, false
		}
		if slices.Contains(c.Causes, d.Key) && !causekey.OfOracle(kind) && !d.Reordered && d.Subject != causekey.AlwaysBroken && !r.has(own) {
			r.Differences, r.Reached = append(r.Differences, own), max(r.Reached, own.Place)
		}
	}
	return r
}

// isEditOf reports whether the case is known to have other steps than before. Its digest covers the seed too.
func (r *result) isEditOf(last *result) bool { return r.Seed == last.Seed && r.Input != last.Input }

func (r *result) has(d difference) bool {
	return slices.ContainsFunc(r.Differences, func(own difference) bool { return own.Place == d.Place && own.Cause == d.Cause })
}

// replaces reports whether the result has a difference at a place that another result does not have there.
func (r *result) replaces(other *result, place int) bool {
	return slices.ContainsFunc(r.Differences, func(d difference) bool { return d.Place == place && !other.has(d) })
}

// compare reports the trend of each difference in either result. A difference is gone only if its step was compared again.
func (r *result) compare(last *result, report func(overview.Trend, difference)) {
	for _, d := range r.Differences {
		switch {
		case last.has(d):
			report(overview.StillWrong, d)
		case d.Place > last.Reached:
			report(overview.NewlyReached, d)
		case last.replaces(r, d.Place):
			report(overview.WrongOtherwise, d)
		default:
			report(overview.NewlyWrong, d)
		}
	}
	for _, d := range last.Differences {
		switch {
		case r.has(d), r.replaces(last, d.Place):
		case d.Place > r.Reached:
			report(overview.NotReached, d)
		default:
			report(overview.NewlyRight, d)
		}
	}
}
