package fuzzing

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/loopback"
	"github.com/slotdiff/slotdiff/internal/base/transport"
	"github.com/slotdiff/slotdiff/internal/harness/feature"
	"github.com/slotdiff/slotdiff/internal/harness/gate"
	"github.com/slotdiff/slotdiff/internal/harness/register"
)

// Fuzzer says how to make an engine.
type Fuzzer struct {
	Name string
	// Features are those that it tests. One that the target lacks fails the campaign, unless that is accepted.
	Features feature.Set
	New      func(context.Context, campaign.Env) (campaign.Engine, error)
	// Prepare is called once the engine is made, and may change the options. If it returns done, no campaign runs.
	Prepare func(campaign.Engine, campaign.Env, *campaign.Options) (done bool, _ error)
}

// Run runs a campaign with the user's options. began is when the user's time started. The summary is nil if no campaign has run.
func (s *Setup) Run(ctx context.Context, f Fuzzer, opts campaign.Options, began time.Time) (_ *campaign.Summary, err error) {
	s.complete(ctx, &opts) // before the holds are added, so that triage sees only the reference's bugs
	env := s.Env
	if env.Target != nil {
		if opts.Untested, err = env.Without(s.Baseline.Lists(), s.Target); err != nil {
			return nil, fmt.Errorf("fuzz %s: %w", f.Name, err)
		}
	}
	eng, err := f.New(ctx, env)
	if err != nil {
		if opts.Resume != "" || register.Of(env.Oracle, env.Target).Unruled() == nil {
			return nil, err
		}
		eng, f = failedEngine{f.Name, err}, Fuzzer{}
	}
	if c, ok := eng.(io.Closer); ok {
		defer func() { err = errors.Join(err, c.Close()) }()
	}
	if env.OnlyNew { // only the reference may narrow a campaign
		f.Features |= env.Server.Lacks &^ env.Reference.Lacks
	}
	opts.Lacks = env.Lacking(f.Features)
	if f.Prepare != nil {
		if done, err := f.Prepare(eng, env, &opts); done {
			return nil, err
		}
	}
	opts.Duration, opts.SetUp = afterSetUp(opts.Duration, time.Since(began))
	return campaign.Run(ctx, eng, opts)
}

// complete adds the options that follow from the sides.
func (s *Setup) complete(ctx context.Context, opts *campaign.Options) {
	env, t := &s.Env, &opts.Triage
	opts.Target, opts.Corpus, opts.Own = s.Target, s.corpus, s.own
	t.Oracle, t.Target, t.Probed = env.Oracle, env.Target, env.Probed()
	t.Baseline, t.Quirks, t.Bugs = env.Baseline, env.Quirks, env.Bugs
	t.OnlyNew, t.Unrecorded = env.OnlyNew, env.Unrecorded
	t.AllowNet, t.Flags = loopback.In(ctx).Nets(), append(t.Flags, transport.Flags(ctx)...)
	if env.OnlyNew {
		t.Flags = append(t.Flags, "--new")
	}
	if env.Oracle != nil {
		t.Memory.Build, t.Memory.Inherited = gate.BuildOf(env.Oracle.Identity()), s.inherited
	}
	if s.isLimited() {
		opts.Serial, t.Parallel = true, 1
	}
}

// afterSetUp charges a slow set-up to the campaign's duration, of which it leaves at least a third. It returns the rest of both.
func afterSetUp(duration, setUp time.Duration) (time.Duration, time.Duration) {
	const usual = 2 * time.Second
	charged := min(max(0, setUp-usual), duration*2/3)
	return duration - charged, setUp - charged
}

// failedEngine stands for an engine that could not be made. Its campaign only has the failures of the probes judged.
type failedEngine struct {
	name string
	why  error
}

func (e failedEngine) Name() string { return e.name }

func (e failedEngine) Episode(context.Context, uint64) (campaign.Stats, []triage.Candidate, error) {
	return campaign.Stats{}, nil, e.why
}
