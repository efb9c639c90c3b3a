package fuzzphase

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/swarm"
	"github.com/slotdiff/slotdiff/harness/report"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/base/breakpoints"
	"github.com/slotdiff/slotdiff/internal/base/resources"
	"github.com/slotdiff/slotdiff/internal/harness/gate"
	"github.com/slotdiff/slotdiff/internal/harness/judge"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
	"github.com/slotdiff/slotdiff/internal/harness/overview"
	"github.com/slotdiff/slotdiff/internal/harness/register"
)

// This file fits the search in with the cases.

const (
	// A --max-time of ampleTime searches leaves the cases time even if trials stretch the search as far as they may.
	ampleTime = 4
	// fewCases is how many cases leave the processors mostly idle, because they wait for their servers.
	fewCases = 4
	// filesForBoth is the least limit on open files that the cases, which plan with all of them, leave enough of.
	filesForBoth = 1 << 14
)

// Options describe the run that a phase is part of.
type Options struct {
	Suite *gate.Suite
	// Cases has the seed, the limits, the new names and the entries of the run.
	Cases gate.Run
	Out   report.Printer
	// Campaign has the options of triage.
	Campaign campaign.Options
	// Change is [campaign.Env].Change.
	Change string
	// Breakpoints is nil unless the changed lines of the target have some.
	Breakpoints *breakpoints.Set
	// MeasuresCoverage is set if that of the cases is measured, and Public if the output must not name old bugs.
	AllowAdditions, MeasuresCoverage, Public bool
}

// Result is what the phases add to their run.
type Result struct {
	Parts []swarm.Part
	// LeftOut says why it did not run, or not to its end.
	LeftOut []string
	Pairs   []overview.Coverage
	// SwarmEpisodes and BusEpisodes are nil unless the run has a number of them.
	SwarmEpisodes, BusEpisodes *overview.Episodes
	// StoppedBy says why episodes are left, or why a search by time has not run. It is empty if the cases or a signal have ended the run.
	StoppedBy string
	// Accepts is set if the baseline accepts a finding.
	Accepts bool
}

// Phases are the searches of one run.
type Phases struct{ swarm, bus *phase }

// Begin is called before the cases, and starts the searches that can run in parallel with them.
func Begin(ctx context.Context, plans Plans, o Options) Phases {
	return Phases{begin(ctx, plans.Swarm, o), begin(ctx, plans.Bus, o)}
}

// Overlapping returns the settings of a number of cases, changed so that a hurried search begins once only a few cases are left. The reruns
// of one flaky case can take minutes, in which the processors would idle.
func (p Phases) Overlapping(ctx context.Context, settings gate.Run, cases int) gate.Run {
	hasResult := map[string]bool{}
	counted := func(event func(*verdict.Result)) func(*verdict.Result) {
		return func(res *verdict.Result) {
			event(res)
			hasResult[res.Case] = true
			if left := cases - len(hasResult); 0 < left && left <= fewCases {
				p.swarm.startBesideLastCases(ctx)
				p.bus.startBesideLastCases(ctx)
			}
		}
	}
	settings.Pending, settings.Finished = counted(settings.Pending), counted(settings.Finished)
	return settings
}

// AwaitSearch is called after the cases. It returns once the fuzzers use neither the servers nor the baseline.
func (p Phases) AwaitSearch(cases gate.Outcome) {
	for _, own := range []*phase{p.swarm, p.bus} {
		if own.searched != nil && !own.goesOnAfter(cases) {
			own.stop()
		}
	}
	for _, own := range []*phase{p.swarm, p.bus} {
		if own.searched != nil {
			<-own.searched.Done()
		}
	}
}

// Finish runs what is left of the phases. Two searches that follow the cases run side by side, so that a long trial in one does not hold up
// the other. They take turns only if there are too few open files for both.
func (p Phases) Finish(ctx context.Context, cases gate.Outcome) (Result, error) {
	if resources.Files() >= filesForBoth {
		p.swarm.startAfter(ctx, cases)
		p.bus.startAfter(ctx, cases)
		p.AwaitSearch(cases)
	}
	err := errors.Join(p.swarm.finish(ctx, cases), p.bus.finish(ctx, cases))
	a, b := &p.swarm.result, &p.bus.result
	return Result{
		Parts: slices.Concat(a.Parts, b.Parts), LeftOut: slices.Concat(a.LeftOut, b.LeftOut), Pairs: a.Pairs,
		SwarmEpisodes: p.swarm.episodes, BusEpisodes: p.bus.episodes, StoppedBy: cmp.Or(a.StoppedBy, b.StoppedBy), Accepts: a.Accepts || b.Accepts,
	}, err
}

// phase is the search of one fuzzer.
type phase struct {
	Plan
	Options
	// began is when the cases did.
	began time.Time
	// searched ends after the last episode and its trials. It is nil until the search has started.
	searched context.Context
	// stop gives the search up, and release lets it write its summary.
	stop, release context.CancelFunc
	running       sync.WaitGroup
	episodes      *overview.Episodes
	result        Result
	err           error
}

func begin(ctx context.Context, plan Plan, o Options) *phase {
	p := &phase{Plan: plan, Options: o, began: time.Now()}
	if p.episodes = plan.Planned(o.Suite); p.episodes != nil {
		for n := p.First(); n < p.end(); n++ {
			p.Cases.Entries.Open(p.entryOf(n))
		}
	}
	if p.isWanted() && !p.followsCases() {
		p.start(ctx)
	}
	return p
}

func (p *phase) entryOf(episode uint64) register.Entry {
	return register.Entry{Kind: register.KindEpisode, Input: p.name, Detail: strconv.FormatUint(episode, 10)}
}

// closeEpisodes closes the entries of the episodes before next, which have had their trials. Their findings are results of their own.
func (p *phase) closeEpisodes(next uint64) {
	for ; p.episodes != nil && p.episodes.Next < next; p.episodes.Next++ {
		judge.CloseEntry(p.Cases.Entries, p.entryOf(p.episodes.Next), outcome.Equal)
	}
}

// forgoEpisodes closes the entries of all episodes with the reason why the run has none.
func (p *phase) forgoEpisodes(reason outcome.Outcome) {
	for n := p.First(); p.episodes != nil && n < p.end(); n++ {
		judge.CloseEntry(p.Cases.Entries, p.entryOf(n), reason)
	}
	p.episodes = nil
}

func (p *phase) isWanted() bool { return p.Runs(p.Suite) }

// followsCases reports whether the search does not begin with the cases.
func (p *phase) followsCases() bool { return p.isHurried() || p.excludesCases() }

// isHurried reports whether the search would compete with the cases for a short --max-time.
func (p *phase) isHurried() bool {
	return p.Cases.MaxTime > 0 && p.Cases.MaxTime < ampleTime*p.searchTime()
}

// excludesCases reports whether the search cannot run beside any case: it has a time of its own, there are too few open files for both, it
// would count in the coverage of the cases, or the cases change the baseline's mode.
func (p *phase) excludesCases() bool {
	return p.Duration > 0 || resources.Files() < filesForBoth || p.MeasuresCoverage || len(p.Suite.Modes()) > 1
}

func (p *phase) isStopped(cases gate.Outcome) bool {
	failed := slices.ContainsFunc(cases.Results, func(r *verdict.Result) bool { return r.Verdict == verdict.Fail })
	return cases.NotRun != nil || p.Cases.FailFast && failed
}

// comparesNothing reports whether all cases were skipped. The fuzzers' checks alone must not turn such a run green. The rest of a
// stopped run has only some of the cases, and owes its episodes whatever becomes of them.
func (p *phase) comparesNothing(cases gate.Outcome) bool {
	return !p.isRest && len(cases.Results) > 0 && !slices.ContainsFunc(cases.Results, func(r *verdict.Result) bool { return r.Verdict != verdict.Skip })
}

func (p *phase) goesOnAfter(cases gate.Outcome) bool {
	return !p.isStopped(cases) && !p.comparesNothing(cases)
}

func (p *phase) start(ctx context.Context) {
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

func (p *phase) startBesideLastCases(ctx context.Context) {
	if p.searched == nil && p.isWanted() && !p.excludesCases() {
		p.start(ctx)
	}
}

// startAfter starts a search that follows the cases, unless it has started or the run ends with the cases.
func (p *phase) startAfter(ctx context.Context, cases gate.Outcome) {
	if p.searched == nil && p.isWanted() && p.goesOnAfter(cases) {
		p.start(ctx)
	}
}

func (p *phase) finish(ctx context.Context, cases gate.Outcome) error {
	p.startAfter(ctx, cases)
	if p.searched != nil {
		defer p.stop()
		p.release()
		p.running.Wait()
	}
	if !p.goesOnAfter(cases) { // the cases say why the run has ended
		p.err = nil
	}
	if p.comparesNothing(cases) {
		p.forgoEpisodes(outcome.Skipped)
		p.result.Parts = slices.DeleteFunc(p.result.Parts, func(part swarm.Part) bool { return part.Verdict != verdict.Fail })
	}
	if sentence := p.episodes.Shortfall(); sentence != "" && p.goesOnAfter(cases) {
		p.leaveOut(sentence)
		if ctx.Err() == nil && p.err == nil {
			p.result.StoppedBy = p.stoppedByMaxTime()
		}
	}
	if p.err != nil {
		return fmt.Errorf("fuzz %s: %w", p.name, p.err)
	}
	return nil
}

// stoppedByMaxTime follows the words "stopped by".
func (p *phase) stoppedByMaxTime() string {
	return "--max-time, before the end of the " + strings.TrimSuffix(p.results, "/")
}

func (p *phase) leaveOut(sentence string) {
	p.result.LeftOut = append(p.result.LeftOut, sentence)
	p.Out.Note(sentence)
}
