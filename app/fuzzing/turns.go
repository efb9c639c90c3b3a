package fuzzing

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/app/setup/servers"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
)

// Order lists the fuzzers that slotdiff fuzz runs in turns. The fuzzers that find the most in a short time come first, because a short campaign
// leaves out the last ones.
var Order = []string{"swarm", "commands", "bus", "cases", "sweep", "cluster"}

// CombinedDuration is how long slotdiff fuzz runs its fuzzers in all, if neither --max-time nor --execs is given.
const CombinedDuration = 5 * time.Minute

// shortCampaign is the least duration for which a campaign runs all fuzzers. A shorter campaign leaves out those that seldom find a bug quickly.
const shortCampaign = 10 * time.Minute

// Turns are the fuzzers that one campaign runs one after another on the same servers.
type Turns struct {
	// Names are the fuzzers to run, a subset of [Order]. Named is set if the user has chosen them.
	Names []string
	Named bool
	// Describe returns the fuzzer of a name.
	Describe func(name string) Fuzzer
	// Run applies the defaults of the named fuzzer to o, and calls [Run].
	Run func(ctx context.Context, name string, o Options) (*campaign.Summary, error)
}

// RunInTurns runs several fuzzers on the same servers, and returns the error that carries their one exit code, or nil.
func RunInTurns(ctx context.Context, o Options, t Turns) (err error) {
	c, err := selectEpisodes(o)
	if err != nil {
		return fmt.Errorf("fuzz: %w", err)
	}
	chosen := slices.DeleteFunc(slices.Clone(Order), func(name string) bool { return !slices.Contains(t.Names, name) })
	if len(chosen) == 0 || len(chosen) < len(t.Names) {
		return fmt.Errorf("fuzz: --fuzzers %s: want some of %s, each once", strings.Join(t.Names, ","), strings.Join(Order, ", "))
	}

	unmark, err := c.mark(ctx, campaign.Combined)
	if err != nil {
		return c.recordFailure(ctx, campaign.Combined, fmt.Errorf("fuzz: %w", err))
	}
	defer func() { err = errors.Join(err, unmark()) }()

	r, began := &opened{selected: c}, time.Now()
	if r.openSides, err = c.openServers(ctx, o.Servers.Oracle != servers.None && !slices.Equal(chosen, []string{"swarm"})); err != nil {
		return c.recordFailure(ctx, campaign.Combined, fmt.Errorf("fuzz: %w", err))
	}
	defer func() { err = errors.Join(err, r.close()) }()

	sum, err := executeInTurns(ctx, r, t, chosen, time.Since(began))
	if sum == nil {
		return c.recordFailure(ctx, campaign.Combined, err)
	}
	return ExitError(sum, errors.Join(err, save(r, sum), announce(r, sum)))
}

// executeInTurns runs the chosen fuzzers one after another, once the servers are open. setUp is how long the servers took to open.
func executeInTurns(ctx context.Context, r *opened, t Turns, chosen []string, setUp time.Duration) (*campaign.Summary, error) {
	opts := r.scheduleOptions()
	if r.Duration == 0 && r.Execs == 0 {
		opts.Duration = CombinedDuration
	}
	opts.SetUp, opts.Triage.Oracle, opts.Triage.Bugs = setUp, r.suite.Oracle, r.bugs.ForCampaign()
	opts.Target, opts.LeftOut = r.suite.Target.Identity(), map[string]string{}
	isShort := opts.Duration > 0 && opts.Duration < shortCampaign && !t.Named
	for _, name := range chosen {
		switch {
		case r.Servers.Oracle == servers.None && !t.Describe(name).SelfChecking:
			opts.LeftOut[name] = string(errNoReference)
		case isShort && !r.paysInAShortCampaign(name):
			opts.LeftOut[name] = fmt.Sprintf("it seldom finds a bug in so short a campaign; it needs --max-time %.0fm, or --fuzzers", shortCampaign.Minutes())
		}
	}
	return campaign.RunInTurns(ctx, chosen, func(ctx context.Context, name string, turn campaign.Options) (*campaign.Summary, error) {
		if !slices.Contains(Order, name) {
			return nil, fmt.Errorf("fuzz: %s: there is no fuzzer of that name", turn.Dir)
		}
		o := r.Options
		o.turn = turn.Turn
		o.Seed, o.Shard, o.Duration, o.Output.Dir, o.Resume, o.combined = turn.Seed, turn.Shard.String(), turn.Duration, turn.Dir, turn.Resume, r
		return t.Run(ctx, name, o)
	}, opts)
}

// paysInAShortCampaign reports whether a fuzzer is known to find real bugs within minutes. The fuzzers commands and cases find mostly wrong
// answers, so they are not worth their time with --failures-only.
func (o Options) paysInAShortCampaign(fuzzer string) bool {
	findsAnswers := fuzzer == "commands" || fuzzer == "cases"
	return fuzzer == "swarm" || fuzzer == "bus" || findsAnswers && !o.FailuresOnly
}
