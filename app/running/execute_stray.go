package running

import (
	"cmp"
	"context"
	"os"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/swarm"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
)

// strayPrefix begins the name of a result for a failure that no case has shown.
const strayPrefix = "server/"

// strayFailures are the crashes outside any case, such as in a probe.
type strayFailures struct {
	parts []swarm.Part
	// accepted is set if the baseline accepts one of the failures.
	accepted bool
	// skipped has a sentence for the report if one of the failures does not count, because a baseline skips it.
	skipped []string
}

// judgeStrayFailures reruns and judges the failures outside any case, such as a crash in a probe. It judges none if the run was stopped, because
// most of them then come from the cases that were cut off; they then stay without an outcome, which makes the run incomplete. took is how long the
// run has taken so far.
func (r *opened) judgeStrayFailures(ctx context.Context, cases gate.Outcome, took time.Duration) (stray strayFailures, err error) {
	for _, res := range cases.Results {
		for _, c := range res.Causes {
			if res.Verdict == verdict.Fail && c.Kind == causekey.TargetCrash && c.Outcome == "" {
				guard.Covered(c.Key)
			}
		}
	}
	began, opts := time.Now(), r.triageOptions()
	opts.Broken = r.unmetChecks(cases)
	hasFailure := register.Of(r.suite.Oracle, r.suite.Target).Unruled() != nil || guard.Pending() || len(opts.Broken) > 0
	if cases.NotRun != nil || !hasFailure {
		return stray, nil
	}
	if opts.Dir, err = os.MkdirTemp("", "slotdiff-failures-"); err != nil {
		return stray, err
	}
	defer os.RemoveAll(opts.Dir)
	ctx, cancel := r.withinMaxTime(ctx, took)
	defer cancel()
	judged := triage.New(opts)
	defer context.AfterFunc(ctx, judged.Stop)()
	if err := judged.Close(); err != nil {
		return stray, err
	}
	findings := judged.Findings()
	stray.accepted = slices.ContainsFunc(findings, func(g *triage.Finding) bool { return g.Known != "" })
	stray.parts, err = swarm.Findings(strayPrefix, &campaign.Summary{Seed: r.Seed, Findings: findings, Policy: r.Rules.Policy()}, began)
	for _, p := range stray.parts {
		r.suite.MarkPrivate(p.Result)
		if why := r.suite.SkipStrayFailure(p.Result); why != "" {
			stray.skipped = []string{"The target has failed outside the cases, which does not count: " + why + "."}
		}
	}
	return stray, err
}

// unmetChecks returns the checks that only the target has broken in its probes, and in no case. A replay is about its own failure, and has none.
func (r *opened) unmetChecks(cases gate.Outcome) []feature.BrokenCheck {
	p := r.suite.Probed
	if p == nil || r.Command != commandRun {
		return nil
	}
	return slices.DeleteFunc(p.BrokenAlone(&cmp.Or(p.Reference, new(runner.Probed)).Server), func(check feature.BrokenCheck) bool {
		return slices.ContainsFunc(cases.Results, func(res *verdict.Result) bool { return breaks(res, check.Signature) })
	})
}

// breaks reports whether the target has the failure with a signature in a step of a result.
func breaks(res *verdict.Result, s failure.Signature) bool {
	return slices.ContainsFunc(res.Steps, func(st verdict.Step) bool {
		return st.Target != nil && st.Target.Fault != nil && failure.Of(st.Target.Fault, "") == s
	})
}

// withinMaxTime returns a context that ends when --max-time is reached. took is the part of that time that has already passed.
func (r *opened) withinMaxTime(ctx context.Context, took time.Duration) (context.Context, context.CancelFunc) {
	if r.MaxTime == 0 {
		return context.WithCancel(ctx)
	}
	return context.WithTimeout(ctx, r.MaxTime-took)
}
