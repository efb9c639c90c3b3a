package swarmphase

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/swarm"
	"github.com/slotdiff/slotdiff/harness/report"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/base/resources"
	"github.com/slotdiff/slotdiff/internal/harness/addition"
	"github.com/slotdiff/slotdiff/internal/harness/checks"
	"github.com/slotdiff/slotdiff/internal/harness/gate"
	"github.com/slotdiff/slotdiff/internal/harness/overview"
)

// This file fits the search in with the cases.

const (
	// A --max-time of ampleTime searches leaves the cases time even if trials stretch the search as far as they may.
	ampleTime = 4
	// filesForBoth is the least limit on open files that the cases, which plan with all of them, leave enough of.
	filesForBoth = 1 << 14
	// stoppedByMaxTime follows the words "stopped by".
	stoppedByMaxTime = "--max-time, before the end of the swarm"
)

// Options describe the run that a phase is part of.
type Options struct {
	Plan
	Suite *gate.Suite
	// Cases has the seed, the limits and the new names.
	Cases gate.Run
	Out   report.Printer
	// Campaign has the options of triage.
	Campaign campaign.Options
	// Change is [campaign.Env].Change.
	Change string
	// MeasuresCoverage is set if that of the cases is measured, and Public if the output must not name old bugs.
	AllowAdditions, MeasuresCoverage, Public bool
}

// Result is what a phase adds to its run.
type Result struct {
	Parts []swarm.Part
	// LeftOut says why it did not run, or not to its end.
	LeftOut []string
	Pairs   []overview.Coverage
	// Episodes is nil unless the run has a number of them.
	Episodes *overview.Episodes
	// StoppedBy says why episodes are left, or why a search by time has not run. It is empty if the cases or a signal have ended the run.
	StoppedBy string
	// Accepts is set if the baseline accepts a finding.
	Accepts bool
}

// Phase is the search of one run.
type Phase struct {
	Options
	// began is when the cases did.
	began time.Time
	// searched ends after the last episode and its trials. It is nil until the search has started.
	searched context.Context
	// stop gives the search up, and release lets it write its summary.
	stop, release context.CancelFunc
	running       sync.WaitGroup
	result        Result
	err           error
}

// Begin is called before the cases, and starts the search if it can run in parallel with them.
func Begin(ctx context.Context, o Options) *Phase {
	p := &Phase{Options: o, began: time.Now()}
	if !p.isWanted() {
		return p
	}
	if p.Duration == 0 {
		p.result.Episodes = &overview.Episodes{First: p.First(), Next: p.First(), End: p.end()}
	}
	if !p.followsCases() {
		p.start(ctx)
	}
	return p
}

func (p *Phase) isWanted() bool {
	return p.Searches() && (p.Asked || !p.Suite.Baseline.Predates().Has(checks.Swarm))
}

// followsCases reports whether the two would compete for a limited time or for open files, or the swarm would count in the coverage of
// the cases, or they change the baseline's mode.
func (p *Phase) followsCases() bool {
	hurried := p.Cases.MaxTime > 0 && p.Cases.MaxTime < ampleTime*p.searchTime()
	competes := p.Duration > 0 || hurried || resources.Files() < filesForBoth
	return competes || p.MeasuresCoverage || len(p.Suite.Modes()) > 1
}

func (p *Phase) isStopped(cases gate.Outcome) bool {
	failed := slices.ContainsFunc(cases.Results, func(r *verdict.Result) bool { return r.Verdict == verdict.Fail })
	return cases.NotRun != nil || p.Cases.FailFast && failed
}

// comparesNothing reports whether all cases were skipped. The swarm's checks alone must not turn such a run green.
func comparesNothing(cases gate.Outcome) bool {
	return len(cases.Results) > 0 && !slices.ContainsFunc(cases.Results, func(r *verdict.Result) bool { return r.Verdict != verdict.Skip })
}

func (p *Phase) goesOnAfter(cases gate.Outcome) bool {
	return !p.isStopped(cases) && !comparesNothing(cases)
}

func (p *Phase) start(ctx context.Context) {
	if p.AllowAdditions || p.AllCases { // the cases have an entry for each new command
		ctx = addition.Allow(ctx)
	}
	ctx, p.stop = context.WithCancel(ctx)
	searched, endSearch := context.WithCancel(context.Background())
	released, release := context.WithCancel(context.Background())
	p.searched, p.release = searched, release
	p.running.Go(func() {
		defer endSearch()
		p.err = p.search(ctx, func() {
			endSearch()
			<-released.Done()
		})
	})
}

// AwaitSearch is called after the cases. It returns once the swarm uses neither the servers nor the baseline.
func (p *Phase) AwaitSearch(cases gate.Outcome) {
	if p.searched == nil {
		return
	}
	if !p.goesOnAfter(cases) {
		p.stop()
	}
	<-p.searched.Done()
}

// Finish runs what is left of the phase.
func (p *Phase) Finish(ctx context.Context, cases gate.Outcome) (Result, error) {
	if p.searched == nil && p.isWanted() && p.goesOnAfter(cases) {
		p.start(ctx)
	}
	if p.searched != nil {
		defer p.stop()
		p.release()
		p.running.Wait()
	}
	if !p.goesOnAfter(cases) { // the cases say why the run has ended
		p.err = nil
	}
	if comparesNothing(cases) {
		p.result.Episodes = nil
		p.result.Parts = slices.DeleteFunc(p.result.Parts, func(part swarm.Part) bool { return part.Verdict != verdict.Fail })
	}
	if sentence := p.result.Episodes.Shortfall(); sentence != "" && p.goesOnAfter(cases) {
		p.leaveOut(sentence)
		if ctx.Err() == nil && p.err == nil {
			p.result.StoppedBy = stoppedByMaxTime
		}
	}
	return p.result, p.err
}

func (p *Phase) leaveOut(sentence string) {
	p.result.LeftOut = append(p.result.LeftOut, sentence)
	p.Out.Note(sentence)
}
