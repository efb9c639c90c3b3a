package running

import (
	"context"
	"os"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/swarm"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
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
	if cases.NotRun != nil || register.Of(r.suite.Oracle, r.suite.Target).Unruled() == nil && !guard.Pending() {
		return stray, nil
	}
	began, opts := time.Now(), r.triageOptions()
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

// withinMaxTime returns a context that ends when --max-time is reached. took is the part of that time that has already passed.
func (r *opened) withinMaxTime(ctx context.Context, took time.Duration) (context.Context, context.CancelFunc) {
	if r.MaxTime == 0 {
		return context.WithCancel(ctx)
	}
	return context.WithTimeout(ctx, r.MaxTime-took)
}
