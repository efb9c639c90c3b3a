package report

import (
	"slices"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// earlyPrinter is a printer that shows failures before the end.
type earlyPrinter interface {
	failed(*evidence.Summary)
	shows(*evidence.Summary) bool
}

// Failed prints failures whole while a run or a campaign goes on, as its end will. s has the results that have just been confirmed. A printer shows
// each cause once, and [maxFull] failures in all, because an unfinished server has hundreds.
func Failed(p Printer, s *evidence.Summary) {
	if t, ok := p.(earlyPrinter); ok {
		t.failed(s)
	}
}

// Shows reports whether [Failed] would print anything now.
func Shows(p Printer, s *evidence.Summary) bool {
	t, ok := p.(earlyPrinter)
	return ok && t.shows(s)
}

func (p publicPrinter) failed(s *evidence.Summary) { p.progress.failed(s.WithoutShipped()) }

func (p publicPrinter) shows(s *evidence.Summary) bool { return p.progress.shows(s.WithoutShipped()) }

func (t *terminal) failed(s *evidence.Summary) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, f := range findings(s) {
		if t.isDue(f) {
			t.early = append(t.early, f)
			t.println(f.full())
		}
	}
	t.draw()
}

func (t *terminal) shows(s *evidence.Summary) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.ContainsFunc(findings(s), t.isDue)
}

// isDue reports whether a finding is printed before the end. t.mu is held.
func (t *terminal) isDue(f finding) bool {
	switch {
	case len(t.early) == maxFull:
		return false
	case f.class != verdict.Fail, f.word() != outcome.WordChanged: // the target is not to blame
		return false
	case f.notRun, f.isAddition(): // the end lists these in a line each
		return false
	}
	return !slices.ContainsFunc(t.early, f.repeats)
}

// repeats reports whether the end of a run may show a finding in one entry with an earlier one: it has the same step, cause or kind of difference.
func (f *finding) repeats(earlier finding) bool {
	return f.sameStep(&earlier) || slices.ContainsFunc(f.causes, func(cause string) bool {
		return slices.ContainsFunc(earlier.causes, func(other string) bool { return themeOf(other) == themeOf(cause) })
	})
}

// themeOf returns what a cause has in common with the others of its group, or the cause itself if it stands alone.
func themeOf(cause string) string {
	if g, grouped := causekey.GroupOf(cause); grouped {
		return g.Theme
	}
	return cause
}
