package baseline

import (
	"slices"

	"github.com/slotdiff/slotdiff/harness/known"
	"github.com/slotdiff/slotdiff/internal/harness/checks"
)

// Format returns the format whose checks and set-ups a run uses, and which an update writes. Entries keep their meaning only with those
// that they were made with. The last file decides. A built-in list alone has [known.Format].
func (b *Baseline) Format() int {
	if b.usesBuiltIn() && len(b.own) == 0 {
		return known.Format
	}
	if len(b.own) == 0 || b.migrate {
		return known.LatestFormat
	}
	last := b.own[len(b.own)-1]
	if last.Format == 0 && (b.file != "" || last.NamesBugs()) {
		return known.LatestFormat
	}
	return max(last.Format, known.Format)
}

// Predates returns the checks that a run leaves out, because the lists cannot accept what they find. b may be nil.
func (b *Baseline) Predates() checks.Set {
	if b == nil {
		return 0
	}
	out := checks.After(b.Format())
	// A built-in list is made of recorded answers, which have no snapshots. A file with a line about bugs is newer than snapshots.
	unnumbered := func(d *known.Differences) bool { return d.Format == 0 && !d.NamesBugs() }
	if b.usesBuiltIn() || b.file == "" && slices.ContainsFunc(b.own, unnumbered) {
		out |= checks.Snapshots | checks.FuzzFacts
	}
	if len(b.own) == 0 { // a built-in list accepts nothing of fuzz cluster, no slow wait and no broken invariant, and so has nothing to lose
		out &^= checks.Storms | checks.IPAddresses | checks.ShortWaits | checks.AllInvariants
	}
	if len(b.own) > 0 && !slices.ContainsFunc(b.own, func(d *known.Differences) bool { return !d.BeforeProbe }) {
		out |= checks.Debug
	}
	return out
}

// PredatesProbe reports whether all the user's baselines were made without a probe for features.
func (b *Baseline) PredatesProbe() bool { return b.Predates().Has(checks.Debug) }

// CoversSnapshots reports whether the lists can accept a difference in the final snapshot of a case.
func (b *Baseline) CoversSnapshots() bool { return !b.Predates().Has(checks.Snapshots) }

// Current reports whether the lists can accept what any check of the fuzzers finds. b may be nil.
func (b *Baseline) Current() bool { return !b.Predates().Has(checks.FuzzFacts) }
