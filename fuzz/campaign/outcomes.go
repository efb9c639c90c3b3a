package campaign

import (
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// maxRare is how many unreproducible differences a shard may see. If there are more, all count as unconfirmed.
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
	for _, p := range s.replayedFailures() {
		steps.Add(s.outcomeOf(p), 1)
	}
	if rare := steps[outcome.Rare]; rare-s.rareDuplicates() > maxRare*max(1, s.Merged) {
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

// rareDuplicates counts the rare differences that share their pipeline with an earlier one. A single race, such as that of a key which expires,
// changes all the replies that read its result.
func (s *Summary) rareDuplicates() (n int) {
	seen := map[string]bool{}
	for _, g := range s.Findings {
		if g.Outcome() != outcome.Rare || g.Pipeline == "" {
			continue
		}
		if seen[g.Pipeline] {
			n++
		}
		seen[g.Pipeline] = true
	}
	return n
}

// verdictOf returns how reports show a finding under a policy.
func verdictOf(g *triage.Finding, p outcome.Policy) verdict.Verdict {
	if p.Exit(g.Outcome()) == outcome.ExitOK {
		return verdict.Known
	}
	return g.Verdict()
}

// ending is what the exit code follows from. An incomplete campaign has an outcome that says so.
func (s *Summary) ending() outcome.Ending {
	return outcome.Ending{Inputs: &s.Outcomes, Policy: s.Policy}
}
