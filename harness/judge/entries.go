package judge

import (
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// A run's register has an entry for each case, episode, trial and failure that was planned or seen, which stays open until it has an outcome. Only
// this file closes entries, so nothing can be dropped without an outcome.

// isPostponed reports whether an outcome only says that the time ran out first. Work with such an outcome still counts as unfinished.
func isPostponed(o outcome.Outcome) bool { return o == outcome.Stopped || o == outcome.Unasked }

// CloseEntry marks the planned or seen work e as finished, unless its outcome o only says that the time ran out.
func CloseEntry(entries *register.Entries, e register.Entry, o outcome.Outcome) {
	if !isPostponed(o) {
		entries.CloseEntry(e)
	}
}

// CloseFiled marks a failure as dealt with, once triage has filed it as a finding. The finding carries the outcome from then on.
func CloseFiled(entries *register.Entries, e register.Entry) { entries.CloseEntry(e) }

// CloseCase marks a planned case as finished, once it has a result. If the run was stopped, that result may have a trial or a differing counter
// that is still undecided. CloseCase opens a new entry for that, so that the run counts as incomplete.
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
