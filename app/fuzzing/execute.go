package fuzzing

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/app/setup/reporting"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/safetext"
	"github.com/slotdiff/slotdiff/oracle"
)

// execute is the third phase of a fuzz command, after the flags are checked and the servers are open. It makes the engine, and runs the campaign.
// The summary is nil if no campaign has run.
func execute(ctx context.Context, r *opened, f Fuzzer) (_ *campaign.Summary, err error) {
	s, opts := r.setup, r.campaignOptions()
	s.Env.Bugs, s.Env.Change, s.Env.Clock, s.Env.Turn = r.bugs.ForCampaign(), r.change, r.Rules.Clock, r.turn
	s.complete(ctx, &opts) // before the baseline's "hold" lines are applied, so that triage sees only the reference's bugs
	env := s.Env
	if env.Target != nil {
		if opts.Untested, err = env.Without(s.Baseline.Lists(), s.Target); err != nil {
			return nil, fmt.Errorf("fuzz %s: %w", f.Name, err)
		}
	}
	for _, d := range []oracle.Driver{env.Oracle, env.Target} {
		if d != nil && d.Identity().Unconfined != "" && !slices.Contains(opts.Untested, d.Identity().UnconfinedNote()) {
			opts.Untested = append(opts.Untested, d.Identity().UnconfinedNote())
		}
	}
	eng, unmade := r.newEngine(ctx, f, env)
	if unmade != nil {
		if opts.Resume != "" || register.Of(env.Oracle, env.Target).Unruled() == nil {
			return nil, unmade
		}
		eng, f.Features = failedEngine{f.Name, unmade}, 0
	}
	if c, ok := eng.(io.Closer); ok {
		defer func() { err = errors.Join(err, c.Close()) }()
	}
	if env.ReferenceKind == refkind.OtherBuild { // between two builds, a feature that only the target lacks is a regression
		f.Features |= env.Server.Lacks &^ env.Reference.Lacks
	}
	if narrowed, ok := eng.(campaign.Narrowed); ok {
		f.Features &= narrowed.Features()
	}
	opts.Lacks = env.Lacking(f.Features)
	if unmade == nil {
		if f.Adjust != nil {
			f.Adjust(env, &opts)
		}
		opts.Untested = append(r.leftOut(f), opts.Untested...)
		if done, err := r.Saved.Prepare(ctx, eng, &opts); done {
			r.start.Dismiss()
			return nil, err
		}
	}
	opts.Duration, opts.SetUp = afterSetUp(opts.Duration, time.Since(r.began))
	return campaign.Run(ctx, eng, opts)
}

// campaignOptions returns the options that follow from the flags.
func (r *opened) campaignOptions() campaign.Options {
	opts := r.scheduleOptions()
	opts.FailFlaky, opts.Workers, opts.NoSummary, opts.Commit = r.Rules.FailFlaky, r.Workers, r.combined != nil, r.commit
	opts.Command = strings.TrimPrefix(evidence.CommandLine(r.Args...), evidence.Program()+" ")
	opts.Triage = triage.Options{
		ReduceBudget: r.ReduceBudget, FailuresOnly: r.FailuresOnly, Flags: append(r.Rules.BaselineWords(), r.Rules.FeatureWords()...),
	}
	opts.Triage.OracleFlag, opts.Triage.TargetFlag = r.Servers.Named()
	opts.Triage.Seal, opts.Triage.Rows = r.Seal, r.rows
	if r.Servers.Control {
		opts.Triage.Command = "control"
	}
	return opts
}

// scheduleOptions returns the options that also apply to a campaign that combines several fuzzers: which episodes run, and where their results go.
func (c selected) scheduleOptions() campaign.Options {
	out := c.Output
	return campaign.Options{
		Turn: c.turn, Seed: c.Seed, Shard: c.shard, Duration: c.Duration, Execs: c.Execs, UntilFinding: c.UntilFinding, Resume: c.Resume, Start: c.start,
		Dir: out.Dir, Out: out.Stdout, JSON: out.Format == "json", Brief: !out.Verbose, Terminal: reporting.IsTerminal(out.Stdout),
	}
}

// newEngine makes a fuzzer's engine. The engine may probe the servers meanwhile, but for no longer than this fuzzer's share of the campaign's time.
func (r *opened) newEngine(ctx context.Context, f Fuzzer, env campaign.Env) (campaign.Engine, error) {
	if r.combined != nil && f.Unsuited != nil {
		if why := f.Unsuited(env); why != nil {
			return nil, campaign.UnsuitedError(why.Error())
		}
	}
	return r.turn.SetUp(ctx, func(ctx context.Context) (campaign.Engine, error) { return f.Engine(ctx, env) })
}

// leftOut returns a line for each thing that the fuzzer does not test. It also prints the lines if no text summary of the campaign will show them.
func (o Options) leftOut(f Fuzzer) (lines []string) {
	if f.LeftOut == nil {
		return nil
	}
	for _, line := range f.LeftOut() {
		line = strings.TrimPrefix(line, "left out: ")
		if o.Output.Format != "text" || o.Quiet || o.Saved.IsReplayedFirst() {
			fmt.Fprintln(o.Output.Stderr, safetext.Line("left out: "+line))
		}
		lines = append(lines, line)
	}
	return lines
}

// afterSetUp subtracts a slow set-up from the campaign's duration, but leaves at least a third of the duration. It returns the remaining duration,
// and the part of the set-up that was not subtracted. For example, a set-up of 12 s shortens 60 s to 50 s, because the first 2 s are free.
func afterSetUp(duration, setUp time.Duration) (time.Duration, time.Duration) {
	const usual = 2 * time.Second
	charged := min(max(0, setUp-usual), duration*2/3)
	return duration - charged, setUp - charged
}

// failedEngine stands in for an engine that could not be made because a server failed during a probe. Its campaign runs no episode, and exists only
// so that the failure is judged and reported.
type failedEngine struct {
	name string
	why  error
}

func (e failedEngine) Name() string { return e.name }

func (e failedEngine) Episode(context.Context, uint64) (campaign.Stats, []triage.Candidate, error) {
	return campaign.Stats{}, nil, e.why
}
