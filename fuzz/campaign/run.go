package campaign

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/corpus"
	"github.com/slotdiff/slotdiff/fuzz/input/effort"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/fuzz/virtual/answers"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/oracle"
)

// noOracle stands for the oracle of a campaign that has none.
const noOracle = "none"

// runner is a campaign in progress.
type runner struct {
	eng  Engine
	opts Options
	dir  string
	log  *os.File
	tri  *triage.Triage
	// source is the engine's end of the triage queue, and triaging tracks the work that is not in that queue yet.
	source   *triage.Source
	triaging sync.WaitGroup
	// entries has the waiting failures that have no outcome yet.
	entries register.Entries
	// target is the identity of the target.
	target oracle.Identity
	// decided is canceled by the first confirmed finding against the target, and completed by the first episode that has a result.
	decided, completed context.Context
	decide, complete   context.CancelFunc
	// oracleName names the oracle in log.jsonl.
	oracleName string
	start      time.Time
	// earlier is the time before the last resume. took is the same, less the turns of other engines since then.
	earlier, took time.Duration

	effort effort.Meter

	saving sync.Mutex // one episode at a time writes the state or the timeline

	mu         sync.Mutex
	state      State
	pending    map[uint64]*episode       // begun, not counted yet: by index
	harvested  uint64                    // the first episode that has not offered its cases to the corpus
	progressed chan struct{}             // signals that harvested has grown
	corpus     map[string]*scenario.Case // the cases of state.Kept, by name
	seen       map[string]bool           // the tokens of the harvested episodes
	kept       int                       // cases put into the corpus
	queued     int                       // candidates that are not filed yet
	failed     error                     // the first error, which ends the campaign
	stop       context.CancelFunc        // ends the search early
	progress   *progress
}

// Run runs a campaign, and writes, prints and returns its summary. The summary is nil only if the campaign could not start. An interruption
// is not an error; the summary records it.
func Run(ctx context.Context, eng Engine, opts Options) (*Summary, error) {
	r, err := begin(eng, opts)
	if err != nil {
		return nil, err
	}
	defer r.log.Close()
	defer r.decide()
	defer r.complete()
	defer r.tri.StoreFailures()()
	plan := r.timetable(ctx)
	queue := triage.NewQueue()
	if opts.Turn != nil {
		queue = opts.Turn.queue
	}
	r.source = queue.NewSource(r.tri, r.limits(plan))
	phases, release := r.follow(r.effort.Reruns(r.source.Context(ctx)), plan)
	defer release()

	hideProgress := sync.OnceFunc(r.progress.start(r))
	r.review(phases)
	r.runEpisodes(phases)
	r.awaitTriage(hideProgress)
	if r.opts.Rejoin != nil {
		r.opts.Rejoin()
	}
	if err := r.tri.Close(); err != nil {
		r.fail(err)
	}
	hideProgress()
	return r.end(ctx.Err() != nil)
}

func (r *runner) limits(plan timetable) triage.Limits {
	o := &r.opts
	l := triage.Limits{
		Workers: o.Workers, Episodes: max(1, o.Concurrency), Serial: o.Serial, KeepSearching: o.KeepSearching, UntilFinding: o.UntilFinding,
	}
	if o.Duration > 0 {
		l.ReduceUntil = plan.start.Add(plan.reducing)
	}
	return l
}

// awaitTriage returns once all candidates are filed. Other engines take their turns meanwhile, and that time counts as theirs.
func (r *runner) awaitTriage(hideProgress func()) {
	drained := make(chan struct{})
	go func() {
		defer close(drained)
		r.triaging.Wait()
		r.source.Drain()
	}()
	t := r.opts.Turn
	if !t.isTimed() || closesWithin(drained, yieldAfter) || !r.mayYield() {
		<-drained
		return
	}
	hideProgress()
	since := r.opts.Now()
	t.yield(drained)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.took -= r.opts.Now().Sub(since)
}

// mayYield is false if no deadline ends the tasks, the drivers have no servers for another engine, or a finding has ended the campaign.
func (r *runner) mayYield() bool {
	over := r.opts.UntilFinding && r.decided.Err() != nil
	return r.opts.Duration > 0 && !r.opts.Serial && !over
}

func begin(eng Engine, opts Options) (*runner, error) {
	if opts.Now == nil {
		opts.Now = time.Now
	}
	opts.Dir = cmp.Or(opts.Dir, DefaultDir)
	opts.Workers, opts.Early = cmp.Or(opts.Workers, 2), opts.withPrinter()
	if opts.Duration == 0 && opts.Execs == 0 {
		opts.Duration = DefaultDuration
	}
	r := &runner{
		eng: eng, opts: opts, start: opts.Now(), pending: map[uint64]*episode{}, seen: map[string]bool{},
		progressed: make(chan struct{}, 1), corpus: map[string]*scenario.Case{}, target: opts.Target,
	}
	r.decided, r.decide = context.WithCancel(context.Background())
	r.completed, r.complete = context.WithCancel(context.Background())
	if r.target.How == "" {
		r.target = opts.Triage.Target.Identity()
	}
	r.state = State{
		SchemaVersion: stateVersion, Engine: eng.Name(), Seed: opts.Seed, Shard: opts.Shard, Corpus: opts.Corpus, Own: opts.Own,
		Oracle: noOracle, Target: r.target.String(),
		Totals: Totals{Held: map[string]uint64{}, Tokens: map[string]uint64{}},
	}
	r.oracleName = noOracle
	if o := opts.Triage.Oracle; o != nil {
		r.state.Oracle, r.oracleName = o.Identity().String(), o.Identity().Short()
	}
	var err error
	if opts.Resume != "" && !opts.Start.isEmpty() {
		err = r.resume()
	} else {
		r.dir, err = opts.Start.newDir(opts.Dir, eng.Name(), r.start)
	}
	if err != nil {
		return nil, err
	}
	if t := &r.state.Totals; t.Episodes > t.Abandoned {
		r.complete()
	}
	r.state.Lives++
	r.state.Next = r.state.Shard.after(r.state.Next)
	r.harvested, r.state.Marked = r.state.Next, true
	if r.dir, err = opts.Start.use(r.dir, evidence.Build(&r.target)); err != nil {
		return nil, err
	}
	if err := writeJSON(filepath.Join(r.dir, stateFile), &r.state); err != nil {
		return nil, err
	}
	if r.log, err = os.OpenFile(filepath.Join(r.dir, "log.jsonl"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644); err != nil {
		return nil, fmt.Errorf("campaign: %w", err)
	}
	r.progress = newProgress(opts)
	t := opts.Triage
	t.Dir, t.OnPreview, t.OnFinding = filepath.Join(r.dir, "findings"), r.preview, r.found
	earlier, err := corpus.ReadInherited(filepath.Join(r.dir, "corpus")) // from before a resume
	if err != nil {
		return nil, errors.Join(err, r.log.Close())
	}
	t.Memory.Inherited = map[string]bool{}
	maps.Copy(t.Memory.Inherited, opts.Triage.Memory.Inherited)
	maps.Copy(t.Memory.Inherited, earlier)
	r.connect(&t)
	r.tri = triage.New(t)
	r.tri.Restore(r.state.Findings)
	return r, nil
}

// resume loads the state of an earlier run. Everything that determines the sequence must be the same.
func (r *runner) resume() error {
	dir, s, err := readState(r.opts.Resume)
	if err != nil {
		return err
	}
	for _, same := range []struct{ what, was, is string }{
		{"engine", s.Engine, r.state.Engine},
		{"oracle", s.Oracle, r.state.Oracle},
		{"target", s.Target, r.state.Target},
		{"corpus", s.Corpus, r.state.Corpus},
	} {
		if same.was != same.is && !(same.what == "corpus" && r.onlyBuiltInChanged(s)) {
			return fmt.Errorf("resume: %s: its %s is %s, not %s; resume with the same settings, or start a new campaign",
				dir, same.what, same.was, same.is)
		}
	}
	if s.Corpus != r.state.Corpus && !r.opts.JSON && r.opts.Out != nil {
		fmt.Fprintf(r.opts.Out, "the built-in cases have changed since this campaign began; episodes from %d on use the new ones\n", s.Next)
	}
	s.Corpus, s.Own = r.state.Corpus, r.state.Own
	r.dir, r.state, r.earlier = dir, *s, time.Duration(s.TookMS)*time.Millisecond
	r.took = r.earlier
	if err := pointLatest(dir); err != nil || len(s.Kept) == 0 {
		return err
	}
	entries, err := corpus.Read(filepath.Join(dir, "corpus"))
	for _, e := range entries {
		r.corpus[e.Name] = e.Case
	}
	return err
}

// onlyBuiltInChanged reports whether the user's part of the corpus is unchanged, so that only the built-in cases can differ.
func (r *runner) onlyBuiltInChanged(s *State) bool {
	return r.state.Own != "" && (s.Own == "" || s.Own == r.state.Own)
}

// fail ends the campaign.
func (r *runner) fail(err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.failed = cmp.Or(r.failed, err)
	r.stop()
}

// found writes the log line of a new finding and shows it.
func (r *runner) found(g triage.Finding, res *verdict.Result) {
	own := *res
	own.Case, own.Verdict = filepath.ToSlash(g.Path), verdictOf(&g, r.policy())
	if !g.Reproducible() || g.Noise > 0 || g.Kind.OfOracle() {
		own.Reason = ""
	}
	var refs []string
	files, err := os.ReadDir(g.Dir)
	for _, f := range files {
		refs = append(refs, filepath.ToSlash(filepath.Join("findings", filepath.Base(g.Dir), f.Name())))
	}
	line := evidence.NewLine(&own, r.oracleName, g.Replay, refs)
	line.Seal = g.Seal
	_, werr := r.log.Write(line.Append(nil))
	if err := errors.Join(err, werr); err != nil {
		r.fail(fmt.Errorf("campaign: log.jsonl: %w", err))
	}
	if r.opts.Early.mayName(g.Kind, g.ReferenceFailed) {
		r.progress.found(&g)
	}
	r.showFiled(g, line)
	if own.Verdict != verdict.Fail {
		return
	}
	if !g.Ruling.IsInherited() {
		r.decide()
	}
	if r.opts.UntilFinding {
		r.stop()
	}
	if failed := r.opts.Early.Failed; failed != nil && r.policy().Exit(g.Outcome()) == outcome.ExitDifferent {
		failed()
	}
}

func (r *runner) referenceKind() refkind.Kind {
	return r.opts.Triage.ReferenceKind.ForFuzzer(r.opts.Triage.Oracle != nil)
}

func (r *runner) policy() outcome.Policy {
	p := outcome.PolicyFor(r.referenceKind())
	p.FailFlaky, p.KeepsUnclear = r.opts.FailFlaky, r.opts.Triage.Bugs.IsStored()
	return p
}

// stateEvery is the least time between two writes of the state.
const stateEvery = 5 * time.Second

// saveState writes the state if now is set or the last write is older than stateEvery.
func (r *runner) saveState(now bool) {
	r.saving.Lock()
	defer r.saving.Unlock()
	r.mu.Lock()
	took := r.took + r.opts.Now().Sub(r.start)
	if !now && took.Milliseconds()-r.state.TookMS < stateEvery.Milliseconds() {
		r.mu.Unlock()
		return
	}
	r.state.TookMS = took.Milliseconds()
	s := r.state
	s.Totals = s.Totals.clone()
	s.Kept = slices.DeleteFunc(slices.Clone(s.Kept), func(k Kept) bool { return k.Episode >= s.Next }) // a resume repeats those episodes
	r.mu.Unlock()
	s.Findings = r.tri.Checkpoint(int(s.Next))
	if err := errors.Join(writeJSON(filepath.Join(r.dir, stateFile), &s), r.tri.Flush()); err != nil {
		r.fail(err)
	}
}

// end writes and prints the summary.
func (r *runner) end(interrupted bool) (*Summary, error) {
	r.mu.Lock()
	own := r.took + r.opts.Now().Sub(r.start) - r.earlier
	r.state.Totals.SearchMS += int64(r.effort.SearchShare() * float64(own.Milliseconds()))
	r.mu.Unlock()
	r.saveState(true)
	sum := r.summary(interrupted)
	noise, readErr := answers.ReadDropped(r.dir)
	sum.Untested = slices.Concat(sum.Untested, noise.Describe())
	err := cmp.Or(readErr, r.opts.Start.finish(sum, sum), r.progress.summary(sum))
	r.mu.Lock()
	defer r.mu.Unlock()
	return sum, errors.Join(r.failed, err)
}

// class returns a token's prefix: "rule" for "rule:ext-padding".
func class(token string) string {
	c, _, _ := strings.Cut(token, ":")
	return c
}
