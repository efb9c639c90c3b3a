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

// unruledParts judges the crashes outside any case, such as in a probe. A run that was stopped
// has them from the cases that it has cut off, and cannot pass in any case.
func (s *session) unruledParts(ctx context.Context, suite *gate.Suite, cases gate.Outcome, took time.Duration) ([]swarm.Part, error) {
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
	for i := range parts {
		p := &parts[i]
		if markPrivate(suite, p.Result); p.Verdict == verdict.Known {
			continue
		}
		if why := s.whySkipped(suite, p); why != "" {
			p.Verdict, p.Cause, p.Reason, p.Steps, p.Causes = verdict.Skip, why, "", nil, nil
			s.skippedFailures = []string{"The target has failed outside the cases, which does not count: " + why + "."}
		}
	}
	return parts, err
}

// whySkipped is empty unless the user has left out the input of such a failure. A young server may be known to crash on features that
// its gate does without, and the probe tries them all.
func (s *session) whySkipped(suite *gate.Suite, p *swarm.Part) string {
	if narrowed := len(s.gate.Baselines) > 0 || s.gate.Without != 0; narrowed && !s.gate.New && p.Input == "" {
		return "a probe ignores --baseline and --without"
	}
	return suite.Baseline.Skip(p.Case)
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
