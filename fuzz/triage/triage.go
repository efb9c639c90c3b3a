// Package triage turns candidates into findings. It reruns a candidate on fresh servers, reduces the case, records the oracle's answers,
// names the cause, groups the hits of each cause, and saves the case with a replay command. It generates nothing, and package runner judges
// the answers.
//
// An engine reports whatever looks wrong and continues. Candidates of one kind whose notes are equal after [cause.Fold] count as hits of
// one bug: the first is run, and later ones less and less often. So a note should say what was sent and what each side answered, such as
// `GET: -MOVED 866 $p.addr, not "x"`. A candidate without a note is always run.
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
	// Case is self-contained: it starts its nodes and puppets, builds its topology and repeats the input. Expected blocks may be empty,
	// except for the conditions of wait and hold. Missing header fields are filled in.
	Case *scenario.Case
	// Kind is the engine's guess. Running the case decides.
	Kind Kind
	// Note is one line on what was sent and what each side answered.
	Note string
	// Seed is the campaign's seed and Episode the episode's index. The seed also determines the IDs of the case's puppets.
	Seed    uint64
	Episode int
	// Again is set if the engine has reported this case before. It is then counted but not run.
	Again bool
	// Undefined is set if Redis leaves the input's effect undefined. Then only a failure of the oracle counts, not a difference.
	Undefined bool
	// Small is set if the engine has shrunk the case. Its reduction then gets at most SmallBudget.
	Small bool
	// Result is what the engine saw when it ran this very case, or nil. It replaces the first run. A Small case with a Result is not
	// reduced.
	Result *verdict.Result
	// Subject, if not nil, is a candidate that is not a case. Then only Seed and Episode are used besides it.
	Subject Subject
}

// SmallBudget bounds the reduction of a case that is small.
const SmallBudget = 8 * time.Second

// Options configure a Triage.
type Options struct {
	// Oracle may be nil if every case is for the target alone.
	Oracle, Target oracle.Driver
	// Probed is what the target lacks. It is nil if it lacks nothing.
	Probed *runner.Probed
	// Dir gets one directory per group. If it is empty, nothing is saved.
	Dir string
	// ReduceBudget limits the reduction of one finding. Zero means [reduce.DefaultBudget].
	ReduceBudget time.Duration
	// Parallel is how many cases a reduction runs at once. Zero means [reduce.DefaultParallel].
	Parallel int
	// Times is how often a case is run to confirm it. Zero means DefaultTimes.
	Times int
	// Quirks identifies findings that are known bugs of the oracle. It may be nil.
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
	// Command is the subcommand in replay commands. It defaults to "replay".
	Command string
	// OnGroup, if set, is called with every new group and the result of its reduced case, one call at a time.
	OnGroup func(g Group, res *verdict.Result)
}

// DefaultTimes is how often a reduced case is run to confirm it.
const DefaultTimes = 3

// Group is one bug with all its hits.
type Group struct {
	Kind  Kind   `json:"kind"`
	Cause string `json:"cause"` // the key, see cause.Cause
	// General is the key of the step as a whole, if Cause names one part of its answer.
	General string `json:"general,omitempty"`
	Title   string `json:"title"` // one line of the first hit
	Count   int    `json:"count"` // hits so far
	// Dir is the finding's directory, Path its reduced case and Replay the command that replays it. They are empty if nothing is saved.
	Dir    string `json:"dir"`
	Path   string `json:"path"`
	Replay string `json:"replay_cmd"`
	// Digest is the output digest of the reduced case. Equal behavior gives equal digests.
	Digest string `json:"output_digest"`
	// Confirmed is how many of Times runs of the reduced case reproduced the bug.
	Confirmed int `json:"confirmed"`
	Times     int `json:"times"`
	Steps     int `json:"steps"` // of the reduced case
	// OutOfTime is set if the campaign ended before the hit could be confirmed or dismissed.
	OutOfTime bool `json:"not_confirmed_in_time,omitempty"`
	// Flaky is set if the bug reproduced too rarely to tell the target from the oracle.
	Flaky bool `json:"flaky,omitempty"`
	// Reduction is one line on what the reduction did.
	Reduction string `json:"reduction"`
	// Survival is set for a failure of the oracle. It says how the target alone handled the case: "lives", "shows the same", or its own
	// cause.
	Survival string `json:"survival,omitempty"`
	// Noise is how many of Times runs on two instances of the oracle also differ. If it is not zero, the case says nothing about the
	// target.
	Noise int `json:"noise"`
	// Known is the reason why the difference is accepted, if it is.
	Known string `json:"known,omitempty"`
	// Seed and Episode are those of the first hit.
	Seed    uint64 `json:"seed"`
	Episode int    `json:"episode"`
	Note    string `json:"note,omitempty"` // of the first hit
}

// Reproducible reports whether the bug reproduced. A difference must reproduce every time, because otherwise it depends on timing.
func (g *Group) Reproducible() bool {
	return g.Confirmed > 0 && !g.Flaky && (g.Kind != Divergence || g.Confirmed == g.Times)
}

// Learnable reports whether a baseline can accept the group: it is a confirmed difference of the target, and no crash or hang.
func (g *Group) Learnable() bool {
	return g.Reproducible() && g.Noise == 0 && (g.Kind == Divergence || g.Kind == Invariant)
}

// Triage collects candidates into groups. It is safe for concurrent use.
type Triage struct {
	reducing     context.Context // ends with StopReducing
	stopReducing context.CancelFunc
	running      context.Context // ends with Stop
	stop         context.CancelFunc

	opts Options

	announcing sync.Mutex // orders the calls of OnGroup
	// subjects has a *sync.Mutex for each cause key, so that episodes with one cause wait for a single investigation.
	subjects sync.Map

	mu     sync.Mutex
	groups []*Group
	byKey  map[string]*Group
	byNote map[string]*seen
	hits   map[*Group]map[int]int // since the start or Restore, by episode
	saved  map[*Group]Group       // as finding.json has it
	runs   int
	budget time.Duration // of a reduction
}

// New makes an empty Triage.
func New(opts Options) *Triage {
	opts.Times = cmp.Or(opts.Times, DefaultTimes)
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

// LimitReductions caps the budget of reductions that start from now on.
func (t *Triage) LimitReductions(budget time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.budget = min(budget, cmp.Or(t.budget, reduce.DefaultBudget))
}

// Runs returns how many cases have been run so far.
func (t *Triage) Runs() int {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.runs
}

// Add confirms, reduces and files a candidate, unless its note matches a known group. It returns a copy of the group, or nil for another
// hit of a bug that is still being triaged. The error is about an invalid candidate, or is ctx's.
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

// Reduce confirms and reduces one candidate without filing it. The returned case has the oracle's answers. It is an error if the case does
// not fail.
func (t *Triage) Reduce(ctx context.Context, c Candidate) (*Group, *scenario.Case, error) {
	original, err := prepare(c, "")
	if err != nil {
		return nil, nil, err
	}
	res, causes, alone := t.reproduce(ctx, original, c)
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
	f := finding{cause: causes[0], candidate: c, original: original, result: res, alone: alone}
	t.reduce(ctx, &f)
	if err := ctx.Err(); err != nil {
		return nil, nil, err
	}
	small, err := record(f.reduced, f.result, t.opts.Oracle)
	if err != nil {
		return nil, nil, err
	}
	return &Group{
		Kind: f.cause.Kind, Cause: f.cause.Key(), Title: f.cause.Title, Count: 1, Confirmed: f.confirmed, Noise: f.noise,
		Times: t.opts.Times, Digest: f.result.OutputDigest, Reduction: f.report.String(), Seed: c.Seed,
	}, small, nil
}

// add runs a candidate and files its causes. key is the text of the first cause.
func (t *Triage) add(ctx context.Context, c Candidate) (first *Group, key string, err error) {
	original, err := prepare(c, fmt.Sprintf("slotdiff fuzz, seed %d, episode %d", c.Seed, c.Episode))
	if err != nil {
		return nil, "", err
	}
	res, causes, alone := t.reproduce(ctx, original, c)
	if err := interrupted(ctx); err != nil {
		return nil, "", err
	}
	if causes == nil {
		first, err = t.unconfirmed(&finding{candidate: c, original: original, reduced: original, result: res, outOfTime: ctx.Err() != nil})
		return first, "", err
	}
	for i, ca := range causes {
		g, err := t.file(ctx, &finding{cause: ca, candidate: c, original: original, result: res, alone: alone})
		if err != nil {
			return first, key, err
		}
		if i == 0 {
			first, key = g, keyText(ca)
		}
	}
	return first, key, nil
}

// keyText returns the text under which a cause is tracked before reduction.
func keyText(c named) string { return "key " + c.Key() }

// reproduce runs a case until it fails, at most Times times. A suspected failure of the oracle is tried on the oracle alone first, because
// an earlier difference would end a run of both sides. res is nil if ctx ended first.
func (t *Triage) reproduce(ctx context.Context, original *scenario.Case, c Candidate) (res *verdict.Result, causes []named, alone bool) {
	if c.Result != nil {
		res = renumbered(c.Result, c.Case, original)
		if causes = name(t.opts.Baseline, original, res); causes != nil {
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
			if res, causes = t.run(ctx, original, runOptions{c.Seed, true, alone}); causes != nil {
				return res, causes, alone
			}
		}
	}
	if ctx.Err() != nil {
		return nil, nil, false
	}
	return res, nil, false
}

// file returns the group of a reproduced cause. If there is none, it reduces the case and creates one.
func (t *Triage) file(ctx context.Context, f *finding) (g *Group, err error) {
	raw := keyText(f.cause)
	if g, counted := t.note(raw, false, f.candidate.Episode); counted {
		return g, nil
	}
	if f.cause.Trigger == "" && f.cause.accepted(t.opts.Baseline) != "" { // reduction could change only the trigger
		f.reduced, _ = cut(f.original, f.result)
		f.confirmed, f.times = 1, 1
	} else {
		t.reduce(ctx, f)
	}
	if err := interrupted(ctx); err != nil {
		return nil, err
	}
	if f.outOfTime {
		g, err = t.unconfirmed(f)
	} else {
		g, err = t.save(ctx, f)
	}
	t.settle(raw, g, "")
	return g, err
}
