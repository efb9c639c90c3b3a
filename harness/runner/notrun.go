package runner

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/client"
	"github.com/slotdiff/slotdiff/harness/puppet"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/base/causekey"
	"github.com/slotdiff/slotdiff/internal/target/feature"
	"github.com/slotdiff/slotdiff/internal/target/topology"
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
	// TryAnyway runs a case that needs missing commands which the baseline does not list, because it may list the differences that they
	// cause instead. The result is kept if all its differences are listed, or if the target crashed, hung or broke an invariant.
	TryAnyway bool
	// SkipDebug skips the cases that need DEBUG if the target lacks it, as the release that wrote the baseline did.
	SkipDebug bool

	waits    waitRecord
	failures topology.Failures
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

// lacking returns the result of a case that needs features which the target lacks, or nil if it can run.
func (r *run) lacking(ctx context.Context) *verdict.Result {
	p, clash := r.cfg.Probed, r.clash()
	if r.missing == 0 && clash == "" || r.cfg.despiteMissing {
		return nil
	}
	if p.SkipDebug && r.missing.Has(feature.Debug) {
		return r.skip("needs DEBUG, which the target lacks; --update-baseline records that")
	}
	var causes []verdict.Cause
	for f := range r.missing.Each() {
		key := verdict.Lacks + " " + f.Title()
		replaced := p.Hook != "" && feature.Topology.Has(f)
		causes = append(causes, p.accept(r.c, verdict.Cause{Key: key, Kind: verdict.Lacks, Title: p.Evidence[f], Replaced: replaced}))
	}
	why := verdict.Lacks + " " + r.missing.Title()
	if r.missing == 0 {
		why, causes = dialectClash, []verdict.Cause{p.accept(r.c, verdict.Cause{Key: dialectClash, Kind: verdict.Lacks, Title: clash})}
	}
	if p.TryAnyway && !known(causes) && (feature.Commands | feature.Meet).Has(r.missing) {
		cfg := r.cfg
		cfg.despiteMissing = true
		if res := runOnce(ctx, r.c, cfg); !res.FailsAsNotRun() && (res.Verdict != verdict.Fail || res.TargetFailed()) {
			return res
		}
	}
	r.res.NotRun, r.res.Causes = true, causes
	return r.skip(why)
}

// judgeUnbuilt ends the case if the topology could not be built in this step, and reports whether it did.
func (r *run) judgeUnbuilt(step *verdict.Step) bool {
	b := r.lastSide().builder
	if b == nil || b.failure == nil || step.Faulty() {
		return false
	}
	cause := verdict.Cause{Key: verdict.SetUp + ": " + b.failure.Cause, Kind: verdict.SetUp, Title: b.failure.Error(), Line: step.Line}
	if former := b.failure.Former; former != "" {
		cause.Exact = verdict.SetUp + ": " + former
	}
	cause.Replaced = strings.HasPrefix(b.failure.Cause, causekey.HookDeclines)
	step.Verdict = verdict.Skip
	r.res.Causes = append(r.res.Causes, r.cfg.Probed.accept(r.c, cause))
	r.notRun(step, b.failure.Error())
	return true
}

// causedByServer reports whether a step failed because the server did not open a link, did not write a file, or gave an unusable reply.
func causedByServer(err error) bool {
	_, refused := errors.AsType[*client.ReplyError](err)
	return refused || slices.ContainsFunc([]error{puppet.ErrNoLink, puppet.ErrNoOpenLink, errNoFields, fs.ErrNotExist},
		func(e error) bool { return errors.Is(err, e) })
}

// judgeImpossible judges a step. If the target made it impossible, that is a difference rather than an inconclusive result, and ends
// the case.
func (r *run) judgeImpossible(step *verdict.Step) {
	t := step.Target
	if r.cfg.Probed == nil || t == nil || !r.lastSide().stepImpossible || r.res.Verdict != verdict.Pass {
		r.judge(step)
		return
	}
	why, _, _ := strings.Cut(strings.TrimPrefix(t.Fault.Detail, fmt.Sprintf("line %d: ", step.Line)), "\n")
	t.Lines, t.Fault = []string{visible(why)}, nil
	if r.judge(step); step.Verdict == verdict.Known {
		r.end(step, why)
	}
}

// judgeSetup ends the case if the target answered a set-up step differently: what follows would not test what the case is about.
// The step keeps its causes. A crash or a hang remains a failure.
func (r *run) judgeSetup(st *Reading, step *verdict.Step) {
	t := step.Target
	if r.cfg.Probed == nil || !r.plan.steps[st].setup || t == nil || fatal(step) || slices.Equal(t.Lines, step.Want) ||
		step.Verdict != verdict.Fail && step.Verdict != verdict.Known {
		return
	}
	r.res.EndedEarly = ""
	why := st.name() + " " + firstDifference(step.Want, t.Lines)
	if last := r.lastSide().lastLogLine; last != "" {
		why += ": " + last
		for i := range r.res.Causes {
			if c := &r.res.Causes[i]; c.Line == step.Line {
				c.Title = fmt.Sprintf("the server does not start with %q: %s", strings.SplitN(step.Text, "\n", 2)[0], last)
			}
		}
	}
	r.notRun(step, why)
}

// judgeSilence ends a case after a command that got no reply, if the baseline lists that difference. Every later command on that
// connection would wait as long, or take the reply of the one before it.
func (r *run) judgeSilence(st *Reading, step *verdict.Step) {
	if isCommand(st) && r.cfg.Probed != nil && !r.over && step.Verdict == verdict.Known &&
		slices.Equal(step.Target.Lines, []string{"nothing"}) && !slices.Equal(step.Want, step.Target.Lines) {
		r.end(step, "the target did not reply, so its later replies would be out of step")
	}
}

func (r *run) notRun(step *verdict.Step, why string) {
	r.over, r.res.Verdict, r.res.NotRun = true, verdict.Skip, true
	r.res.Cause = fmt.Sprintf("set-up failed at line %d: %s", step.Line, why)
}
