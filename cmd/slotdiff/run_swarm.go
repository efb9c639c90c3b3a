package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/fuzz/swarm"
	"github.com/slotdiff/slotdiff/internal/harness/checks"
	"github.com/slotdiff/slotdiff/internal/harness/gate"
)

// swarmPhase is the campaign of fuzz swarm that ends a run of two builds. Its zero value has none.
type swarmPhase struct {
	duration time.Duration
	// asked is set if the user has given the duration.
	asked bool
	// leftOut says why it did not run.
	leftOut []string
}

// swarmOverhead is the time that its set-up and its last confirmations may take.
const swarmOverhead = 20 * time.Second

func (p *swarmPhase) flag(fl *pflag.FlagSet) {
	fl.DurationVar(&p.duration, "swarm-time", 30*time.Second, "with --new, end a run of all cases with this much searching by fuzz swarm")
}

// choose drops the phase unless it was asked for, or the run has all cases. Of several shards, the first has it.
func (p *swarmPhase) choose(fl *pflag.FlagSet, o *suiteOptions, allCases bool) error {
	p.asked = fl.Changed("swarm-time")
	switch shard, _ := parseShard(o.shard); { // it has been checked
	case p.duration < 0:
		return fmt.Errorf("--swarm-time %v: must not be negative", p.duration)
	case p.asked && p.duration > 0 && !o.gate.New:
		return errors.New("--swarm-time compares two builds; add --new, or use slotdiff fuzz swarm")
	case !o.gate.New || !allCases && !p.asked || shard.Index > 0:
		p.duration = 0
	}
	return nil
}

// swarmParts runs the phase after the cases, which have taken some time. note shows a line.
func (s *session) swarmParts(ctx context.Context, suite *gate.Suite, cases gate.Outcome, took time.Duration, note func(string)) (_ []swarm.Part, err error) {
	p, began := &s.swarm, time.Now()
	leaveOut := func(why string) {
		p.leftOut = []string{"fuzz swarm did not run: " + why + "."}
		note(p.leftOut[0])
	}
	failed := slices.ContainsFunc(cases.Results, func(r *verdict.Result) bool { return r.Verdict == verdict.Fail })
	// Its checks alone must not turn a run green in which no case was compared.
	compared := slices.ContainsFunc(cases.Results, func(r *verdict.Result) bool { return r.Verdict != verdict.Skip })
	switch {
	case p.duration == 0 || cases.NotRun != nil || !compared || s.failFast && failed || !p.asked && suite.Baseline.Predates().Has(checks.Swarm):
		return nil, nil
	case s.maxTime > 0 && s.maxTime-took < p.duration+swarmOverhead:
		leaveOut("--max-time leaves it no time")
		return nil, nil
	}
	env := campaign.Env{
		Oracle: suite.Oracle, Target: suite.Target, OnlyNew: true, Unrecorded: true, Baseline: suite.Baseline,
		Server: suite.Probed.Server, Reference: suite.Probed.Reference.Server, Hook: suite.Probed.Hook,
	}
	engine, err := newSwarm(ctx, env, "")
	if why, unsuited := errors.AsType[campaign.UnsuitedError](err); unsuited {
		leaveOut(string(why))
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, engine.Close()) }()
	note(fmt.Sprintf("running fuzz swarm for %v, and for as long as its trials take", p.duration))
	for _, line := range engine.LeftOut {
		note("fuzz swarm leaves out " + line)
	}
	dir, err := os.MkdirTemp("", "slotdiff-swarm-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	opts := campaign.Options{
		Seed: s.seed, Duration: p.duration, Patient: true, Dir: dir, Out: io.Discard, FailFlaky: s.gate.FailFlaky, Triage: s.triageOf(suite),
	}
	limited, cancel := s.withinMaxTime(ctx, took+time.Since(began))
	defer cancel()
	adjustSwarm(engine, &opts)
	sum, err := campaign.Run(limited, engine, opts)
	if sum == nil {
		return nil, err
	}
	note(fmt.Sprintf("fuzz swarm ran %d episodes and their trials in %v", sum.Totals.Episodes, time.Since(began).Round(time.Second)))
	s.noteAccepted(sum.Findings)
	parts, readErr := swarm.Parts(sum, began)
	return parts, errors.Join(err, readErr, ctx.Err())
}
