package evidence

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/verdict"
)

// Rank orders causes by what a reader has to know first: the lower, the sooner.
type Rank int

// The ranks.
const (
	Grave      Rank = iota // the target crashed or hung, which nothing accepts
	New                    // a difference that nothing accepts
	OfOracle               // a fault of the oracle, which says nothing against the target
	KnownCause             // accepted
)

// Rank says where the cause stands among others.
func (c *CauseEntry) Rank() Rank {
	switch {
	case c.Kind == "target-crash" || c.Kind == "target-hang":
		return Grave
	case strings.HasPrefix(c.Kind, "oracle-"):
		return OfOracle
	case c.Known != "":
		return KnownCause
	default:
		return New
	}
}

// causes are what cases show, each cause once a case. The zero value is ready for use.
type causes []CauseEntry

// add notes the causes of one case and returns their keys.
func (g *causes) add(res *verdict.Result, replay string) (keys []string) {
	for _, c := range res.Causes {
		if slices.Contains(keys, c.Key) {
			continue
		}
		keys = append(keys, c.Key)
		*g = append(*g, CauseEntry{
			Cause: c.Key, Kind: c.Kind, Title: c.Title, Count: 1, Case: res.Case, Line: c.Line, Reason: res.Reason, Known: c.Known, ReplayCmd: replay,
		})
	}
	return keys
}

// Rank makes one entry of all that have one cause, and lists them: the gravest first, then those of the row that is suspected most, then the
// most frequent. The first case by name stands for all, one of the suspected row before others.
func (s Suspicion) Rank(list []CauseEntry) []CauseEntry {
	byCause := map[string]CauseEntry{}
	for _, e := range list {
		if old, ok := byCause[e.Cause]; ok {
			e = s.merge(old, e)
		}
		byCause[e.Cause] = e
	}
	out := slices.Collect(maps.Values(byCause))
	slices.SortFunc(out, func(a, b CauseEntry) int {
		return cmp.Or(cmp.Compare(a.Rank(), b.Rank()), lacksFirst(a, b), cmp.Compare(s[b.Reason], s[a.Reason]), cmp.Compare(b.Count, a.Count), cmp.Compare(a.Cause, b.Cause))
	})
	return out
}

// lacksFirst orders missing features before differences: they have no reason code to be ranked by, and block the most cases.
func lacksFirst(a, b CauseEntry) int {
	switch {
	case a.Kind == b.Kind || a.Kind != verdict.Lacks && b.Kind != verdict.Lacks:
		return 0
	case a.Kind == verdict.Lacks:
		return -1
	}
	return 1
}

// merge makes one entry of two of one cause. What nothing accepts stands before what is accepted.
func (s Suspicion) merge(a, b CauseEntry) CauseEntry {
	first := a
	if cmp.Or(cmp.Compare(min(len(b.Known), 1), min(len(a.Known), 1)), cmp.Compare(s[a.Reason], s[b.Reason]), cmp.Compare(b.Case, a.Case)) < 0 {
		first = b
	}
	first.Count = a.Count + b.Count
	return first
}

// MergeCauses makes one list of those of several runs of which no results are known.
func MergeCauses(lists ...[]CauseEntry) []CauseEntry {
	return Suspicion(nil).Rank(slices.Concat(lists...))
}
