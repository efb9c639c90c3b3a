// Package locate says where to look for the fault behind each cause of a run. A location is a hint: nothing here changes a verdict, and a
// run without failures costs nothing.
//
//	hints, err := locate.Find(ctx, run) // while the servers are open
//	hints.Fill(summary)
//
// With a base commit, Find repeats a sample of the failing and the passing cases on the target, and notes which changed lines each has run.
// The functions of those lines are then ranked (rank.go). Without one, a location is the function of Redis that the case is about, and its
// counterpart in the bundled node (source.go).
//
// Limits: a change without code, such as a constant's value, is not located, and neither is a trace of the swarm. A target in another
// language than C, C++ or Rust has only the locations of its cases' sources.
package locate

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/slotdiff/slotdiff/app/setup/linecov"
	"github.com/slotdiff/slotdiff/fuzz/swarm"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/bundled"
)

// maxLocations is how many functions a cause names. A reader does not follow more.
const maxLocations = 3

// DefaultBudget bounds how long the report of a failed run waits for its locations, apart from building the bundled node.
const DefaultBudget = 30 * time.Second

// Run is a run whose cases have ended.
type Run struct {
	Suite   *gate.Suite
	Cases   []*scenario.Case
	Results []*verdict.Result
	// Findings has what the fuzzers have added to the run.
	Findings []swarm.Part
	// Armed has the breakpoints on the target's changed lines. Base is the commit that the user has named. Both may be nil.
	Armed *linecov.Armed
	Base  *linecov.Base
	// Budget is the time for repeating cases. If it is not positive, none is repeated.
	Budget time.Duration
}

// Hints has the locations of a run's causes. The zero value has none.
type Hints struct {
	failures []*failure
	// changed has the best changed functions of each group of causes. It is nil unless cases were repeated.
	changed map[string][]evidence.Location
}

// Find collects what [Hints.Fill] needs. The hints are usable even with an error, which says why they know nothing about changed code.
func Find(ctx context.Context, r Run) (h Hints, err error) {
	if h.failures = failuresOf(r); h.failures == nil {
		return h, nil
	}
	var packages map[string]string
	if r.Suite.Target.Identity().How == oracle.Bundled {
		if packages, err = bundled.Packages(ctx); err != nil {
			return h, err
		}
	}
	counterparts := readMirrors(ctx, packages)
	for _, f := range h.failures {
		f.about = counterparts.locations(f)
	}
	if r.Budget <= 0 || ctx.Err() != nil {
		return h, ctx.Err()
	}
	m, err := openMeter(ctx, r, packages)
	if m == nil {
		return h, err
	}
	spectrum, err := measure(ctx, r, m, h.failures)
	h.changed = spectrum.rank()
	return h, errors.Join(err, m.Close())
}

// Fill gives the causes of a summary their locations.
func (h Hints) Fill(s *evidence.Summary) {
	type key struct{ cause, name string }
	failures := map[key]*failure{}
	for _, f := range h.failures {
		at := key{f.Key, f.result.Case}
		failures[at] = cmp.Or(failures[at], f)
	}
	for i := range s.Causes {
		e := &s.Causes[i]
		switch f := failures[key{e.Cause, e.Case}]; {
		case f == nil:
		case h.changed != nil:
			e.Where = h.changed[f.group]
		default:
			e.Where = shortened(f.about)
		}
	}
}
