package judge

import (
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
	"github.com/slotdiff/slotdiff/internal/harness/register"
)

// This file closes the entries of a run's register. No other code does, so nothing that was planned or seen can be dropped without an outcome.

// isPostponed reports whether an outcome only says that the time ran out first. Such an outcome closes no entry.
func isPostponed(o outcome.Outcome) bool { return o == outcome.Stopped || o == outcome.Unasked }

// CloseEntry closes the entry e, unless its outcome o only says that the time ran out.
func CloseEntry(entries *register.Entries, e register.Entry, o outcome.Outcome) {
	if !isPostponed(o) {
		entries.CloseEntry(e)
	}
}

// CloseFiled closes the entry of a failure that triage has filed as a finding. The finding carries the outcome from then on.
func CloseFiled(entries *register.Entries, e register.Entry) { entries.CloseEntry(e) }

// CloseCase closes the entry of a case that has a result. If the run was stopped, that result may have a trial or a counter that is still undecided.
// CloseCase opens a new entry for that, so that the run counts as incomplete.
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

// PostponeCounters marks the counters of a result that differed but got no trial, because the run was stopped. They had been counted as transient,
// which passes, and now count as stopped.
func PostponeCounters(res *verdict.Result, suspects int) {
	res.Facts.Add(outcome.Transient, -min(suspects, res.Facts[outcome.Transient]))
	res.Facts.Add(outcome.Stopped, suspects)
}
