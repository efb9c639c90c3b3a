package gate

import (
	"context"

	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/slowdown"
)

// TestsTLS reports whether a run of all cases also runs the cases about TLS. It does between two builds, if the reference has TLS. If the reference
// lacks TLS, the summary says so.
func (s *Suite) TestsTLS(ctx context.Context) bool {
	if s.ReferenceKind() != refkind.OtherBuild {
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

// SkipStrayFailure turns a failure outside any case into a skip if a baseline has a skip line for its name. It returns the reason, or "" if the
// failure counts.
func (s *Suite) SkipStrayFailure(res *verdict.Result) (why string) {
	if res.Verdict == verdict.Known {
		return ""
	}
	if why = s.Baseline.Skip(res.Case); why != "" {
		judge.Dismiss(res, why)
		res.Steps = nil
	}
	return why
}

// leftOut has a sentence for each reason why the run has checked less than it could.
func (s *Suite) leftOut() (out []string) {
	if s.Oracle != nil && s.Baseline.AllowsUnrecorded() {
		out = append(out, "The state at the end of each case is not compared: a built-in baseline has no answer for it.")
	}
	if s.noTLS != "" {
		out = append(out, "TLS is untested: "+s.noTLS+".")
	}
	return out
}
