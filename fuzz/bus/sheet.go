package bus

import (
	"context"
	"slices"

	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/packetmatrix"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	outcomes "github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
)

// This file runs the packets of one sheet of the matrix, and reports what they show.

// sheetCheck says what is checked when the packets of a [sheetJob] are sent: that the servers survive, or also that they answer alike.
type sheetCheck int

const (
	// targetSurvives sends the packets to the target alone.
	targetSurvives sheetCheck = iota
	// bothSurvive sends the packets to both sides, and counts a different answer as not compared.
	bothSurvive
	sameAnswers
)

// sheetJob is a selection of one sheet's packets, to be sent in strict or in hardened mode.
type sheetJob struct {
	sheet    *scenario.Case
	packets  []*scenario.Step
	check    sheetCheck
	hardened bool
}

// cut returns the case that sends some of a job's packets.
func (job sheetJob) cut(packets []*scenario.Step) *scenario.Case {
	c := packetmatrix.Only(job.sheet, packets...)
	c.Header.TargetOnly, c.Header.ProbeAtEnd = job.check == targetSurvives, job.check != targetSurvives
	if job.hardened { // so that a finding's saved case also runs in this mode
		c.StepList()[0].SetOption("mode", verdict.Hardened)
	}
	return c
}

// sheetConfig returns the runner's configuration for a check. If the reference is the release that sheet was recorded from, the recorded answers
// stand in for it. A nil sheet asks for the live reference.
func (e *Engine) sheetConfig(sheet *scenario.Case, check sheetCheck) runner.Config {
	cfg := e.aloneConfig()
	if check == targetSurvives {
		return cfg
	}
	isRecorded := sheet != nil && e.referenceKind() != refkind.OtherBuild && !e.env.Unrecorded && sheet.Header.Recorded == e.env.Oracle.Identity().Short()
	if !isRecorded {
		cfg.Oracle, cfg.Explore = e.env.Oracle, true
	}
	cfg.Causes = func(c *scenario.Case, res *verdict.Result, step *verdict.Step) []verdict.Cause {
		parts := cause.Parts(c, res, step)
		for i, p := range parts {
			switch {
			case cause.Kind(p.Kind) != causekey.Divergence:
			case check == bothSurvive:
				parts[i].Known = "the reference's answer depends on stale memory"
			case e.env.Baseline != nil:
				parts[i].Known = verdict.Acceptance(e.env.Baseline.AcceptFinding(p))
			}
		}
		return parts
	}
	return cfg
}

// runSheet sends the packets of a job. After a packet that ends the case, it goes on with new servers, so that an old bug hides no other packet.
func (e *Engine) runSheet(ctx context.Context, b *batch, job sheetJob) (r result) {
	rest := e.withoutHeld(job, &r)
	for setbacks := 0; len(rest) > 0 && setbacks <= maxSetbacks; setbacks++ {
		triage.AwaitResume(ctx)
		c := job.cut(rest)
		res := runner.Run(ctx, c, e.sheetConfig(job.sheet, job.check))
		passed := e.countSheet(job, rest, res, &r)
		rest = rest[len(passed):]
		causes := cause.Of(c, res)
		switch {
		case ctx.Err() != nil:
			r.Ruled.Add(outcomes.Stopped, len(rest))
			return r
		case causes == nil:
			r.Ruled.Add(whyUnreached(res), len(rest))
			return r
		}
		last := res.Steps[len(res.Steps)-1].Line
		failed := rest[:min(1, len(rest))]
		if len(failed) > 0 && failed[0].Line != last { // the set-up has failed, and would again
			b.Report(e.sheetCandidate(job, nil, nil, res, causes))
			break
		}
		b.Report(e.sheetCandidate(job, equalOnes(passed, res), failed, res, causes))
		r.Packets += uint64(len(failed))
		e.underway.Add(uint64(len(failed)))
		rest = rest[len(failed):]
	}
	r.Ruled.Add(outcomes.AfterFailure, len(rest))
	return r
}

// equalOnes returns packets without those that had an accepted difference, because triage's rerun of the case would end at such a packet.
func equalOnes(packets []*scenario.Step, res *verdict.Result) []*scenario.Step {
	return slices.DeleteFunc(slices.Clone(packets), func(packet *scenario.Step) bool {
		return slices.ContainsFunc(res.Causes, func(c verdict.Cause) bool { return c.Line == packet.Line })
	})
}

// whyUnreached returns how to count the packets that a case has not sent although it found nothing: as a failure of the harness if there was one,
// and otherwise as unavailable.
func whyUnreached(res *verdict.Result) outcomes.Outcome {
	if _, failed := cause.HarnessFailed(res); failed {
		return outcomes.Harness
	}
	return outcomes.Unavailable
}

// withoutHeld returns the packets of a job that no baseline holds back, and counts the others.
func (e *Engine) withoutHeld(job sheetJob, r *result) []*scenario.Step {
	if !e.quirks.Holds() {
		return job.packets
	}
	r.Held = map[string]uint64{}
	return slices.DeleteFunc(slices.Clone(job.packets), func(packet *scenario.Step) bool {
		hold := e.quirks.HeldBy(packetmatrix.Only(job.sheet, packet))
		if hold != "" {
			r.Held["quirk:"+hold]++
		}
		return hold != ""
	})
}

// countSheet counts the packets that a run has got past, and returns them.
func (e *Engine) countSheet(job sheetJob, packets []*scenario.Step, res *verdict.Result, r *result) (passed []*scenario.Step) {
	for i := range res.Steps {
		step := &res.Steps[i]
		if len(passed) == len(packets) || packets[len(passed)].Line != step.Line {
			continue
		}
		switch {
		case step.Verdict != verdict.Pass && step.Verdict != verdict.Known:
			return passed
		case job.check == bothSurvive:
			r.Ruled.Add(outcomes.Unstable, 1)
		default:
			r.Packets++
			e.underway.Add(1)
			r.countAccepted(res, step)
		}
		passed = packets[:len(passed)+1]
	}
	return passed
}

// countAccepted counts the difference in a step, if it has one that the baseline accepts.
func (r *result) countAccepted(res *verdict.Result, step *verdict.Step) {
	if at := slices.IndexFunc(res.Causes, func(c verdict.Cause) bool { return c.Line == step.Line }); at >= 0 {
		if r.Accepted == nil {
			r.Accepted = map[string]uint64{}
		}
		r.Accepted[res.Causes[at].Key]++
	}
}

// sheetCandidate returns the finding in one run of a job. failed has the packet that ended the run. It is empty if a check before or after the
// packets ended the run. The earlier packets are part of the finding's case, but the reduction first tries the case without them.
func (e *Engine) sheetCandidate(job sheetJob, earlier, failed []*scenario.Step, res *verdict.Result, causes []cause.Cause) triage.Candidate {
	own := causes[len(causes)-1] // if the sides have failed differently, the last cause is the target's
	isInherited := e.referenceKind() == refkind.OtherBuild && failAlike(res, causes)
	if isInherited { // the reference has failed alike, so only the target needs reruns
		job.check = targetSurvives
		if own.Kind == causekey.OracleCorrupt {
			own.Kind = cause.Invariant
		}
	}
	key := own.Key()
	if at := slices.IndexFunc(res.Causes, func(c verdict.Cause) bool { return c.Known == "" }); at >= 0 && own.Kind == causekey.Divergence {
		key = res.Causes[at].Key // this key names the field that differs
	}
	c := triage.Candidate{Case: job.cut(slices.Concat(earlier, failed)), Kind: own.Kind, Note: key, Key: key}
	if len(failed) > 0 {
		c.Part = job.cut(failed)
	}
	if isInherited {
		c.Asked = triage.SeenOnBoth(own)
	}
	return c
}

// failAlike reports whether both sides have failed with the same cause. If both are corrupt, package cause lists only one cause, the reference's.
func failAlike(res *verdict.Result, causes []cause.Cause) bool {
	if len(causes) == 2 {
		return causes[0].Core == causes[1].Core
	}
	return causes[0].Kind == causekey.OracleCorrupt && res.TargetFailed()
}
