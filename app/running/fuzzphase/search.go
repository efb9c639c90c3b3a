package fuzzphase

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/swarm"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/evidence/overview"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/report"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/plural"
)

// This file runs the campaign of one fuzzer in a gate.

// overhead is the part of --max-time that is reserved for a campaign's set-up and its last confirmations.
const overhead = 20 * time.Second

// series is a fuzzer's engine as a gate uses it. Where other engines take a seed, it takes a position in the run's episodes; see
// [Plan.numberAt].
type series interface {
	campaign.Engine
	campaign.Counting
	io.Closer
	// Progress counts the episodes that have run, and the findings in triage.
	Progress() (ran, pending int)
	// Rest stops the servers that are idle after the last episode.
	Rest()
	// HasVerdict reports whether an episode has run, and the trials of its findings are over.
	HasVerdict(position uint64) bool
}

// reviewer is implemented by a series that must see the findings before HasVerdict is called. review may amend the findings.
type reviewer interface{ review([]*triage.Finding) }

// search runs the fuzzer's campaign, and stores what it finds in p.result. It calls rejoin after the last trial, and writes the summary only when
// rejoin has returned.
func (p *phase) search(ctx context.Context, rejoin func()) (err error) {
	began, opts, limited := time.Now(), p.Campaign, ctx
	opts.Seed, opts.Execs, opts.Duration, opts.Patient, opts.Out = 0, p.Share(), p.Duration, true, io.Discard
	opts.KeepSearching, opts.Early = !p.followsCases(), campaign.Early{Printer: p.Out, Public: p.Public, Dir: p.Dir, Replay: p.Replay}
	if p.Cases.FailFast {
		opts.Early.Failed = p.fail
	}
	if p.Cases.MaxTime > 0 {
		end := p.began.Add(p.Cases.MaxTime)
		left := time.Until(end) - overhead
		if left < cmp.Or(p.Duration, overhead) {
			if p.Duration > 0 { // a search with a fixed number of episodes reports the missing ones instead
				p.leaveOut("fuzz " + p.name + " did not run: --max-time leaves it no time.")
				p.result.StoppedBy = p.stoppedByMaxTime()
			}
			return nil
		}
		var cancel context.CancelFunc
		limited, cancel = context.WithDeadline(ctx, end)
		defer cancel()
		opts.Duration = cmp.Or(p.Duration, left)
	}
	var opened atomic.Pointer[series]
	hide := report.Doing(p.Out, func() string { return p.status(opened.Load()) })
	defer hide()
	engine, err := p.open(ctx, limited, p, &opts)
	if why, unsuited := errors.AsType[campaign.UnsuitedError](err); unsuited {
		p.forgoEpisodes(outcome.Unavailable)
		p.leaveOut("fuzz " + p.name + " did not run: " + string(why) + ".")
		return nil
	} else if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, engine.Close()) }()
	opened.Store(&engine)
	if opts.Dir, err = os.MkdirTemp("", "slotdiff-"+p.name+"-"); err != nil {
		return err
	}
	defer os.RemoveAll(opts.Dir)
	var took time.Duration
	opts.Rejoin = func() {
		took = time.Since(began)
		hide()
		engine.Rest()
		rejoin()
	}
	sum, err := campaign.Run(limited, engine, opts)
	if sum == nil {
		return err
	}
	if r, ok := engine.(reviewer); ok {
		r.review(sum.Findings)
	}
	p.closeEpisodes(engine)
	p.openTrials(sum.Findings)
	if ctx.Err() != nil {
		sum.Findings = slices.DeleteFunc(sum.Findings, func(g *triage.Finding) bool { return g.OutOfTime }) // --rest-of repeats their episodes
		err = errors.Join(err, fmt.Errorf("interrupted after %s", plural.Of(sum.Totals.Episodes, "episode")))
	} else if p.episodes.Shortfall() == "" {
		episodes := plural.Of(sum.Totals.Episodes, "episode")
		p.Out.Note(fmt.Sprintf("fuzz %s ran %s%s and their trials in %v", p.name, episodes, withPackets(sum), took.Round(time.Second)))
	}
	return errors.Join(err, p.summarize(sum, began))
}

// openTrials records as unfinished, in the run's register, each finding whose trial ran out of time, if a later run (--rest-of) is going to repeat
// the finding's episode. That keeps this run incomplete.
func (p *phase) openTrials(findings []*triage.Finding) {
	for _, g := range findings {
		if g.OutOfTime && p.episodes.Shortfall() != "" {
			p.Cases.Entries.Open(register.Entry{Kind: register.KindTrial, Input: p.prefix() + filepath.Base(g.Dir)})
		}
	}
}

func withPackets(sum *campaign.Summary) string {
	if sum.Totals.Packets == 0 {
		return ""
	}
	return fmt.Sprintf(" with %d packets", sum.Totals.Packets)
}

func (p *phase) summarize(sum *campaign.Summary, began time.Time) (err error) {
	if len(sum.Avoided) > 0 && !p.Public {
		p.Out.Note("fuzz " + p.name + " has left out " + sum.DescribeAvoided())
	}
	if n := sum.Totals.Facts[outcome.Accepted]; n > 0 {
		p.Out.Note(fmt.Sprintf("changed answers in fuzz %s that the baseline has accepted: %d", p.name, n))
	}
	if sum.Unexamined > 0 {
		p.leaveOut("fuzz " + p.name + " has left out " + sum.DescribeUnexamined() + ".")
	}
	for _, phrase := range sum.Untested { // a phrase may be long, so it goes into the result and is not printed
		folder := evidence.CaseFolder(p.prefix()+"episodes", verdict.Strict)
		p.result.LeftOut = append(p.result.LeftOut, fmt.Sprintf("fuzz %s has left out %s. See %s.", p.name, phrase, folder))
	}
	for _, c := range sum.Coverage {
		if c.Class == "pair" && c.Total > 0 {
			p.result.Pairs = []overview.Coverage{{Kind: c.Class, Met: c.Reached, Total: c.Total}}
		}
	}
	for _, g := range sum.Findings {
		p.result.Accepts = p.result.Accepts || g.Known != ""
	}
	sum.Seed = p.Cases.Seed // the seed of the gate, which a user needs to repeat the run
	p.result.Parts, err = swarm.Parts(p.prefix(), sum, began)
	return err
}

// status returns the search's part of the progress line, such as "swarm: 12/400". engine is nil while the servers are probed.
func (p *phase) status(engine *series) string {
	if engine == nil {
		return p.name + ": probing"
	}
	ran, pending := (*engine).Progress()
	text := fmt.Sprintf("%s: %d/%d", p.name, ran, p.Share())
	if p.Duration > 0 {
		text = fmt.Sprintf("%s: %s", p.name, plural.Of(ran, "episode"))
	}
	if pending > 0 {
		text += fmt.Sprintf(" (%d in reruns)", pending)
	}
	return text
}
