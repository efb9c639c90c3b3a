package evidence

import (
	"slices"

	"github.com/slotdiff/slotdiff/harness/evidence/overview"
	"github.com/slotdiff/slotdiff/harness/observe/register"
)

// This file carries [Summary].Open, the list of what a run has seen but not ruled on, into the run's public summary and into a merge of shards.

func (s *Summary) hasResult(name string) bool {
	return slices.ContainsFunc(s.Cases, func(c CaseEntry) bool { return c.Case == name })
}

// publicOpen returns what a public summary may show of [Summary].Open, the things that the run has not ruled on. That is only the names of the cases
// that --rest-of must repeat, and that there are failures, because more could reveal a crash of a released build.
func (s *Summary) publicOpen(private map[string]bool) (open []register.Entry) {
	for _, e := range s.Open {
		if name := (register.Entry{Input: e.Input}); s.hasResult(e.Input) && !private[e.Input] && !slices.Contains(open, name) {
			open = append(open, name)
		}
	}
	return append(open, register.PublicFailures(s.Open)...)
}

// stillOpen returns the things that a shard has not ruled on ([Summary].Open), and that no newer run has repeated. It leaves out failures,
// which a repetition does not close ([WithOpenFailures]).
func (sh *shard) stillOpen(newer []*shard) []register.Entry {
	return slices.DeleteFunc(slices.Clone(sh.Open), func(e register.Entry) bool {
		if e.Kind == register.KindFailure {
			return true
		}
		if overview.IsOfFuzzer(e.Input) {
			return sh.isContinuedBy(newer)
		}
		return slices.ContainsFunc(newer, func(o *shard) bool { return o.hasResult(e.Input) })
	})
}

// isTriedAgain reports whether a result is that of a fuzzer's finding whose trial was cut short, and whose episode a newer run has repeated.
func (sh *shard) isTriedAgain(name string, newer []*shard) bool {
	isOpen := slices.ContainsFunc(sh.Open, func(e register.Entry) bool { return e.Input == name })
	return isOpen && overview.IsOfFuzzer(name) && sh.isContinuedBy(newer)
}

// caseSetOfRest returns the digest of the case names (CaseSet) that a run gets if --rest-of starts it from this public summary.
func (s *Summary) caseSetOfRest() string {
	names := slices.Clone(s.NotRun)
	for _, e := range s.Open {
		if s.hasResult(e.Input) && !overview.IsOfFuzzer(e.Input) {
			names = append(names, e.Input)
		}
	}
	return caseSet(names)
}
