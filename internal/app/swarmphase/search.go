package swarmphase

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/bugs"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/swarm"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/report"
	"github.com/slotdiff/slotdiff/internal/app/vocabulary"
	"github.com/slotdiff/slotdiff/internal/base/clock"
	"github.com/slotdiff/slotdiff/internal/base/resources"
	"github.com/slotdiff/slotdiff/internal/harness/feature"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
	"github.com/slotdiff/slotdiff/internal/harness/overview"
)

// This file runs the campaign.

const (
	// overhead is the time that its set-up and its last confirmations may take.
	overhead = 20 * time.Second
	// tracesPerCPU run in parallel with the cases. More would only need more clusters.
	tracesPerCPU = 2
	// loneTracesPerCPU replaces it for a server that runs only as a single node. Such a cluster is cheap, and a young server's old bugs keep
	// many of its traces waiting for a timeout.
	loneTracesPerCPU = 6
)

func (p *Phase) env() campaign.Env {
	s := p.Suite
	env := campaign.Env{
		Oracle: s.Oracle, Target: s.Target, OnlyNew: true, Unrecorded: true, Baseline: s.Baseline,
		Server: s.Probed.Server, Reference: s.Probed.Reference.Server, Hook: s.Probed.Hook, Change: p.Change, Bugs: bugs.InMemory(false).ForCampaign(),
	}
	switch runsAlone := env.Hook == "" && env.Reference.Lacks&(feature.Admin|feature.Meet) != 0; {
	case p.followsCases():
	case runsAlone:
		env.Parallel = loneTracesPerCPU * resources.CPUs()
	default:
		env.Parallel = tracesPerCPU * resources.CPUs()
	}
	return env
}

// open returns nil without an error for servers that the swarm cannot test.
func (p *Phase) open(ctx context.Context, env campaign.Env) (swarm.Engine, error) {
	opts := swarm.Options{Describe: vocabulary.ForSwarm, Seeded: true}
	if p.AllowAdditions {
		opts.AllowedFields = p.Cases.Added.Fields
	}
	engine, err := swarm.Open(ctx, env, opts)
	if why, unsuited := errors.AsType[campaign.UnsuitedError](err); unsuited {
		p.result.Episodes = nil
		p.leaveOut("fuzz swarm did not run: " + string(why) + ".")
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	leftOut, favored := engine.Scope()
	for _, line := range leftOut {
		if strings.HasPrefix(line, clock.LeftOut) {
			p.leaveOut("fuzz swarm leaves out " + line)
		} else {
			p.Out.Note("fuzz swarm leaves out " + line)
		}
	}
	if favored != nil {
		p.Out.Note(fmt.Sprintf("fuzz swarm favors what the diff names: %.200s", strings.Join(favored, ", ")))
	}
	return engine, nil
}

// search takes rejoin for the campaign's options.
func (p *Phase) search(ctx context.Context, rejoin func()) (err error) {
	began, opts, limited := time.Now(), p.Campaign, ctx
	opts.Seed, opts.Execs, opts.Duration, opts.Patient, opts.Out = p.First(), p.Share(), p.Duration, true, io.Discard
	if p.Cases.MaxTime > 0 {
		end := p.began.Add(p.Cases.MaxTime)
		left := time.Until(end) - overhead
		if left < cmp.Or(p.Duration, overhead) {
			if p.Duration > 0 { // otherwise the count of episodes says so
				p.leaveOut("fuzz swarm did not run: --max-time leaves it no time.")
				p.result.StoppedBy = stoppedByMaxTime
			}
			return nil
		}
		var cancel context.CancelFunc
		limited, cancel = context.WithDeadline(ctx, end)
		defer cancel()
		opts.Duration = cmp.Or(p.Duration, left)
	}
	var opened atomic.Pointer[progress]
	hide := report.Doing(p.Out, func() string { return p.status(opened.Load()) })
	defer hide()
	env := p.env()
	engine, err := p.open(ctx, env)
	if engine == nil {
		return err
	}
	series := engine.Series(limited, p.Cases.Seed, p.First())
	defer func() { err = errors.Join(err, series.Close()) }()
	opened.Store(new(progress(series.Progress)))
	if opts.Dir, err = os.MkdirTemp("", "slotdiff-swarm-"); err != nil {
		return err
	}
	defer os.RemoveAll(opts.Dir)
	var took time.Duration
	opts.Triage.Bugs, opts.KeepSearching = env.Bugs, !p.followsCases()
	opts.Rejoin = func() {
		took = time.Since(began)
		hide()
		series.Rest()
		rejoin()
	}
	engine.Adjust(&opts)
	sum, err := campaign.Run(limited, series, opts)
	if sum == nil {
		return err
	}
	if e := p.result.Episodes; e != nil {
		e.Next = series.Next()
	}
	if ctx.Err() != nil {
		sum.Findings = slices.DeleteFunc(sum.Findings, func(g *triage.Group) bool { return g.OutOfTime }) // the rest of the run repeats them
		err = errors.Join(err, fmt.Errorf("interrupted after %d episodes", series.Next()-p.First()))
	} else if p.result.Episodes.Shortfall() == "" {
		p.Out.Note(fmt.Sprintf("fuzz swarm ran %d episodes and their trials in %v", sum.Totals.Episodes, took.Round(time.Second)))
	}
	return errors.Join(err, p.summarize(sum, began))
}

func (p *Phase) summarize(sum *campaign.Summary, began time.Time) (err error) {
	if len(sum.Avoided) > 0 && !p.Public {
		p.Out.Note("fuzz swarm has left out " + sum.DescribeAvoided())
	}
	if n := sum.Totals.Facts[outcome.Accepted]; n > 0 {
		p.Out.Note(fmt.Sprintf("changed answers in fuzz swarm that the baseline has accepted: %d", n))
	}
	if sum.Unexamined > 0 {
		p.leaveOut("fuzz swarm has left out " + sum.DescribeUnexamined() + ".")
	}
	for _, c := range sum.Coverage {
		if c.Class == "pair" && c.Total > 0 {
			p.result.Pairs = []overview.Coverage{{Kind: c.Class, Met: c.Reached, Total: c.Total}}
		}
	}
	for _, g := range sum.Findings {
		p.result.Accepts = p.result.Accepts || g.Known != ""
	}
	sum.Seed = p.Cases.Seed // that of the command which repeats the run
	p.result.Parts, err = swarm.Parts(p.prefix(), sum, began)
	return err
}

// progress counts the episodes that have run, and the findings in triage.
type progress func() (ran, pending int)

// status is the phase's part of the progress line. count is nil while the servers are probed.
func (p *Phase) status(count *progress) string {
	if count == nil {
		return "swarm: probing"
	}
	ran, pending := (*count)()
	text := fmt.Sprintf("swarm: %d/%d", ran, p.Share())
	if p.Duration > 0 {
		text = fmt.Sprintf("swarm: %d episodes", ran)
	}
	if pending > 0 {
		text += fmt.Sprintf(" (%d in reruns)", pending)
	}
	return text
}
