package main

import (
	"context"
	"os"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/swarm"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/harness/causekey"
	"github.com/slotdiff/slotdiff/internal/harness/gate"
	"github.com/slotdiff/slotdiff/internal/harness/guard"
	"github.com/slotdiff/slotdiff/internal/harness/judge"
	"github.com/slotdiff/slotdiff/internal/harness/register"
)

// unruledPrefix begins the name of a result for a failure that no case has shown.
const unruledPrefix = "server/"

func (s *session) triageOf(suite *gate.Suite) triage.Options {
	return triage.Options{
		Oracle: suite.Oracle, Target: suite.Target, OnlyNew: s.gate.New, Unrecorded: true, Baseline: suite.Baseline,
		ReduceBudget: swarmReduceBudget,
	}
}

// withinMaxTime returns a context that ends with --max-time, of which some has passed.
func (s *session) withinMaxTime(ctx context.Context, took time.Duration) (context.Context, context.CancelFunc) {
	if s.maxTime == 0 {
		return context.WithCancel(ctx)
	}
	return context.WithTimeout(ctx, s.maxTime-took)
}

// noteAccepted notes whether there are findings for the baseline.
func (s *session) noteAccepted(findings []*triage.Group) {
	s.acceptsFindings = s.acceptsFindings || slices.ContainsFunc(findings, func(g *triage.Group) bool { return g.Known != "" })
}

// judgeStrayFailures judges crashes outside any case, such as in a probe. It judges none after a run was stopped: such a run cannot pass, and its
// crashes come from the cases that were cut off.
func (s *session) judgeStrayFailures(ctx context.Context, suite *gate.Suite, cases gate.Outcome, took time.Duration) ([]swarm.Part, error) {
	for _, r := range cases.Results {
		for _, c := range r.Causes {
			if r.Verdict == verdict.Fail && c.Kind == causekey.TargetCrash && c.Outcome == "" {
				guard.Covered(c.Key)
			}
		}
	}
	if cases.NotRun != nil || register.Of(suite.Oracle, suite.Target).Unruled() == nil && !guard.Pending() {
		return nil, nil
	}
	began, opts := time.Now(), s.triageOf(suite)
	var err error
	if opts.Dir, err = os.MkdirTemp("", "slotdiff-failures-"); err != nil {
		return nil, err
	}
	defer os.RemoveAll(opts.Dir)
	ctx, cancel := s.withinMaxTime(ctx, took)
	defer cancel()
	judged := triage.New(opts)
	defer context.AfterFunc(ctx, judged.Stop)()
	if err := judged.Close(); err != nil {
		return nil, err
	}
	findings := judged.Groups()
	s.noteAccepted(findings)
	parts, err := swarm.Findings(unruledPrefix, &campaign.Summary{Seed: s.seed, Findings: findings, Policy: s.gate.Policy()}, began)
	for _, p := range parts {
		markPrivate(suite, p.Result)
		if why := suite.SkipStrayFailure(p.Result, p.Input == ""); why != "" {
			s.skippedFailures = []string{"The target has failed outside the cases, which does not count: " + why + "."}
		}
	}
	return parts, err
}

// markPrivate notes which failures of a result may not be published. Without a live reference, a log loses its failures only if the user
// has asked for that.
func markPrivate(suite *gate.Suite, res *verdict.Result) {
	if suite.Oracle == nil && !evidence.OmitsShipped() {
		res.Private = nil
		return
	}
	res.Private = append(res.Private, judge.Private(register.Of(suite.Oracle, suite.Target), res, suite.Oracle != nil)...)
}
