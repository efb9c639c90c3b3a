package judge

import (
	"slices"

	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
)

// A failure is judged by the reruns of its own input, including the reruns of earlier trials. Only if those decide nothing do other inputs with the
// same signature count. So an old crash never excuses an input on which the target is clearly worse.

// plus adds the counts of earlier trials of the same input to s, but only once a rerun of this trial has shown the problem too.
func (s symptom) plus(earlier register.Counts) symptom {
	if s.hits+s.shared == 0 {
		return s
	}
	s.hits, s.shared, s.of = s.hits+earlier.Hits, s.shared+earlier.Shared, s.of+earlier.Runs
	return s
}

// bySignature revises a ruling that the input's own reruns have not settled, from the reruns of other inputs whose failure has the same signature
// (the error and the innermost functions of a crash).
func (t *Table) bySignature(p Policy, tally Tally, more Request) (Tally, Request) {
	if tally.Runs == 0 || decidedByInput(p, tally) {
		return tally, more
	}
	final, ofBoth := more == Request{}, t.isRaceOfBoth(tally) || p.Sights && t.crashesBoth(tally)
	switch {
	case p.Sequential && t.worseOverAllInputs(tally):
		tally.Ruling = Confirmed
		return tally, Request{}
	case ofBoth && (final || neverReproduced(tally)):
		tally.Ruling = Inherited
		return tally, Request{}
	case p.Sights && tally.Ruling == Rare:
		if !final || !t.mayPassAsSighting() {
			tally.Ruling = Unconfirmed
		}
	}
	return tally, more
}

// mayPassAsSighting reports whether a failure that hardly ever reproduces may pass. It may not if the reference's reruns mostly ended too early to say
// anything, or if only the target keeps hitting the failure.
func (t *Table) mayPassAsSighting() bool {
	return !t.obstructed() && (!TooOftenSighted(t.Sightings) || t.Elsewhere)
}

// worseOverAllInputs reports whether the target fails significantly more often than the reference, over the reruns of all inputs with this
// signature. It is false unless this input has reproduced the failure at least once.
func (t *Table) worseOverAllInputs(tally Tally) bool {
	if tally.Hits == 0 || t.BySignature.Runs == 0 || t.obstructed() {
		return false
	}
	all, level := t.BySignature.Plus(register.Counts{Runs: tally.Runs, Hits: tally.Hits}), levelAlone
	if t.Elsewhere || t.Examined {
		level = levelShared
	}
	return fisher(all.Hits, all.Shared, all.Runs) <= level
}

// isRaceOfBoth reports whether a failure looks like a race that both builds have: the reference has had it on another input or the table of known
// bugs lists it for that build, and this input does not reliably cause it.
func (t *Table) isRaceOfBoth(tally Tally) bool {
	if !t.Elsewhere && !t.Listed {
		return false
	}
	if t.Racy {
		return tally.Hits < min(tally.Runs, OftenEnough)
	}
	return tally.Hits == 0 && !t.MustReturn && !t.Seen.Target.Failure.Vague()
}

// crashesBoth reports whether the target's crash has never reproduced, while the same input has crashed the reference in a rerun. Both crashes may
// then come from the same corrupt memory. A crash that does reproduce is not excused, because a long trace may have an old crash and a new one.
func (t *Table) crashesBoth(tally Tally) bool {
	ends := func(run Sample) bool { return run.Reference.Failure.Ended() }
	return tally.Hits == 0 && t.Seen.Target.Failure.Ended() && slices.ContainsFunc(t.Reruns, ends)
}

// enter adds the counts of a trial of a target's failure to the run's register, so that later trials of that failure can use them.
func (t Trial) enter(r register.Register, input string) {
	seen := t.Table.Seen.Target.Failure
	// Do not count a trial in which the reference has failed with another signature: only a reduction can tell whether that is the same failure.
	renamed := t.Shared == 0 && t.OfOtherSide() != ""
	if t.Policy.Sequential && !renamed && !t.Table.obstructed() {
		s := t.Table.failureSymptom()
		r.Count(input, seen, register.Counts{Runs: s.of, Hits: s.hits, Shared: s.shared})
	}
	if t.Ruling != Inherited || !t.Table.Fuzzed {
		return
	}
	for _, run := range t.Table.Reruns { // an input that corrupts the memory of both builds has many signatures
		if other := run.Target.Failure; other != seen && t.Table.corruptsBoth(other, t.OfOtherSide(), true) {
			r.Excuse(other)
		}
	}
}

// Enter notes in the run's register of failures that the target's failure with the signature s has its final outcome. Otherwise it would be judged
// again at the end of the run, as a failure that no case has reported.
func Enter(r register.Register, s failure.Signature, o outcome.Outcome) {
	EnterFinding(r, s, o, isPostponed(o))
}

// EnterFinding is [Enter] for the outcome of a trial that may have been cut short. A later process must then rule on the failure again.
func EnterFinding(r register.Register, s failure.Signature, o outcome.Outcome, outOfTime bool) {
	fails := outcome.PolicyFor(refkind.OtherBuild).Exit(o) != outcome.ExitOK
	switch {
	case outOfTime:
		r.Stand(s, register.Postponed)
	case fails:
		r.Stand(s, register.Blamed)
	default:
		defer r.Stand(s, register.Passed) // once the ruling covers its rows
	}
	if fails || o == outcome.Accepted {
		r.Report(s)
	} else {
		r.Excuse(s)
	}
}

// EnterCase notes in the run's register that the failures in a case's final result have their outcome ([Enter]). A step shows only one failure of a
// server, so its outcome also covers the server's other failures at that step, such as further leaks. If the case fails, the outcome covers the
// target's failures in all runs of the case.
func EnterCase(r register.Register, res *verdict.Result) {
	rows := r.Target.On(res.Case)
	for i := range res.Steps {
		st := &res.Steps[i]
		if st.Target == nil || st.Target.Fault == nil {
			continue
		}
		for _, row := range rows {
			if coversRow(st, row) || hasUnexcusedFailure(res) {
				Enter(r, row.Signature, res.OutcomeOf(st))
			}
		}
	}
}

// decidedByInput reports whether the reruns of a failure's own input have settled its ruling, so that other inputs with the same failure cannot
// change it.
func decidedByInput(p Policy, tally Tally) bool {
	return tally.Ruling == Inherited || p.Sequential && tally.Ruling == Confirmed
}

// neverReproduced reports whether a failure has had enough reruns to reproduce, and has not.
func neverReproduced(tally Tally) bool {
	return tally.Hits == 0 && tally.Runs >= LoneReruns
}

// coversRow reports whether the outcome of a step also covers a further failure that the run's register has recorded at the same line. That holds
// for a leak, and for any failure if a baseline accepts the step.
func coversRow(st *verdict.Step, row register.Row) bool {
	return row.Step == st.Line && (row.Signature.Leaks() || st.Verdict == verdict.Known)
}
