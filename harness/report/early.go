package report

import (
	"slices"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// Failed prints failures whole while a run or a campaign goes on, as its end will. s has the results that have just been confirmed. A printer shows
// each cause once, and [maxFull] failures in all, because an unfinished server has hundreds.
func Failed(p Printer, s *evidence.Summary) {
	if t, ok := p.(interface{ failed(*evidence.Summary) }); ok {
		t.failed(s)
	}
}

func (p publicPrinter) failed(s *evidence.Summary) { p.progress.failed(s.WithoutShipped()) }

func (t *terminal) failed(s *evidence.Summary) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, f := range findings(s) {
		switch {
		case len(t.early) == maxFull:
		case f.class != verdict.Fail, f.word() != outcome.WordChanged: // the target is not to blame
		case f.notRun, f.isAddition(): // the end lists these in a line each
		case slices.ContainsFunc(t.early, f.repeats):
		default:
			t.early = append(t.early, f)
			t.println(f.full())
		}
	}
	t.draw()
}

// repeats reports whether a finding has a cause of an earlier one, or shows in the same step.
func (f *finding) repeats(earlier finding) bool {
	return f.sameStep(&earlier) || slices.ContainsFunc(earlier.causes, func(cause string) bool { return slices.Contains(f.causes, cause) })
}
