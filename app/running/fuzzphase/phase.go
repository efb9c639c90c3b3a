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
	"github.com/slotdiff/slotdiff/harness/evidence/overview"
	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/report"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/internal/resources"
)

// This file schedules the search, which is the episodes of one fuzzer, around the cases of the run.

const (
	// ampleTime decides whether a fuzzer's search begins together with the cases: --max-time must be at least this many times the search's
	// estimated time. The cases then have enough time even if trials prolong the search as far as they may.
	ampleTime = 4
	// fewCases is the number of remaining cases at or below which the processors are mostly idle, because a case mostly waits for its servers.
	fewCases = 4
	// filesForBoth is the least limit on open files at which a search may run beside the cases. The cases plan as if they had all files to
	// themselves, so a lower limit would leave the search too few.
	filesForBoth = 1 << 14
)

// Options describe the run in which a fuzzer's episodes take place.
type Options struct {
	Suite *gate.Suite
	// Cases has the settings of the run's cases. The fuzzers take from it the seed, the limits, the commands and fields that only the target has,
	// and the list of planned work that still needs an outcome (Entries).
	Cases gate.Run
	Out   report.Printer
	// Dir holds the run directories. The input of a finding that is printed early is kept there, because the run's own directory is renamed at its
	// end. Replay returns the command for such a file with its text.
	Dir    string
	Replay func(file string, text []byte) string
	// Apart is the register of the bus fuzzer. If it is zero, the fuzzer makes one.
	Apart register.Register
	// Campaign has the options of triage.
	Campaign campaign.Options
	// Change is the diff from the base commit to the target's source. It is empty if that is not known.
	Change string
	Clock  clock.Choice
	// AllowAdditions is --allow-additions. MeasuresCoverage is set if the run measures the coverage of the cases. Public is set if anybody may read
	// the output, which then must not name the bugs of released builds.
	AllowAdditions, MeasuresCoverage, Public bool
}

// Result is what the fuzzers' searches add to the result of their run.
type Result struct {
	Parts []swarm.Part
	// LeftOut has a sentence for each search, or part of a search, that did not run, with the reason.
	LeftOut []string
	Pairs   []overview.Coverage
	// SwarmEpisodes and BusEpisodes say how far each fuzzer got. Each is nil unless the run has planned a fixed number of that fuzzer's episodes.
	SwarmEpisodes, BusEpisodes *overview.Episodes
	// StoppedBy names what has kept episodes from running, such as --max-time. It is empty if all have run, or if the cases or a signal have ended
	// the run.
	StoppedBy string
	// Accepts is set if the baseline accepts a finding.
	Accepts bool
}

// Phases are the two searches of one run: one by fuzz swarm and one by fuzz bus.
type Phases struct {
	swarm, bus *phase
	// failed is the context that both phases share. With --fail-fast, fail ends it at the first finding that fails the run.
	failed context.Context
	fail   context.CancelFunc
}

// Begin is called before the cases, and starts the searches that can run in parallel with them.
func Begin(ctx context.Context, plans Plans, o Options) Phases {
	p := Phases{swarm: &phase{Plan: plans.Swarm}, bus: &phase{Plan: plans.Bus}}
	p.failed, p.fail = context.WithCancel(context.Background())
	for _, own := range []*phase{p.swarm, p.bus} {
		own.Options, own.failed, own.fail = o, p.failed, p.fail
		own.begin(ctx)
	}
	return p
}

// UntilFinding returns the context for the cases. With --fail-fast, it ends once a finding of either fuzzer fails the run.
func (p Phases) UntilFinding(ctx context.Context) (_ context.Context, release context.CancelFunc) {
	return until(ctx, p.failed)
}

func until(ctx, failed context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	release := context.AfterFunc(failed, func() { cancel(gate.ErrFailFast) })
	return ctx, func() {
		release()
		cancel(nil)
	}
}

// Overlapping returns a copy of settings with which the fuzzers that wait for the cases start once only a few cases are left. cases is the number of
// all cases. Without this overlap, the processors would idle during the reruns of one flaky case, which can take minutes.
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

// Finish runs what is left of the phases. Two searches that follow the cases run side by side, so that a long trial in one search does not hold up
// the other. The searches take turns only if there are too few open files for both.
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
	// began is when the cases began. --max-time counts from then.
	began time.Time
	// failed is a context that both searches share. With --fail-fast, fail ends it at the first finding that fails the run.
	failed context.Context
	fail   context.CancelFunc
	// searched is a context that ends after the last episode and the trials of its findings. It is nil until the search has started.
	searched context.Context
	// stop cancels the search. release lets a search that has ended write its summary.
	stop, release context.CancelFunc
	running       sync.WaitGroup
	episodes      *overview.Episodes
	result        Result
	err           error
}

func (p *phase) begin(ctx context.Context) {
	p.began = time.Now()
	if p.episodes = p.Planned(); p.episodes != nil {
		for i := range p.Share() {
			p.Cases.Entries.Open(p.entryOf(p.numberAt(i)))
		}
	}
	if p.Searches() && !p.followsCases() {
		p.start(ctx)
	}
}

func (p *phase) entryOf(episode uint64) register.Entry {
	return register.Entry{Kind: register.KindEpisode, Input: p.name, Detail: strconv.FormatUint(episode, 10)}
}

// closeEpisodes notes in the run's register which episodes have an outcome, because their trials are over. That outcome is always "equal", because a
// finding is reported as a separate result.
func (p *phase) closeEpisodes(engine series) {
	if p.episodes == nil {
		return
	}
	for i := range p.Share() {
		if n := p.numberAt(i); engine.HasVerdict(i) {
			judge.CloseEntry(p.Cases.Entries, p.entryOf(n), outcome.Equal)
			p.episodes.Finish(n)
		}
	}
}

// forgoEpisodes tells the run's register that none of the planned episodes will run, and why, so that they do not count as unfinished.
func (p *phase) forgoEpisodes(reason outcome.Outcome) {
	if p.episodes == nil {
		return
	}
	for i := range p.Share() {
		judge.CloseEntry(p.Cases.Entries, p.entryOf(p.numberAt(i)), reason)
	}
	p.episodes = nil
}

// followsCases reports whether the search waits for the cases, instead of beginning together with them.
func (p *phase) followsCases() bool { return p.isHurried() || p.excludesCases() }

// isHurried reports whether the search would compete with the cases for a short --max-time.
func (p *phase) isHurried() bool {
	return p.Cases.MaxTime > 0 && p.Cases.MaxTime < ampleTime*p.searchTime()
}

// excludesCases reports whether the search must not run beside any case. That is so if the search has a fixed duration, if there are too few open
// files for both, if the episodes would count in the coverage of the cases, or if the cases switch the baseline between modes.
func (p *phase) excludesCases() bool {
	return p.Duration > 0 || resources.Files() < filesForBoth || p.MeasuresCoverage || len(p.Suite.Modes()) > 1
}

func (p *phase) isStopped(cases gate.Outcome) bool {
	failed := slices.ContainsFunc(cases.Results, func(r *verdict.Result) bool { return r.Verdict == verdict.Fail })
	return cases.NotRun != nil || p.Cases.FailFast && failed || p.failed.Err() != nil
}

// comparesNothing reports whether all cases were skipped. The fuzzers' checks alone must not turn such a run green. A run that continues a stopped
// one (--rest-of) is exempt: it has only some of the cases, and must run its episodes even if those cases are all skipped.
func (p *phase) comparesNothing(cases gate.Outcome) bool {
	if p.failed.Err() != nil { // a finding has stopped the cases, so their results say nothing of the others
		return false
	}
	return !p.isRest && len(cases.Results) > 0 && !slices.ContainsFunc(cases.Results, func(r *verdict.Result) bool { return r.Verdict != verdict.Skip })
}

func (p *phase) goesOnAfter(cases gate.Outcome) bool {
	return !p.isStopped(cases) && !p.comparesNothing(cases)
}

func (p *phase) start(ctx context.Context) {
	ctx, p.stop = until(ctx, p.failed)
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
	if p.searched == nil && p.Searches() && !p.excludesCases() && p.failed.Err() == nil {
		p.start(ctx)
	}
}

// startAfter starts a search that follows the cases, unless it has started or the run ends with the cases.
func (p *phase) startAfter(ctx context.Context, cases gate.Outcome) {
	if p.searched == nil && p.Searches() && p.goesOnAfter(cases) {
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
	if p.failed.Err() != nil && ctx.Err() == nil && p.episodes.Shortfall() != "" {
		p.result.StoppedBy = gate.ErrFailFast.Error()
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

// stoppedByMaxTime says that --max-time has ended the search early. The report prints this text after the words "stopped by".
func (p *phase) stoppedByMaxTime() string {
	return "--max-time, before the end of the " + strings.TrimSuffix(p.results, "/")
}

func (p *phase) leaveOut(sentence string) {
	p.result.LeftOut = append(p.result.LeftOut, sentence)
	p.Out.Note(sentence)
}
