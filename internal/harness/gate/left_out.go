package gate

import (
	"context"
	"fmt"

	"github.com/slotdiff/slotdiff/harness/known"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/base/slowdown"
	"github.com/slotdiff/slotdiff/internal/harness/checks"
	"github.com/slotdiff/slotdiff/internal/harness/feature"
	"github.com/slotdiff/slotdiff/internal/harness/judge"
	"github.com/slotdiff/slotdiff/internal/harness/refkind"
)

// TestsTLS reports whether a run of all cases gains those about TLS. The reference decides, and the summary says if it lacks TLS.
func (s *Suite) TestsTLS(ctx context.Context) bool {
	if s.ReferenceKind() != refkind.OtherBuild || s.Baseline.Predates().Has(checks.Inputs) {
		return false
	}
	ctx = slowdown.With(ctx, s.Slowdown())
	if s.opts.Without.Has(feature.TLS) {
		s.noTLS = "--without names it"
		return false
	}
	switch reference, target := feature.ProbeTLS(ctx, s.Oracle), feature.ProbeTLS(ctx, s.Target); {
	case reference != "" && target != "":
		s.noTLS = "both builds lack it"
	case reference != "":
		s.noTLS = "the reference lacks it"
	case target == feature.RefusesTLS: // the cases show any other failure
		s.Probed.Without(feature.TLS, target)
	}
	return s.noTLS == ""
}

// SkipStrayFailure skips a failure outside any case if the user has left out its input, and returns the reason or "". inProbe is set if a probe
// has caused it. A young server may be known to crash on features that its gate does without, and the probe tries them all.
func (s *Suite) SkipStrayFailure(res *verdict.Result, inProbe bool) (why string) {
	if res.Verdict == verdict.Known {
		return ""
	}
	if narrowed := len(s.opts.Baselines) > 0 || s.opts.Without != 0; narrowed && s.ReferenceKind() != refkind.OtherBuild && inProbe {
		why = "a probe ignores --baseline and --without"
	} else {
		why = s.Baseline.Skip(res.Case)
	}
	if why != "" {
		judge.Dismiss(res, why)
		res.Steps = nil
	}
	return why
}

// leftOut has a sentence for each reason why the run has checked less than it could.
func (s *Suite) leftOut(results []*verdict.Result) (out []string) {
	if s.predated() != 0 || newCasesNote(results) != "" {
		out = append(out, fmt.Sprintf("The baseline predates format %d, so newer checks are off; run all cases with --update-baseline.", known.LatestFormat))
	}
	if s.noTLS != "" {
		out = append(out, "TLS is untested: "+s.noTLS+".")
	}
	return out
}

// predated returns the checks that this run would make with a newer baseline.
func (s *Suite) predated() checks.Set {
	off := s.Baseline.Predates() &^ checks.Debug
	if s.Oracle == nil {
		off &^= checks.Snapshots | checks.FuzzFacts
	}
	if s.ReferenceKind() != refkind.OtherBuild {
		off &^= checks.OfTwoBuilds
	}
	return off
}
