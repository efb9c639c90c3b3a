package campaign

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/base/safetext"
	"github.com/slotdiff/slotdiff/internal/harness/causekey"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
)

// maxRare is how many differences that do not repeat a shard may have, each seen once.
const maxRare = 2

// count returns the outcome of each input of a campaign. A missing feature, an engine that was left out, a stream that was cut and an
// unfinished campaign count as one input each, because it is not known how many they stand for.
func (s *Summary) count() outcome.Counts {
	var steps outcome.Tally
	t := &s.Totals
	steps.Add(outcome.Masked, int(t.Masked))
	steps.Add(outcome.Accepted, total(t.Accepted))
	steps.Add(outcome.ReferenceBug, total(t.Bugs))
	steps.Add(outcome.Unconfirmed, int(t.Unconfirmed))
	steps.Add(outcome.Undecided, int(t.Undecided))
	steps.Add(outcome.LinkClosed, int(t.LinkClosed))
	steps.Add(outcome.Stopped, int(t.Stopped))
	for _, g := range s.Findings {
		steps.Add(g.Outcome(), max(1, g.Count))
	}
	steps.Merge(s.Withheld)
	if rare := steps[outcome.Rare]; rare > maxRare*max(1, s.Merged) {
		steps.Add(outcome.Rare, -rare)
		steps.Add(outcome.Unconfirmed, rare)
	}
	steps.Add(outcome.Equal, max(0, int(t.Commands+t.Packets)-steps.Total()-t.Ruled.Of(outcome.KindExcused)))
	steps.Merge(t.Ruled)
	steps.Add(outcome.Held, total(t.Held))
	steps.Add(outcome.Unmodeled, int(t.Cut))
	steps.Add(outcome.Busy, int(t.Abandoned))
	for _, l := range s.Lacks {
		switch {
		case l.Shared:
			steps.Add(outcome.ReferenceLacks, 1)
		case l.Known == "":
			steps.Add(outcome.TargetLacks, 1)
		default:
			steps.Add(outcome.AcceptedLack, 1)
		}
	}
	for _, share := range s.Shares {
		if share.LeftOut != "" {
			steps.Add(outcome.Unavailable, 1)
		}
	}
	if s.incomplete() != "" {
		steps.Add(outcome.Unfinished, 1)
	}
	return outcome.Counts{Steps: steps, Facts: t.Facts}
}

// verdictOf returns how reports show a group under a policy.
func verdictOf(g *triage.Group, p outcome.Policy) verdict.Verdict {
	if p.Exit(g.Outcome()) == outcome.ExitOK {
		return verdict.Known
	}
	return g.Verdict()
}

// writeRulings prints a line for each inherited, fixed or rare fault that is not shown as a finding.
func (s *Summary) writeRulings(b *strings.Builder, shown []*triage.Group) {
	listed := map[string]bool{} // an invariant that both sides break may have a group for each
	for _, g := range s.Findings {
		word := "inherited"
		switch {
		case slices.Contains(shown, g):
			continue
		case g.Outcome() == outcome.Rare:
			seen := strings.TrimSuffix(safetext.Cut(g.Title, maxShown)+"; "+g.Rates, "; ")
			fmt.Fprintf(b, "rare       %s; a campaign may have %d\n  replay   %s\n", seen, maxRare, g.Replay)
			continue
		case g.Outcome() == outcome.Sighted:
			fmt.Fprintf(b, "sighted    %s; %s\n  replay   %s\n", safetext.Cut(g.Title, maxShown), g.Rates, g.Replay)
			continue
		case g.Ruling.IsFixed():
			word = "fixed"
		case !g.Ruling.IsInherited():
			continue
		case g.Kind.OfOracle() && g.Kind != triage.OracleCorrupt: // the target's failure has the line
			continue
		}
		what := causekey.Parse(g.Cause).Name()
		if listed[word+what] {
			continue
		}
		listed[word+what] = true
		if g.Bug != "" {
			what += "; " + g.Bug
		}
		if g.Remembered {
			what += "; remembered"
		}
		fmt.Fprintf(b, "%-10s %s (%d times)\n", word, safetext.Cut(what, maxShown), g.Count)
	}
	if len(s.Withheld) > 0 {
		fmt.Fprintf(b, "withheld   inputs with %s: %s; %s=show lists them\n", outcome.MayHaveShipped, s.Withheld, evidence.ShippedVariable)
	}
}
