package judge

import (
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
	"github.com/slotdiff/slotdiff/internal/harness/register"
)

// This file closes the entries of a run. No other code does.

// isPostponed reports whether an outcome only says that the time ran out first. Such an outcome closes no entry.
func isPostponed(o outcome.Outcome) bool { return o == outcome.Stopped || o == outcome.Unasked }

// CloseEntry closes an entry with an outcome.
func CloseEntry(entries *register.Entries, e register.Entry, o outcome.Outcome) {
	if !isPostponed(o) {
		entries.CloseEntry(e)
	}
}

// CloseFiled closes the entry of a failure that has become a finding, which has its outcome.
func CloseFiled(entries *register.Entries, e register.Entry) { entries.CloseEntry(e) }

// CloseCase closes the entry of a case with its result. A case that has already failed keeps its result when the run is stopped, so this
// opens an entry for whatever the result has postponed.
func CloseCase(entries *register.Entries, e register.Entry, res *verdict.Result) {
	entries.CloseEntry(e)
	counts := res.Counts()
	if hasPostponed(counts.Steps) || hasPostponed(counts.Ends) {
		entries.Open(register.Entry{Kind: register.KindTrial, Input: e.Input, Detail: e.Detail})
	} else if hasPostponed(counts.Facts) {
		entries.Open(register.Entry{Kind: register.KindCounter, Input: e.Input, Detail: e.Detail})
	}
}

func hasPostponed(t outcome.Tally) bool {
	for o := range t {
		if isPostponed(o) {
			return true
		}
	}
	return false
}

// PostponeCounters rules on the suspect counters of a result, which have had no trial because the run was stopped. The survey had counted
// them as transient.
func PostponeCounters(res *verdict.Result, suspects int) {
	res.Facts.Add(outcome.Transient, -min(suspects, res.Facts[outcome.Transient]))
	res.Facts.Add(outcome.Stopped, suspects)
}
