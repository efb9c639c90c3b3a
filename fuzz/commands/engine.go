package commands

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/input/avoid"
	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/baseline"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/oracle"
)

// These are the values that a zero in [Options] stands for.
const (
	DefaultWindow   = 512
	DefaultCommands = 50_000
)

// Options configure an [Engine].
type Options struct {
	Oracle, Target oracle.Driver
	// Probed is what the target lacks, and its topology hook. It is nil if the target lacks nothing.
	Probed *runner.Probed
	// Baseline accepts differences and missing commands. It may be nil.
	Baseline *baseline.Baseline
	// If ReferenceKind is another build, its failures do not count, and are not shrunk. A setting that only one side accepts
	// is then a difference.
	ReferenceKind refkind.Kind
	// SendKnownBugs sends the commands that trigger a known bug of the oracle's series too; see [campaign.Env.SendsKnownBugs].
	SendKnownBugs bool
	// Window is the maximum number of commands in a window. Zero means DefaultWindow.
	Window int
	// Commands is the number of commands in an episode. Zero means DefaultCommands.
	Commands int
	// Only names the commands to run, or their groups in COMMAND DOCS ("stream"). Differences in the others are only counted.
	// If it is nil, all commands run. A name that streams would not execute is an error of the first episode.
	Only []string
	// Large makes one in every Large episodes use values, argument counts or replies around 2^16 or 2^20. Zero means none.
	Large int
	// Lockstep sends one command at a time.
	Lockstep bool
	// ShrinkBudget limits the time for shrinking the stream of a new difference. Zero means 20 s, and a negative value no shrinking.
	ShrinkBudget time.Duration
	// Corpus holds cases whose commands are mixed into streams.
	Corpus []*scenario.Case
	// Bugs has the known bugs whose commands are left out. It may be nil.
	Bugs avoid.Source
	// Progress receives one line about each slow step, and one about what is left out for the target. It may be nil.
	Progress func(line string)
}

// Engine implements [campaign.Engine]. It starts its nodes in the first episode, and Close stops them.
type Engine struct {
	opts Options
	bed  *testbed
	// catalog has the recorded commands, and any that the reference has gained. It does not change after the first episode has begun.
	catalog *cmdgen.Catalog
	// target is nil until the target has been probed, and does not change afterward.
	target *cmdgen.Support
	// missing holds the commands that the oracle has and the target lacks.
	missing  []missingCommand
	windows  []*cmdgen.Window  // reused by every episode
	notes    map[string]string // the note of the first hit, by cause
	snippets []cmdgen.Snippet
	steer    steering
	reached  map[string]bool // coverage tokens of all episodes
	// queued holds the candidates that the current episode will return.
	queued []triage.Candidate
	// acceptedHits counts the differences of the current episode that the baseline accepts, by key.
	acceptedHits map[string]uint64
	// bugHits counts the differences that a bug of the oracle excuses, by the bug's name.
	bugHits map[string]uint64
	// unnamed counts what the current episode has found and leaves out, because Options.Only does not name it.
	unnamed int
	// lastSent returns what the nodes received last. It is nil if there is nothing that a failure could be blamed on.
	lastSent func() (*cmdgen.Topology, []cmdgen.Op)
	// underway counts the commands that the current episode has compared.
	underway atomic.Uint64
}

// New returns an engine. It starts no server.
func New(opts Options) *Engine {
	opts.Window = cmp.Or(opts.Window, DefaultWindow)
	opts.Commands = cmp.Or(opts.Commands, DefaultCommands)
	opts.ShrinkBudget = cmp.Or(opts.ShrinkBudget, 20*time.Second)
	if opts.Progress == nil {
		opts.Progress = func(string) {}
	}
	return &Engine{
		opts: opts, bed: newTestbed(opts), catalog: cmdgen.LoadCatalog(),
		snippets: cmdgen.Snippets(opts.Corpus), reached: map[string]bool{}, notes: map[string]string{}, acceptedHits: map[string]uint64{},
	}
}

func (e *Engine) referenceKind() refkind.Kind { return e.opts.ReferenceKind.ForFuzzer(true) }

// Close stops the nodes.
func (e *Engine) Close() error {
	e.bed.close()
	return nil
}

// Name implements [campaign.Engine].
func (e *Engine) Name() string { return "commands" }

// Underway implements [campaign.Underway].
func (e *Engine) Underway() (commands, packets uint64) { return e.underway.Load(), 0 }

// Episode implements [campaign.Engine].
func (e *Engine) Episode(ctx context.Context, seed uint64) (stats campaign.Stats, found []triage.Candidate, err error) {
	e.bed.bind(ctx)
	defer e.underway.Store(0)
	restarts := e.bed.restarts
	e.acceptedHits, e.bugHits = map[string]uint64{}, map[string]uint64{}
	switch err = e.prepare(ctx); {
	case err != nil:
	case e.isLarge(seed):
		stats, err = e.largeEpisode(ctx, seed)
	default:
		stats, err = e.streamEpisode(ctx, seed)
	}
	e.bed.explainTimeout(ctx, err)
	if errors.Is(err, errBothSilent) && e.target != nil {
		e.bed.close()
		stats.Cut, e.lastSent, err = 1, nil, nil
	}
	if _, refused := errors.AsType[queuedRefusal](err); refused {
		stats.Facts.Add(outcome.AfterFailure, 1)
		err = nil
	}
	if failed, ok := errors.AsType[sideError](err); ok && failed.side.index == oracleSide && e.referenceKind() == refkind.OtherBuild {
		err = campaign.UnsuitedError(err.Error()) // the reference may be another build of an immature server
	}
	if err != nil && ctx.Err() != nil {
		if cut := e.queueInterrupted(); cut {
			stats.Cut = 1
		}
		err = ctx.Err()
	}
	if e.unnamed > 0 {
		stats.Facts.Add(outcome.Skipped, e.unnamed)
		e.unnamed = 0
	}
	stats.Restarts, stats.Accepted, stats.Bugs = e.bed.restarts-restarts, e.acceptedHits, e.bugHits
	found, e.queued = e.queued, nil
	return stats, found, err
}

// streamEpisode sends the stream of a seed and queues what it finds.
func (e *Engine) streamEpisode(ctx context.Context, seed uint64) (campaign.Stats, error) {
	ep := e.newEpisode(seed)
	if err := e.setUp(ctx, func() error { return e.bed.build(ctx, ep.topo) }); err != nil {
		return campaign.Stats{}, err
	}
	e.lastSent = func() (*cmdgen.Topology, []cmdgen.Op) {
		return ep.topo, ep.ops(&difference{window: -1, sent: len(ep.p.sent)})
	}
	d, err := ep.run(ctx)
	stats := campaign.Stats{
		Commands: ep.p.compared(), Windows: ep.p.windows, Tokens: ep.p.coverage.tokens(), Digest: ep.sum, Held: ep.gen.Held,
		Masked: ep.p.masked, Facts: ep.p.facts, Case: e.corpusCase(ep),
	}
	canCheckQuirks := e.bed.layout == cmdgen.LayoutPuppets && !ep.p.tainted && !ep.topo.Replica && ep.topo.State() == "ok"
	switch {
	case errors.Is(err, errBothSilent): // the connections are out of step, and a server may be in any state
		e.bed.close()
		stats.Cut, e.lastSent, err = 1, nil, nil
	case err != nil:
	case d != nil:
		if !d.differs() {
			e.stopFailed()
		}
		inherited := e.onBoth(d) || d.side == oracleSide && e.referenceKind() == refkind.OtherBuild
		if d.failed.Check == record.Crash && inherited {
			e.steer.crashed(d.cause(), ep.support, ep.p.sent)
		}
		if d.sent = len(ep.p.sent); !e.accepted(d) {
			ep.seen = slices.Insert(ep.seen, 0, d)
		}
	case seed%quirkCheckEvery == 0 && canCheckQuirks:
		var tokens []string
		tokens, err = e.quirkCheck(ctx, ep)
		stats.Tokens = append(stats.Tokens, tokens...)
		slices.Sort(stats.Tokens)
	}
	shrunk := 0
	for _, d := range ep.seen {
		reported, replayErr := e.reportsInStream(ctx, ep, d)
		if err = cmp.Or(err, replayErr); !reported {
			continue
		}
		earlier := len(e.queued)
		hasTime := ctx.Err() == nil && e.opts.ShrinkBudget > 0
		mayShrink := shrunk < maxShrunk && err == nil && hasTime
		if e.worthShrinking(d) && mayShrink {
			shrunk++
			err = e.queueShrunk(ctx, seed, ep.topo, ep.ops(d), d)
		} else {
			e.queue(ep.topo, ep.tail(d), d, seed, false)
		}
		if len(e.queued) > earlier && d.window >= 0 {
			e.queued[len(e.queued)-1].Pipeline = fmt.Sprintf("%d/%d", seed, d.window)
		}
	}
	if err = cmp.Or(err, ctx.Err()); err != nil {
		return stats, fmt.Errorf("seed %d: %w", seed, err)
	}
	return stats, nil
}

// onBoth reports whether both sides have failed in the same way. In a control run, that is a finding like any other.
func (e *Engine) onBoth(d *difference) bool { return d.onBoth() && e.opts.Oracle != e.opts.Target }

// worthShrinking reports whether a difference has not been seen before, and may count.
func (e *Engine) worthShrinking(d *difference) bool {
	ofOracle := !d.differs() && d.side == oracleSide
	return e.notes[d.cause()] == "" && !e.onBoth(d) && !(ofOracle && e.referenceKind() == refkind.OtherBuild)
}

// accepted reports whether the baseline accepts a difference before reduction, and counts it if so. Such a difference is neither shrunk nor
// confirmed, which would take most of a campaign against a server with many. The rest are judged again once they are reduced.
func (e *Engine) accepted(d *difference) bool {
	key, ok := e.judge(d)
	if ok {
		e.acceptedHits[key]++
	}
	return ok
}

// judge is [triage.Judge] for a difference. The key is empty unless it is in the reply to a known command.
func (e *Engine) judge(d *difference) (key string, accepted bool) {
	if !d.differs() || d.argv == nil {
		return "", false
	}
	step := scenario.Step{Line: 1, Actor: cmdgen.NodeName, Words: scenario.Words(cmdgen.Strings(d.argv)...)}
	answer := func(side int) *verdict.Answer { return &verdict.Answer{Lines: strings.Split(d.answers[side], "\n")} }
	res := &verdict.Result{Steps: []verdict.Step{{Line: 1, Verdict: verdict.Fail, Oracle: answer(oracleSide), Target: answer(targetSide)}}}
	return triage.Judge(e.opts.Baseline, &scenario.Case{Sections: []scenario.Section{{Steps: []scenario.Step{step}}}}, res)
}

// queue makes a candidate of the commands that show a difference. small says that they need little further reduction.
func (e *Engine) queue(t *cmdgen.Topology, ops []cmdgen.Op, d *difference, seed uint64, small bool) {
	first, again := e.notes[d.cause()]
	note := cmp.Or(first, d.note())
	e.notes[d.cause()] = note
	if e.opts.Lockstep {
		ops = oneAtATime(ops)
	}
	c := triage.Candidate{
		Case: pipelinedCase(t, ops, d.note(), seed), Kind: d.failed.Check.Kind(d.side == oracleSide), Note: note, Small: small, Again: again,
		Log: d.log, Report: d.failed.Report(), Late: d.late,
	}
	if d.inSnapshot {
		stream := &c.Case.Sections[len(c.Case.Sections)-1]
		stream.Steps = append(stream.Steps, runner.FullSnapshotStep())
	} else if !d.differs() && !small { // a window does not show which of its commands the server has failed in
		c.Part = caseOf(t, ops, d.note(), seed)
	}
	if e.onBoth(d) {
		c.Asked = &triage.Answer{OnBoth: true}
	}
	if d.differs() {
		c.Key, _ = e.judge(d)
		c.Transcript = fmt.Sprintf("%s %q\n---- oracle\n%s\n---- target\n%s\n", d.what, d.argv, d.answers[oracleSide], d.answers[targetSide])
	}
	e.queued = append(e.queued, c)
}

// printable returns a cause for a line of progress. The cause has no ruling yet and may name a crash in a released build, so it may be withheld.
func printable(cause string) string {
	if evidence.HidesShipped(false) {
		return "(withheld)"
	}
	return cause
}

// queueShrunk shrinks a stream on the live nodes and queues it. A case with thousands of steps would take minutes to run.
func (e *Engine) queueShrunk(ctx context.Context, seed uint64, t *cmdgen.Topology, ops []cmdgen.Op, d *difference) error {
	e.opts.Progress(fmt.Sprintf("seed %d: %s: shrinking %d commands", seed, printable(d.note()), len(ops)))
	s, answer, knownBug := e.examine(ctx, t, ops, d)
	if knownBug {
		e.bugHits[e.referenceBug(d)]++
	} else {
		e.queue(s.topo, s.ops, cmp.Or(s.last, d), seed, s.minimal)
		if answer != nil {
			e.queued[len(e.queued)-1].Asked = answer
			delete(e.notes, d.cause()) // so that the next hit is replayed too
		}
	}
	if ctx.Err() != nil {
		e.lastSent = nil // a server that hangs now is likely to hang for the reason that was just queued
	}
	return s.err
}
