package triage

import (
	"cmp"

	"github.com/slotdiff/slotdiff/fuzz/input/subject"
	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
)

// This file keeps each failure that an engine reports from that moment until it has a ruling: in the register, for --resume and --rest-of, and in the
// folder of --bugs, for the next campaign.

// needsNoRerun reports whether one sighting confirms a failure of some class.
func needsNoRerun(c judge.Class, reference refkind.Kind) bool {
	return c == judge.Fatal && reference != refkind.OtherBuild
}

// storeCandidate stores a candidate that is a failure of the target. The caller calls ruled once triage has finished with it.
func (t *Triage) storeCandidate(c Candidate) (ruled func()) {
	var seen firstSight
	switch {
	case c.Failure != nil:
		seen = t.sightOfFailure(c.Failure)
	case c.Case != nil && c.judged == nil:
		seen = t.sightOfCase(c)
	}
	release, drop := func() {}, func() {}
	if seen.bug != nil && seen.signature != "" {
		release = t.register.Suspect(seen.row(c.Log))
	}
	if seen.bug != nil && t.bugs.IsStored() {
		drop = t.bugs.Sight(seen.bug, c.Log, needsNoRerun(seen.class, t.reference))
	}
	t.opts.Rows.drop(func(row register.Row) bool { return !row.Input.Probe && row.Signature.SamePlace(seen.signature) })
	return func() {
		release()
		drop()
		t.opts.Rows.dropRuled()
	}
}

// firstSight is a candidate before any rerun. bug is nil if the next campaign need not know of it.
type firstSight struct {
	signature failure.Signature
	class     judge.Class
	bug       *tracker.Bug
}

func (s firstSight) row(log string) register.Row {
	file := func() (string, []byte) { return s.bug.Kind.File(), s.bug.Text }
	return register.Row{Signature: s.signature, Input: &register.Input{File: file}, Log: log}
}

func (t *Triage) sightOfFailure(f *subject.Failure) firstSight {
	if f.Cause.Kind.OfOracle() {
		return firstSight{}
	}
	seen := firstSight{signature: f.Signature, class: classOf(f)}
	switch {
	case f.Shared != "": // the other build has failed in the same run
	case f.Kind == subject.Measurement, f.Kind == subject.VirtualOnly: // it is no failure until its trial says so
	default:
		seen.bug = t.bugOfFailure(f, subject.Proof{Rate: "seen once", Original: f})
	}
	return seen
}

func (t *Triage) sightOfCase(c Candidate) firstSight {
	if c.Kind != causekey.TargetCrash && c.Kind != causekey.TargetHang && c.Kind != cause.Invariant {
		return firstSight{}
	}
	original, err := prepare(c, "")
	if err != nil { // [Triage.Add] reports it
		return firstSight{}
	}
	f := &caseCause{cause: t.causeSeen(c)}
	if c.Result != nil {
		f.cause = failureAmong(name(nil, original, renumbered(c.Result, c.Case, original)), false)
	}
	seen := firstSight{signature: f.cause.signature, class: f.class()}
	switch {
	case seen.class == judge.Difference: // it is no failure until its trial says so
	case c.settled() || c.onBoth():
	case c.isCaseOfItsRow(): // the next campaign sends that packet anyway
	default:
		seen.bug = tracker.OfText(scenario.Format(original))
		seen.bug.Cause, seen.bug.Title, seen.bug.Signature = f.cause.Key(), cmp.Or(f.cause.Title, f.cause.Core), seen.signature
		seen.bug.Seed = c.runSeed()
	}
	return seen
}
