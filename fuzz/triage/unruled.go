package triage

import (
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/triage/confirm"
	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/scenario/contract"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/oracle"
)

// Watch returns a driver whose servers' crashes and sanitizer reports are recorded, as those of opened sides are. [Triage.Close] submits the target's
// records to the judge. A driver of servers that slotdiff does not own is returned as it is, and so is nil.
func Watch(d oracle.Driver) oracle.Driver { return register.BuildOf(d).Watch(d) }

// logged begins the cause of a sanitizer's report that the server has survived.
const logged = "logged "

// noEpisode is the episode of a failure that no episode has reported.
const noEpisode = -1

// Close submits to the judge the target's failures that no finding covers: those in probes, between episodes and at a server's exit, and those that
// came up while something else was confirmed or reduced. It also files the bugs of the code that slotdiff shares with the bundled node. No call of Add
// may be running.
func (t *Triage) Close() error {
	var errs []error
	t.recordBrokenChecks()
	for rows := t.register.Unruled(); rows != nil; rows = t.register.Unruled() { // a trial may bring up more
		row := rows[0]
		if t.needsTrial(row) {
			errs = append(errs, t.saveRow(row, t.tryStray(row)))
		}
		t.register.Close(row)
	}
	return errors.Join(append(errs, t.fileFaults(nil))...)
}

// recordBrokenChecks makes a failure of each check in [Options].Broken that no input has broken, and that the baseline does not accept.
func (t *Triage) recordBrokenChecks() {
	for _, check := range t.opts.Broken {
		switch {
		case slices.ContainsFunc(t.Findings(), func(g *Finding) bool { return g.Signature == check.Signature }):
		case t.opts.Baseline != nil && t.opts.Baseline.Listed(causeInACase(check.Message)) != "":
		default:
			check.Record()
		}
	}
}

// causeInACase returns the cause that a case would have for a failed check, which is what a baseline lists.
func causeInACase(message string) verdict.Cause {
	broken := &verdict.Answer{Fault: &verdict.Fault{Kind: verdict.FaultInvariant, Detail: message}}
	c := cause.Parts(new(scenario.Case), new(verdict.Result), &verdict.Step{Target: broken})[0]
	c.Key = cause.Stable(c.Key)
	return c
}

func (t *Triage) tryStray(row register.Row) judge.Trial {
	builds, plan := judge.Builds{Target: t.opts.Target, Kind: t.reference}, t.planFor(confirm.Stray, confirm.Failure)
	if row.Signature == failure.Stall {
		plan = t.planFor(confirm.Stalled, confirm.Failure)
	}
	if plan.Reruns == confirm.Both && CanAsk(t.opts.Oracle, t.opts.Target) {
		builds.Reference = t.opts.Oracle
	}
	trial := judge.TryRow(t.running, builds, row, plan.Policy(t.opts.Times))
	trial.Tally = trial.After(t.waitedFor(Candidate{}, &tracker.Bug{Signature: row.Signature}, false))
	return trial
}

// needsTrial reports whether a failure from the run's register of failures could add anything to the result. A server's refusal to start matters only
// if the other of two builds does start. Any other failure matters unless a finding that looks the same already fails the campaign.
func (t *Triage) needsTrial(row register.Row) bool {
	if row.Signature.Refuses() {
		return t.reference == refkind.OtherBuild && !t.register.Reference.Has(row.Signature)
	}
	if row.Earlier && t.isKnown(row.Signature) {
		return false
	}
	ca := causeOf(row)
	return !slices.ContainsFunc(t.Findings(), func(g *Finding) bool {
		indistinguishable := row.Signature.Vague() || strings.Contains(g.Cause, ca.Core) && !g.Signature.HasOtherFrames(row.Signature)
		return g.Kind == ca.Kind && g.Outcome() == outcome.Different && indistinguishable
	})
}

// isKnown reports whether the process that saw a failure has also left it as a finding, or in the directory of bugs. It would otherwise count as
// seen twice.
func (t *Triage) isKnown(s failure.Signature) bool {
	isFinding := slices.ContainsFunc(t.Findings(), func(g *Finding) bool { return g.Signature.Matches(s) })
	return isFinding || t.bugs.IsStored() && t.bugs.Sightings(s) != nil
}

func causeOf(row register.Row) cause.Cause {
	c := cause.Cause{Kind: cause.Invariant, Core: row.Signature.Key()}
	switch s := row.Signature; {
	case s == failure.Stall:
		c.Title = "target: it stalls in virtual time"
	case s.Halts():
		c.Kind, c.Title = causekey.TargetHang, "target: it does not answer"
	case s.Ended():
		c.Kind, c.Title = causekey.TargetCrash, "target: crash: "+s.Place()
	case s.Refuses():
		c.Title = "target: " + c.Core
		return c
	case s.Crashed(), s.Leaks():
		c.Core = logged + c.Core
		c.Title = "target: " + c.Core
	default:
		c.Title = "target: " + c.Core
	}
	if row.Input.Probe || row.Earlier && row.Input.Name != "" {
		c.Title += ", in " + row.Input.Name
	}
	if row.Earlier {
		c.Title += ", before the stop"
	}
	return c
}

// saveRow files a failure that no engine has reported, and that only the run's register of failures has, as a finding with its trial.
func (t *Triage) saveRow(row register.Row, trial judge.Trial) error {
	if row.Signature.Refuses() && trial.Ruling == judge.Inherited {
		return nil
	}
	found := &Investigation{
		Finding: Ruled(trial.Tally, trial.Table.Class),
		Result:  &verdict.Result{Scenario: contract.NoScenario, Reason: contract.ReasonGeneral, Mode: mode, Started: time.Now()},
		Files:   []evidence.File{{Name: "target.log", Data: []byte(row.Log)}},
		Replay:  func(string) string { return "" },
	}
	g := &found.Finding
	g.Rule(trial.Outcome())
	g.Signature, g.ReferenceFailed = row.Signature, trial.OfOtherSide() != ""
	if row.Input.File != nil {
		name, text := row.Input.File()
		found.Files = slices.Insert(found.Files, 0, evidence.File{Name: name, Data: text})
		found.Replay = func(path string) string { return evidence.ReplayCommand(t.replayOf(path, 1)) }
	}
	if samples := trial.Saved().Text(evidence.OmitsShipped()); samples != nil {
		found.Files = append(found.Files, evidence.File{Name: outcome.TrialsFile, Data: samples})
	}
	_, err := t.saveSubject(Candidate{Episode: noEpisode}, causeOf(row), found)
	return err
}
