// Package triage makes findings of candidates: it plays a candidate again on fresh servers, reduces the
// case, fills in what the oracle answers, names the cause, groups the case with the other hits of that cause and
// saves it so that one command replays it.
//
// An engine hands over whatever looks wrong to it and goes on. Candidates of one kind whose notes are
// equal once folded (cause.Fold: numbers, quoted texts, ids and names) are taken for hits of one fault: the
// first is played, and of the rest ever fewer. So a note should say what was sent and what came from either side, such
// as `GET: -MOVED 866 $p.addr, not "x"`. A candidate without a note is always played.
//
// It refuses to generate anything, and to judge: package runner does.
//
// This package is an implementation detail of slotdiff and is not meant for import.
package triage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/quirks"
	"github.com/slotdiff/slotdiff/fuzz/reduce"
	"github.com/slotdiff/slotdiff/harness/baseline"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/oracle"
)

// Kind says what sort of finding it is; see package cause.
type Kind = cause.Kind

// The kinds of finding.
const (
	Divergence    = cause.Divergence
	OracleCrash   = cause.OracleCrash
	OracleHang    = cause.OracleHang
	OracleCorrupt = cause.OracleCorrupt
	TargetCrash   = cause.TargetCrash
	TargetHang    = cause.TargetHang
	Invariant     = cause.Invariant
)

// Candidate is something that an engine saw and that may be a finding.
type Candidate struct {
	// Case is complete: it starts its nodes and puppets, makes its topology, and does what was done.
	// Its expected blocks may be empty, but for those of wait and hold steps, which are their conditions. What
	// its header lacks is filled in.
	Case *scenario.Case
	// Kind is what the engine takes it for. What it is, playing the case decides.
	Kind Kind
	// Note is one line: what was sent and what came back from either side.
	Note string
	// Seed and Episode say where it comes from: the campaign's seed and the episode's index. The seed also gives
	// the puppets of the case their ids.
	Seed    uint64
	Episode int
	// Again says that the engine handed the very case over before: it is counted and not played.
	Again bool
	// Undefined says that what is sent leaves what Redis defines: a difference says nothing, and what the engine takes for a fault of the oracle
	// is no other finding.
	Undefined bool
	// Small says that the engine has made the case small: its reduction gets SmallBudget at most.
	Small bool
	// Result is what the engine saw when it ran this very case, or nil. It replaces the first run. A Small case with a Result is not reduced.
	Result *verdict.Result
	// Subject, if not nil, is a candidate that is no case. Of the other fields only Seed and Episode are used then.
	Subject Subject
}

// SmallBudget bounds the reduction of a case that is small.
const SmallBudget = 8 * time.Second

// Options say what a Triage works with.
type Options struct {
	// Oracle may be nil if every case is for the target alone.
	Oracle, Target oracle.Driver
	// Probed is what the target lacks. It is nil if it lacks nothing.
	Probed *runner.Probed
	// Dir is the folder for findings, one folder a group. Empty: nothing is saved.
	Dir string
	// ReduceBudget bounds the reduction of one finding. Zero: reduce.DefaultBudget.
	ReduceBudget time.Duration
	// Parallel is how many plays a reduction does at once. Zero: reduce.DefaultParallel.
	Parallel int
	// Times is how often a case is played to confirm it. Zero: DefaultTimes.
	Times int
	// Quirks are the known faults of the oracle, which say of a finding that it is one of them. It may be nil.
	Quirks *quirks.List
	// Known looks a cause up among the known differences. It may be nil.
	Known func(c cause.Cause, target oracle.Identity) (reason string, ok bool)
	// Baseline accepts differences, and takes the confirmed ones if it is being updated. With it, differences are named as a run of
	// cases names them. It may be nil.
	Baseline *baseline.Baseline
	// OracleFlag and TargetFlag are repeated in replay commands; empty for the defaults.
	OracleFlag, TargetFlag string
	AllowNet               []string // repeated too
	Flags                  []string // further words of replay commands
	// Command is that of replay commands; empty: replay.
	Command string
	// OnGroup, if set, is told of every new group and of what its reduced case came to, one call at a time.
	OnGroup func(g Group, res *verdict.Result)
}

// DefaultTimes is how often a reduced case is played to confirm it.
const DefaultTimes = 3

// Group is one fault with all its hits.
type Group struct {
	Kind  Kind   `json:"kind"`
	Cause string `json:"cause"` // the key, see cause.Cause
	// General is the key of the step as a whole, if Cause names one part of its answer.
	General string `json:"general,omitempty"`
	Title   string `json:"title"` // one line of the first hit
	Count   int    `json:"count"` // hits so far
	// Dir is the folder of the finding, Path its reduced case, Replay the command that plays that. Empty if nothing is saved.
	Dir    string `json:"dir"`
	Path   string `json:"path"`
	Replay string `json:"replay_cmd"`
	// Digest is the output digest of the reduced case. Equal behaviour gives equal digests.
	Digest string `json:"output_digest"`
	// Confirmed is how often Times plays of the reduced case showed the fault. Zero: it did not come again.
	Confirmed int `json:"confirmed"`
	Times     int `json:"times"`
	Steps     int `json:"steps"` // of the reduced case
	// OutOfTime is set if the campaign ended before the hit could be confirmed or dismissed.
	OutOfTime bool `json:"not_confirmed_in_time,omitempty"`
	// Flaky is set if the fault came again too rarely to tell the target from the oracle.
	Flaky bool `json:"flaky,omitempty"`
	// Reduction is one line on what the reduction did.
	Reduction string `json:"reduction"`
	// Survival says, of a fault of the oracle, how the target alone bore the same case: "lives", "shows the same", or its own cause.
	Survival string `json:"survival,omitempty"`
	// Noise is how often Times plays of the reduced case on two instances of the oracle differ as well. Not zero: the
	// case says nothing of the target.
	Noise int `json:"noise"`
	// Known is the reason, where the difference is a known one.
	Known string `json:"known,omitempty"`
	// Seed and Episode are those of the first hit.
	Seed    uint64 `json:"seed"`
	Episode int    `json:"episode"`
	Note    string `json:"note,omitempty"` // of the first hit
}

// Steady reports whether the fault came again, and, where it is a difference, every time: one that comes and goes is up to time, on either
// side.
func (g *Group) Steady() bool {
	return g.Confirmed > 0 && !g.Flaky && (g.Kind != Divergence || g.Confirmed == g.Times)
}

// Learnable reports whether a baseline can accept the group: it is a confirmed difference of the target, and no crash or hang.
func (g *Group) Learnable() bool {
	return g.Steady() && g.Noise == 0 && (g.Kind == Divergence || g.Kind == Invariant)
}

// Triage collects candidates into groups. It is safe for concurrent use.
type Triage struct {
	reducing     context.Context // ends with StopReducing
	stopReducing context.CancelFunc
	running      context.Context // ends with Stop
	stop         context.CancelFunc

	opts Options

	announcing sync.Mutex // orders the calls of OnGroup

	mu     sync.Mutex
	groups []*Group
	byKey  map[string]*Group
	byNote map[string]*seen
	hits   map[*Group]map[int]int // since the start or Restore, by episode
	saved  map[*Group]Group       // as finding.json has it
	plays  int
	budget time.Duration // of a reduction
}

// New makes an empty Triage.
func New(opts Options) *Triage {
	if opts.Times == 0 {
		opts.Times = DefaultTimes
	}
	t := &Triage{
		opts: opts, budget: opts.ReduceBudget,
		byKey: map[string]*Group{}, byNote: map[string]*seen{}, hits: map[*Group]map[int]int{}, saved: map[*Group]Group{},
	}
	t.running, t.stop = context.WithCancel(context.Background())
	t.reducing, t.stopReducing = context.WithCancel(t.running)
	return t
}

// StopReducing ends the reductions in progress and skips all later ones. Their cases are saved as small as they are by then.
func (t *Triage) StopReducing() { t.stopReducing() }

// Stop ends every run in progress and starts no more. Add then returns at once: a finding that was confirmed is saved without its
// reduction, and any other as [Group.OutOfTime].
func (t *Triage) Stop() { t.stop() }

// errStopped is the cause of a context that [until] ended.
var errStopped = errors.New("the campaign's time is up")

// until returns a context that also ends when limit does.
func until(ctx, limit context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	if limit.Err() != nil {
		cancel(errStopped)
	}
	release := context.AfterFunc(limit, func() { cancel(errStopped) })
	return ctx, func() {
		release()
		cancel(nil)
	}
}

// interrupted returns ctx's error, unless it is [Triage.Stop] that ended it.
func interrupted(ctx context.Context) error {
	if errors.Is(context.Cause(ctx), errStopped) {
		return nil
	}
	return ctx.Err()
}

// Hurry gives reductions that begin from now on at most so much time.
func (t *Triage) Hurry(budget time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.budget = min(budget, cmp.Or(t.budget, reduce.DefaultBudget))
}

// Plays is how often a case was played on both sides so far.
func (t *Triage) Plays() int {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.plays
}

// Add plays a candidate and files it. It takes as long as confirming and reducing take, unless its note says that its
// fault is known already. The group is a copy; it is nil for a further hit of a fault that is still being worked on. The
// error is a mistake in the candidate, or ctx's.
func (t *Triage) Add(ctx context.Context, c Candidate) (*Group, error) {
	if c.Subject != nil {
		return t.addSubject(ctx, c)
	}
	text := ""
	if c.Note != "" {
		text = noteKey(c.Kind, c.Note)
		if g, counted := t.note(text, c.Again, c.Episode); counted {
			return t.copy(g), nil
		}
	}
	ctx, cancel := until(ctx, t.running)
	defer cancel()
	g, key, err := t.add(ctx, c)
	if text != "" {
		t.settle(text, g, key)
	}
	return t.copy(g), err
}

// Reduce plays one candidate and makes its case small, without filing it. The case has the oracle's answers. A
// case that shows no fault is an error.
func (t *Triage) Reduce(ctx context.Context, c Candidate) (*Group, *scenario.Case, error) {
	source := c.Case.Header.Source
	whole, err := prepare(c, source)
	if err != nil {
		return nil, nil, err
	}
	res, causes, alone := t.show(ctx, whole, c)
	if err := ctx.Err(); err != nil {
		return nil, nil, err
	}
	if causes == nil {
		why := "the sides agree"
		if failed, ok := cause.HarnessFailed(res); ok {
			why = failed
		} else if res.Verdict == verdict.Skip {
			why = res.Cause
		}
		return nil, nil, fmt.Errorf("reduce: %s shows no fault: %s", c.Case.Path, why)
	}
	f := finding{cause: causes[0], candidate: c, whole: whole, result: res, alone: alone}
	t.reduce(ctx, &f)
	if err := ctx.Err(); err != nil {
		return nil, nil, err
	}
	small, err := record(f.small, f.result, t.opts.Oracle)
	if err != nil {
		return nil, nil, err
	}
	return &Group{
		Kind: f.cause.Kind, Cause: f.cause.Key(), Title: f.cause.Title, Count: 1, Confirmed: f.confirmed, Noise: f.noise,
		Times: t.opts.Times, Digest: f.result.OutputDigest, Reduction: f.report.String(), Seed: c.Seed,
	}, small, nil
}

// add plays a candidate and files what it shows. key is the text of the first cause.
func (t *Triage) add(ctx context.Context, c Candidate) (first *Group, key string, err error) {
	whole, err := prepare(c, fmt.Sprintf("slotdiff fuzz, seed %d, episode %d", c.Seed, c.Episode))
	if err != nil {
		return nil, "", err
	}
	res, causes, alone := t.show(ctx, whole, c)
	if err := interrupted(ctx); err != nil {
		return nil, "", err
	}
	if causes == nil {
		first, err = t.unconfirmed(&finding{candidate: c, whole: whole, small: whole, result: res, late: ctx.Err() != nil})
		return first, "", err
	}
	for i, ca := range causes {
		g, err := t.file(ctx, &finding{cause: ca, candidate: c, whole: whole, result: res, alone: alone})
		if err != nil {
			return first, key, err
		}
		if i == 0 {
			first, key = g, keyText(ca)
		}
	}
	return first, key, nil
}

// keyText is what a cause before reduction is noted by.
func keyText(c named) string { return "key " + c.Key() }

// show plays a case until it shows something, a few times at most. What an engine takes for a fault of the oracle is looked for on the oracle
// alone first, for a difference before it would end a play of both. res is nil if ctx ended first.
func (t *Triage) show(ctx context.Context, whole *scenario.Case, c Candidate) (res *verdict.Result, causes []named, alone bool) {
	if c.Result != nil {
		res = renumbered(c.Result, c.Case, whole)
		if causes = name(t.opts.Baseline, whole, res); causes != nil {
			return res, causes, false
		}
	}
	ofOracle := c.Kind.OfOracle()
	for _, alone := range []bool{true, false} {
		if alone && !ofOracle || !alone && ofOracle && c.Undefined {
			continue
		}
		for range t.opts.Times {
			if ctx.Err() != nil {
				return nil, nil, false
			}
			if res, causes = t.play(ctx, whole, how{c.Seed, true, alone}); causes != nil {
				return res, causes, alone
			}
		}
	}
	if ctx.Err() != nil {
		return nil, nil, false
	}
	return res, nil, false
}

// file finds the group of a cause that a case was seen to show, or reduces the case and makes one.
func (t *Triage) file(ctx context.Context, f *finding) (g *Group, err error) {
	raw := keyText(f.cause)
	if g, counted := t.note(raw, false, f.candidate.Episode); counted {
		return g, nil
	}
	if f.cause.Trigger == "" && f.cause.accepted(t.opts.Baseline) != "" { // reduction could change only the trigger
		f.small, _ = cut(f.whole, f.result)
		f.confirmed, f.times = 1, 1
	} else {
		t.reduce(ctx, f)
	}
	if err := interrupted(ctx); err != nil {
		return nil, err
	}
	if f.late {
		g, err = t.unconfirmed(f)
	} else {
		g, err = t.save(ctx, f)
	}
	t.settle(raw, g, "")
	return g, err
}
