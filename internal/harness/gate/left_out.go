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

// TestsTLS reports whether a run of all cases also runs the cases about TLS. It does between two builds, if the reference has TLS. If the reference
// lacks TLS, the summary says so.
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
	case target == feature.RefusesTLS: // only a refusal counts as a missing feature; the cases show any other failure
		s.Probed.Without(feature.TLS, target)
	}
	return s.noTLS == ""
}

// SkipStrayFailure turns a failure outside any case into a skip if the user has left out its input. It returns the reason, or "" if the failure
// counts. inProbe is set if the failure came in a probe. An unfinished server may be known to crash on a feature that its baseline or --without leaves
// out, and the probe tries every feature regardless.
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

// predated returns the checks that this run leaves off because its baseline was written by an older release of slotdiff.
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
