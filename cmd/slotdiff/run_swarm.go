package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/fuzz/bugs"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/swarm"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/report"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/base/clock"
	"github.com/slotdiff/slotdiff/internal/base/resources"
	"github.com/slotdiff/slotdiff/internal/harness/checks"
	"github.com/slotdiff/slotdiff/internal/harness/feature"
	"github.com/slotdiff/slotdiff/internal/harness/gate"
	"github.com/slotdiff/slotdiff/internal/harness/overview"
)

// swarmPhase is the campaign of fuzz swarm in a run of two builds. Its zero value has none.
type swarmPhase struct {
	// episodes is their number over all shards. It is zero if the search goes by duration instead.
	episodes uint64
	duration time.Duration
	shard    campaign.Shard
	// asked is set if the user has given either.
	asked bool
	// change is [campaign.Env].Change.
	change string
	// leftOut says why it did not run, or not to its end.
	leftOut []string
	// pairs is for the summary, and empty until it has run.
	pairs []overview.Coverage
}

const (
	// gateEpisodes is enough to meet, in 98 of 100 runs, a regression that one episode in a hundred shows.
	gateEpisodes = 400
	// slowEpisode and leastSearch bound the search of a server that hangs in most episodes. Redis needs a fraction of that on a busy machine.
	slowEpisode = 2 * time.Second
	leastSearch = 2 * time.Minute
	// swarmOverhead is the time that its set-up and its last confirmations may take.
	swarmOverhead = 20 * time.Second
	// A --max-time of ampleTime searches leaves the cases time even if trials stretch the search as far as they may.
	ampleTime = 4
	// tracesBeside is how many traces a processor runs beside the cases. More would only need more clusters.
	tracesBeside = 2
	// loneTracesBeside replaces it for a server that runs only as a single node. Such a cluster is cheap, and a young server's old bugs keep
	// many of its traces waiting for a timeout.
	loneTracesBeside = 6
	// filesForBoth is the least limit on open files that the cases, which plan with all of them, leave enough of.
	filesForBoth = 1 << 14
)

func (p *swarmPhase) flag(fl *pflag.FlagSet) {
	fl.Uint64Var(&p.episodes, "swarm-episodes", gateEpisodes, "with --new, add `N` episodes of fuzz swarm to a run of all cases; its shards share them")
	fl.DurationVar(&p.duration, "swarm-time", 0, "in place of those episodes, search for this long after the cases of the first shard")
}

// choose drops the phase unless it was asked for, or the run has all cases. The rest of a stopped run has it too.
func (p *swarmPhase) choose(fl *pflag.FlagSet, o *suiteOptions, allCases bool) error {
	shard, _ := parseShard(o.shard) // it has been checked
	byTime, byCount := fl.Changed("swarm-time"), fl.Changed("swarm-episodes")
	p.asked = byTime || byCount
	flag := "--swarm-episodes"
	if byTime {
		flag, p.episodes = "--swarm-time", 0
	} else {
		p.shard = shard
	}
	switch {
	case byTime && byCount:
		return errors.New("--swarm-time replaces --swarm-episodes; give only one")
	case p.duration < 0:
		return fmt.Errorf("--swarm-time %v: must not be negative", p.duration)
	case p.asked && p.searches() && !o.gate.New:
		return errors.New(flag + " compares two builds; add --new, or use slotdiff fuzz swarm")
	case !o.gate.New, !allCases && !p.asked, byTime && shard.Index > 0:
		*p = swarmPhase{}
	}
	return nil
}

// share returns how many of the episodes belong to this shard.
func (p *swarmPhase) share() uint64 {
	shards := max(1, p.shard.Count)
	if p.shard.Index < p.episodes%shards {
		return p.episodes/shards + 1
	}
	return p.episodes / shards
}

// first returns how many belong to the earlier shards. A shard goes on from there, because neighboring episodes share their clusters.
func (p *swarmPhase) first() uint64 {
	shards := max(1, p.shard.Count)
	return p.shard.Index*(p.episodes/shards) + min(p.shard.Index, p.episodes%shards)
}

func (p *swarmPhase) searches() bool { return p.share() > 0 || p.duration > 0 }

// searchTime is when the search ends at the latest, not counting its trials.
func (p *swarmPhase) searchTime() time.Duration {
	return cmp.Or(p.duration, max(leastSearch, time.Duration(p.share())*slowEpisode))
}

// prefix begins the names of its results. Each shard has its own, because a merge keeps only one result of a name.
func (p *swarmPhase) prefix() string {
	if p.shard.Index == 0 {
		return "swarm/"
	}
	return fmt.Sprintf("swarm/shard%d/", p.shard.Index+1)
}

// swarmRun is the phase of one session.
type swarmRun struct {
	*session
	suite *gate.Suite
	out   report.Printer
	// began is when the cases did.
	began time.Time
	// searched ends after the last episode and its trials. It is nil until the phase has started.
	searched context.Context
	// stop gives the phase up, and release lets it go on after its search.
	stop, release context.CancelFunc
	running       sync.WaitGroup
	parts         []swarm.Part
	findings      []*triage.Group
	err           error
}

// beginSwarm is called before the cases, and starts the phase if it can run beside them.
func (s *session) beginSwarm(ctx context.Context, suite *gate.Suite, out report.Printer) *swarmRun {
	r := &swarmRun{session: s, suite: suite, out: out, began: time.Now()}
	if r.isWanted() && !r.followsCases() {
		r.start(ctx)
	}
	return r
}

func (r *swarmRun) isWanted() bool {
	return r.swarm.searches() && (r.swarm.asked || !r.suite.Baseline.Predates().Has(checks.Swarm))
}

// followsCases reports whether the two would compete for a limited time or for open files, or the swarm would count in the coverage of
// the cases, or they change the baseline's mode.
func (r *swarmRun) followsCases() bool {
	hurried := r.maxTime > 0 && r.maxTime < ampleTime*r.swarm.searchTime()
	competes := r.swarm.duration > 0 || hurried || resources.Files() < filesForBoth
	return competes || r.untested.store != nil || len(r.suite.Modes()) > 1
}

// counts is false if the cases were stopped. Nor may the swarm's checks alone turn a run green in which no case was compared.
func (r *swarmRun) counts(cases gate.Outcome) bool {
	failed := slices.ContainsFunc(cases.Results, func(r *verdict.Result) bool { return r.Verdict == verdict.Fail })
	compared := slices.ContainsFunc(cases.Results, func(r *verdict.Result) bool { return r.Verdict != verdict.Skip })
	stopped := cases.NotRun != nil || r.failFast && failed
	return compared && !stopped
}

func (r *swarmRun) start(ctx context.Context) {
	ctx, r.stop = context.WithCancel(ctx)
	searched, endSearch := context.WithCancel(context.Background())
	released, release := context.WithCancel(context.Background())
	r.searched, r.release = searched, release
	r.running.Go(func() {
		defer endSearch()
		r.err = r.search(ctx, func() {
			endSearch()
			<-released.Done()
		})
	})
}

// awaitSearch is called after the cases. It returns once the swarm uses neither the servers nor the baseline.
func (r *swarmRun) awaitSearch(cases gate.Outcome) {
	if r.searched == nil {
		return
	}
	if !r.counts(cases) {
		r.stop()
	}
	<-r.searched.Done()
}

// finish runs what is left of the phase, and returns its results.
func (r *swarmRun) finish(ctx context.Context, cases gate.Outcome) ([]swarm.Part, error) {
	if r.searched == nil {
		if !r.isWanted() || !r.counts(cases) {
			return nil, nil
		}
		r.start(ctx)
	}
	defer r.stop()
	r.release()
	r.running.Wait()
	if !r.counts(cases) { // a confirmed failure stands, however far the search has got
		return slices.DeleteFunc(r.parts, func(p swarm.Part) bool { return p.Verdict != verdict.Fail }), nil
	}
	r.noteAccepted(r.findings)
	return r.parts, r.err
}

func (r *swarmRun) leaveOut(sentence string) {
	r.swarm.leftOut = append(r.swarm.leftOut, sentence)
	r.out.Note(sentence)
}

// search runs the campaign. rejoin is that of its options.
func (r *swarmRun) search(ctx context.Context, rejoin func()) (err error) {
	p, suite, began := &r.swarm, r.suite, time.Now()
	duration := p.searchTime()
	if r.maxTime > 0 {
		left := r.maxTime - time.Since(r.began) - swarmOverhead
		if left < cmp.Or(p.duration, swarmOverhead) {
			r.leaveOut("fuzz swarm did not run: --max-time leaves it no time.")
			return nil
		}
		duration = min(duration, left)
	}
	var made atomic.Pointer[swarm.Engine]
	hide := report.Doing(r.out, func() string { return p.status(made.Load()) })
	defer hide()
	env := campaign.Env{
		Oracle: suite.Oracle, Target: suite.Target, OnlyNew: true, Unrecorded: true, Baseline: suite.Baseline,
		Server: suite.Probed.Server, Reference: suite.Probed.Reference.Server, Hook: suite.Probed.Hook, Change: p.change,
		Bugs: new(bugs.Collection),
	}
	if !r.followsCases() {
		env.Parallel = tracesBeside * resources.CPUs()
		if env.Hook == "" && env.Reference.Lacks&(feature.Admin|feature.Meet) != 0 {
			env.Parallel = loneTracesBeside * resources.CPUs()
		}
	}
	engine, err := newSwarm(ctx, env, "")
	if why, unsuited := errors.AsType[campaign.UnsuitedError](err); unsuited {
		r.leaveOut("fuzz swarm did not run: " + string(why) + ".")
		return nil
	} else if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, engine.Close()) }()
	if !r.followsCases() {
		engine.Beside = true
	}
	made.Store(engine)
	for _, line := range engine.LeftOut {
		if strings.HasPrefix(line, clock.LeftOut) {
			r.leaveOut("fuzz swarm leaves out " + line)
		} else {
			r.out.Note("fuzz swarm leaves out " + line)
		}
	}
	if engine.Favored != nil {
		r.out.Note(fmt.Sprintf("fuzz swarm favors what the diff names: %.200s", strings.Join(engine.Favored, ", ")))
	}
	dir, err := os.MkdirTemp("", "slotdiff-swarm-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	opts := campaign.Options{
		Seed: r.seed + p.first(), Execs: p.share(), Duration: duration, Patient: true, Dir: dir, Out: io.Discard,
		FailFlaky: r.gate.FailFlaky, Triage: r.triageOf(suite),
	}
	opts.Triage.Bugs, opts.KeepSearching = env.Bugs, engine.Beside
	var took time.Duration
	opts.Rejoin = func() {
		took = time.Since(began)
		hide()
		engine.Rest()
		rejoin()
	}
	limited, cancel := r.withinMaxTime(ctx, time.Since(r.began))
	defer cancel()
	adjustSwarm(engine, &opts)
	sum, err := campaign.Run(limited, engine, opts)
	if sum == nil {
		return err
	}
	switch ran := sum.Totals.Episodes; {
	case ctx.Err() != nil:
	case ran < p.share():
		r.leaveOut(fmt.Sprintf("fuzz swarm had time for only %d of its %d episodes.", ran, p.share()))
	default:
		r.out.Note(fmt.Sprintf("fuzz swarm ran %d episodes and their trials in %v", ran, took.Round(time.Second)))
	}
	if len(sum.Avoided) > 0 && !evidence.HidesShipped(r.format == "github") {
		r.out.Note("fuzz swarm has left out " + sum.DescribeAvoided())
	}
	for _, c := range sum.Coverage {
		if c.Class == "pair" && c.Total > 0 {
			p.pairs = []overview.Coverage{{Kind: c.Class, Met: c.Reached, Total: c.Total}}
		}
	}
	sum.Seed = r.seed // that of the command which repeats the run
	parts, readErr := swarm.Parts(p.prefix(), sum, began)
	r.parts, r.findings = parts, sum.Findings
	if ctx.Err() != nil {
		err = errors.Join(err, fmt.Errorf("interrupted after %d episodes", sum.Totals.Episodes))
	}
	return errors.Join(err, readErr)
}

// status is the phase's part of the progress line. engine is nil while the servers are probed.
func (p *swarmPhase) status(engine *swarm.Engine) string {
	if engine == nil {
		return "swarm: probing"
	}
	ran, investigated := engine.Progress()
	text := fmt.Sprintf("swarm: %d/%d", ran, p.share())
	if p.duration > 0 {
		text = fmt.Sprintf("swarm: %d episodes", ran)
	}
	if investigated > 0 {
		text += fmt.Sprintf(" (%d in reruns)", investigated)
	}
	return text
}
