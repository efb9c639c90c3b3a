package runner

import (
	"context"

	"github.com/slotdiff/slotdiff/harness/answer/noise"
	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/observe/counts"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/observe/topology"
	"github.com/slotdiff/slotdiff/harness/runner/execute"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/plan"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/oracle"
)

// Probed is what a run knows about its target. With it, a case that needs a missing feature or whose set-up fails is not run
// ([verdict.Result.NotRun]), and the harness sends only commands that the target has.
type Probed struct {
	feature.Server
	// Hook is the shell command that builds topologies. It is empty if there is none.
	Hook string
	// Accept returns the cause with Known set if the baseline lists it, and otherwise unchanged. If Accept is nil, nothing is accepted.
	Accept func(c *scenario.Case, cause verdict.Cause) verdict.Cause
	// TryAnyway runs a case even if it needs a missing command that the baseline does not list as missing. The baseline may instead list the
	// differences that the missing command causes. The result is kept if all its differences are listed, or if the target crashed, hung or broke an
	// invariant.
	TryAnyway bool
	// Reference is what the probe has found out about the reference, if the sides are two builds. Only its Server is set. It is nil for any other kind
	// of reference.
	Reference *Probed
	// Fields compares the fields that the steps of two builds filter out of their replies. If it is nil, those fields are not compared.
	Fields *noise.Fields
	// Counts lets [RunAll] compare the counters of two builds. If it is nil, NoCounts may say why.
	Counts   *counts.Builds
	NoCounts outcome.Outcome

	waits    execute.WaitRecord
	failures topology.Failures
}

// common returns a description of a server that has only the features which both sides have.
func (p *Probed) common() feature.Server {
	out := p.Server
	if p.Reference != nil {
		out.Lacks, out.StartsFull = out.Lacks|p.Reference.Lacks, out.StartsFull || p.Reference.StartsFull
		out.ServesLate = out.ServesLate || p.Reference.ServesLate
	}
	return out
}

// isPair reports whether the sides are two builds. They are always set up alike, though not always as Redis would be.
func (p *Probed) isPair() bool { return p != nil && p.Reference != nil }

// buildsBoth reports whether two builds may both have to be set up in another way than a case says, for example by the topology hook.
func (p *Probed) buildsBoth() bool {
	return p.isPair() && (p.Hook != "" || p.common().Lacks&plan.SnapshotNeeds != 0)
}

// canStartPeers reports whether a driver has nodes to spare for the puppets of a case.
func canStartPeers(d oracle.Driver) bool {
	_, limited := d.(oracle.Limited)
	return !limited && d.Capabilities().Has(oracle.CapMany)
}

func (p *Probed) accept(c *scenario.Case, cause verdict.Cause) verdict.Cause {
	if p.Accept == nil {
		return cause
	}
	return p.Accept(c, cause)
}

// lacking returns the result of a case that needs features which a side lacks, or nil if the case can run. If both sides lack the features, the case
// is skipped and does not fail.
func (r *run) lacking(ctx context.Context) *verdict.Result {
	p, clash := r.cfg.Probed, r.clash()
	if r.missing == 0 && clash == "" || r.cfg.despiteMissing {
		return nil
	}
	var causes []verdict.Cause
	for f := range r.missing.Each() {
		v := verdict.Cause{Key: causekey.Lacking(f.Title()), Kind: verdict.Lacks, Title: p.Evidence[f], Replaced: p.Hook != "" && feature.Topology.Has(f)}
		if theirs := p.Reference; theirs != nil && theirs.Lacks.Has(f) {
			if p.Lacks.Has(f) {
				continue
			}
			v.Key, v.Title = v.Key+causekey.InReference, theirs.Evidence[f]
		}
		causes = append(causes, p.accept(r.c.Case, v))
	}
	why := causekey.Lacking(r.missing.Title())
	if r.missing != 0 && causes == nil {
		return r.skip("needs "+r.missing.Title()+", which both sides lack", outcome.ReferenceLacks)
	}
	if r.missing == 0 {
		why, causes = dialectClash, []verdict.Cause{p.accept(r.c.Case, verdict.Cause{Key: dialectClash, Kind: verdict.Lacks, Title: clash})}
	}
	if p.TryAnyway && !judge.Accepted(causes) && (feature.Commands | feature.Meet).Has(r.missing) {
		cfg := r.cfg
		cfg.despiteMissing = true
		if res := runOnce(ctx, r.prepared, cfg); !res.FailsAsNotRun() && (res.Verdict != verdict.Fail || res.TargetFailed()) {
			return res
		}
	}
	r.res.NotRun, r.res.Causes = true, causes
	return r.skip(why, outcome.TargetLacks)
}
