package evidence

import (
	"cmp"
	"maps"
	"slices"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// Rank orders causes by how much attention they need. A lower rank is listed first.
type Rank int

// The ranks, from most to least severe.
const (
	Fatal      Rank = iota // the target crashed or hung, which cannot be accepted
	New                    // a difference that is not accepted
	OfOracle               // a fault of the oracle, which does not count against the target
	KnownCause             // accepted
)

// Rank returns the rank of the cause.
func (c *CauseEntry) Rank() Rank {
	switch {
	case causekey.Fatal(c.Kind):
		return Fatal
	case causekey.OfOracle(c.Kind):
		return OfOracle
	case c.Known != "":
		return KnownCause
	default:
		return New
	}
}

// causes has one entry per cause and case. The zero value is ready for use.
type causes []CauseEntry

// isOpen reports whether the judge has neither blamed the target for a cause nor excused it.
func isOpen(c verdict.Cause) bool {
	return c.Outcome == outcome.Sighted || c.Outcome == outcome.Unconfirmed && c.Known == ""
}

// isDismissed reports whether the judge has ruled that a cause says nothing about the target, as it does for noise.
func isDismissed(c verdict.Cause) bool {
	o := c.Outcome
	return c.Known == "" && (o == outcome.Varies || o == outcome.Busy || o == outcome.Waived || o == outcome.Outlier || o == outcome.Rare)
}

// add notes the causes of one case and returns their keys.
func (g *causes) add(res *verdict.Result, replay string) (keys []string) {
	for _, c := range res.Causes {
		if slices.Contains(keys, c.Key) || isRuledFailure(c) || isOpen(c) && res.Verdict != verdict.Fail || isDismissed(c) && res.Verdict == verdict.Known {
			continue
		}
		// A baseline may accept the cause in one step, and not in a later one.
		if at := slices.IndexFunc(res.Causes, func(o verdict.Cause) bool { return o.Key == c.Key && o.Known == "" && o.Outcome == "" && !o.Follows }); at >= 0 {
			c = res.Causes[at]
		}
		keys = append(keys, c.Key)
		*g = append(*g, CauseEntry{
			Cause: c.Key, Kind: c.Kind, Title: c.Title, Count: 1, Case: res.Case, Line: c.Line, Reason: res.Reason, Known: string(c.Known),
			ReplayCmd: replay,
		})
	}
	return keys
}

// Rank merges the entries of each cause and sorts them by rank, severity, how suspect their contract row is, and frequency. A cause
// is represented by a case of the suspected row if there is one, and otherwise by its first case by name.
func (s Suspicion) Rank(list []CauseEntry) []CauseEntry {
	byCause := map[string]CauseEntry{}
	for _, e := range list {
		if old, ok := byCause[e.Cause]; ok {
			e = s.merge(old, e)
		}
		e.Severity = causekey.SeverityOf(e.Cause).String()
		byCause[e.Cause] = e
	}
	out := slices.Collect(maps.Values(byCause))
	severity := map[string]int{}
	for key := range byCause {
		severity[key] = causekey.Order(key)
	}
	slices.SortFunc(out, func(a, b CauseEntry) int {
		return cmp.Or(cmp.Compare(a.Rank(), b.Rank()), cmp.Compare(severity[a.Cause], severity[b.Cause]), lacksFirst(a)-lacksFirst(b),
			cmp.Compare(s[b.Reason], s[a.Reason]), cmp.Compare(b.Count, a.Count), cmp.Compare(a.Cause, b.Cause))
	})
	return out
}

// lacksFirst puts missing features before missing commands: they have no reason code to be ranked by, and keep the most cases from running.
func lacksFirst(e CauseEntry) int {
	if e.Kind == verdict.Lacks {
		return 0
	}
	return 1
}

// merge combines two entries of one cause. An entry that is not accepted takes precedence.
func (s Suspicion) merge(a, b CauseEntry) CauseEntry {
	first := a
	if cmp.Or(cmp.Compare(min(len(b.Known), 1), min(len(a.Known), 1)), cmp.Compare(s[a.Reason], s[b.Reason]),
		cmp.Compare(b.Case, a.Case)) < 0 {
		first = b
	}
	first.Count, first.Steps = a.Count+b.Count, cmp.Or(first.Steps, a.Steps, b.Steps)
	for _, other := range []CauseEntry{a, b} {
		if first.Where == nil {
			first.Where = other.Where
		}
	}
	return first
}

// MergeCauses merges the causes of several runs whose case results are not available.
func MergeCauses(lists ...[]CauseEntry) []CauseEntry {
	return Suspicion(nil).Rank(slices.Concat(lists...))
}
