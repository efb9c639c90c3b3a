package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/sides"
	"github.com/slotdiff/slotdiff/internal/app/replay"
	"github.com/slotdiff/slotdiff/internal/base/safetext"
	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz"
	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/live"
	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/plan"
	"github.com/slotdiff/slotdiff/internal/fuzz/swarm/trace"
	"github.com/slotdiff/slotdiff/internal/harness/feature"
)

// clusterFuzz are the flags of fuzz cluster, and what it has opened.
type clusterFuzz struct {
	cmd                         *cobra.Command
	opts                        clusterfuzz.Options
	faults, upgradeFrom, replay string
	engine                      *clusterfuzz.Engine
}

// Defaults that differ from those of other campaigns, because an episode takes about half a minute.
const (
	clusterDuration     = 2 * time.Minute
	clusterReduceBudget = 3 * time.Minute
	// clusterReplays is how often --replay runs a schedule that shows nothing.
	clusterReplays = 3
)

func fuzzClusterCommand() *cobra.Command {
	c := &clusterFuzz{}
	c.cmd = campaignCommand(campaignUse{
		name:  "cluster",
		short: "Inject faults into real clusters of the target, under writes",
		long: `Starts a cluster of the target, and injects a random sequence of faults (a schedule)
while clients write: kills, pauses, partitions, delays, failovers, slot migrations and membership
changes. Checks epochs, votes, convergence, replicas, restarts and the clients' history, and
compares outages with Redis's. A violation that Redis does not show is confirmed, reduced, and saved
with a replay command and a timeline.

With --upgrade-from, each episode is a rolling upgrade to the target.`,
		help: `

--shard, --resume, --baseline and the exit codes work as for the other fuzzers.
See docs/reference/cluster.md.`,
		example: `slotdiff fuzz cluster --target "cmd:./my-server" --max-time 10m
  slotdiff fuzz cluster --target cmd:./v2 --upgrade-from cmd:./v1 --faults none`,
		hook: true, flags: c.flags, engine: c.newEngine, adjust: c.adjust,
		unsuited: func(env campaign.Env) error {
			return cmp.Or(live.Unsuited(env.Oracle, feature.Server{}, ""), live.Unsuited(env.Target, env.Server, env.Hook), live.Apart(env.Server, env.Hook))
		},
	})
	run := c.cmd.RunE
	c.cmd.RunE = func(cmd *cobra.Command, args []string) (err error) {
		if err := c.prepare(cmd.Context()); err != nil {
			return fmt.Errorf("fuzz cluster: %w", err)
		}
		if c.opts.Old != nil {
			defer func() { err = errors.Join(err, c.opts.Old.Close()) }()
		}
		return run(cmd, args)
	}
	return c.cmd
}

func (c *clusterFuzz) flags(fl *pflag.FlagSet) {
	fl.IntVar(&c.opts.Plan.Shards, "masters", plan.MinShards, fmt.Sprintf("masters in each cluster, %d to %d", plan.MinShards, plan.MaxShards))
	fl.IntVar(&c.opts.Plan.Replicas, "replicas", 0, fmt.Sprintf("replicas of each master, 0 to %d (default: each seed draws 1 or 2)", plan.MaxReplicas))
	fl.StringVar(&c.faults, "faults", "all", "`kinds` of fault: all, none, or some of "+strings.ReplaceAll(plan.All.String(), ",", ", "))
	fl.StringVar(&c.upgradeFrom, "upgrade-from", "", "start every node as this `server`, then replace them one at a time by the target")
	fl.BoolVar(&c.opts.Plan.Rollback, "rollback", false, "with --upgrade-from: go back to the old version afterwards")
	fl.StringVar(&c.replay, "replay", "", "run only the schedule in this `file`")
	fl.Lookup("max-time").Usage = "stop after this time (2m if --execs is not given either)"
	fl.IntVar(&c.opts.Workers, "parallel", 0, "episodes to run at once (default: depends on the CPU count and the cluster size)")
	hide(fl, "corpus", "workers") // --workers is the former name of --parallel here
	reduceFor(fl, clusterReduceBudget)
}

// reduceFor changes the default of --max-reduce-time.
func reduceFor(fl *pflag.FlagSet, d time.Duration) {
	budget := fl.Lookup("max-reduce-time")
	budget.DefValue = d.String()
	if err := budget.Value.Set(budget.DefValue); err != nil {
		panic(err) // it is a duration
	}
}

// prepare checks the flags, reads the schedule and opens the old version.
func (c *clusterFuzz) prepare(ctx context.Context) (err error) {
	fl, p := c.cmd.Flags(), &c.opts.Plan
	switch {
	case p.Shards < plan.MinShards || p.Shards > plan.MaxShards:
		return fmt.Errorf("--masters %d: want %d to %d", p.Shards, plan.MinShards, plan.MaxShards)
	case p.Replicas < 0 || p.Replicas > plan.MaxReplicas:
		return fmt.Errorf("--replicas %d: want 0 to %d", p.Replicas, plan.MaxReplicas)
	case c.opts.Workers < 0:
		return fmt.Errorf("--parallel %d: want at least 1, or 0 to choose automatically", c.opts.Workers)
	case p.Rollback && c.upgradeFrom == "":
		return errors.New("--rollback needs --upgrade-from")
	case fl.Changed("corpus"):
		return errors.New("--corpus does not apply to clusters")
	case !fl.Changed("replicas"):
		p.Replicas = -1
	}
	if fl.Changed("workers") {
		c.opts.Workers, _ = fl.GetInt("workers") // campaignCommand has defined it, and checks it
	}
	if p.Faults, err = plan.ParseFaults(c.faults); err != nil {
		return fmt.Errorf("--faults: %w", err)
	}
	if c.replay != "" {
		if c.opts.Schedule, err = readSchedule(c.replay); err != nil {
			return err
		}
		if err := plan.Validate(c.opts.Schedule, plan.All); err != nil {
			return fmt.Errorf("%s: %w", c.replay, err)
		}
	}
	if c.upgradeFrom == "" {
		return nil
	}
	old, err := sides.OpenSpec(ctx, "--upgrade-from", c.upgradeFrom, lineWriter(c.cmd.ErrOrStderr()))
	if err == nil && old.Recorded() {
		return errors.New("--upgrade-from: a recording cannot be upgraded; name a server")
	} else if err == nil {
		c.opts.Old = old.Driver
	}
	return err
}

func (c *clusterFuzz) newEngine(ctx context.Context, env campaign.Env) (_ campaign.Engine, err error) {
	fl := c.cmd.Flags()
	c.opts.Hook = fl.Lookup("topology-hook").Value.String()
	if c.engine, err = clusterfuzz.New(ctx, env, c.opts); err != nil {
		return nil, fmt.Errorf("fuzz cluster: %w", err)
	}
	for _, line := range c.engine.LeftOut {
		if fl.Changed("faults") && c.faults != "all" {
			return nil, fmt.Errorf("fuzz cluster: --faults %s: %s", c.faults, line)
		}
		fmt.Fprintln(c.cmd.ErrOrStderr(), safetext.Line(line))
	}
	return c.engine, nil
}

func (c *clusterFuzz) adjust(env campaign.Env, opts *campaign.Options) {
	opts.Serial, opts.Corpus, opts.Own = true, c.engine.Digest(), ""
	opts.Concurrency = c.engine.Workers
	opts.Lacks = env.Lacking(feature.Transactions | feature.Scripts | feature.PubSub | c.engine.Needs(c.opts.Plan.Faults))
	switch {
	case opts.Duration > 0 || opts.Execs > 0:
	case c.replay != "":
		opts.Execs, opts.UntilFinding = clusterReplays, true
	default:
		opts.Duration = clusterDuration
	}
	words := opts.Triage.Flags
	for _, name := range []string{"oracle", "target", "upgrade-from", "control"} {
		if f := c.cmd.Flags().Lookup(name); f.Changed {
			words = append(words, "--"+name+"="+f.Value.String())
		}
	}
	c.engine.Replay = func(path string) string {
		return evidence.CommandLine(append([]string{"fuzz", "cluster", "--replay", path}, words...)...)
	}
}

// replayLive runs fuzz cluster or fuzz swarm with --replay, if the arguments of replay name a schedule, a trace, or a finding that has one.
// The user's flags override the recorded ones.
func replayLive(from *cobra.Command, args []string) (done bool, err error) {
	fuzzerOf := map[string]func() *cobra.Command{".schedule": fuzzClusterCommand, trace.Ext: fuzzSwarmCommand}
	file, flags := args[0], []replay.Flag(nil)
	if len(args) > 1 || fuzzerOf[filepath.Ext(file)] == nil {
		if !replay.IsEvidence(file) {
			return false, nil
		}
		record, _ := replay.Find(file, strings.Join(args[1:], "")) // replay reports the error
		if file, flags, done = record.Schedule(); !done {
			file, flags, done = record.Trace()
		}
		if !done {
			return false, nil
		}
	}
	flags = slices.DeleteFunc(flags, func(f replay.Flag) bool {
		if f.Name == "control" {
			return from.Flags().Changed("target")
		}
		adopted := []string{"oracle", "target", "upgrade-from", "without", "topology-hook", "tls", "new"}
		return from.Flags().Changed(f.Name) || !slices.Contains(adopted, f.Name)
	})
	words := []string{"--replay", file}
	for _, f := range flags {
		words = append(words, "--"+f.Name+"="+f.Value)
	}
	return true, replayWith(fuzzerOf[filepath.Ext(file)](), from, words)
}

// replayWith runs a fuzzer on words and the flags of the command replay. If only is not empty, other flags do not concern the fuzzer.
func replayWith(cmd, from *cobra.Command, words []string, only ...string) error {
	from.Flags().Visit(func(f *pflag.Flag) {
		ofCases := f.Name == "mode" && f.Value.String() == "strict" || f.Name == "allow-additions" // a run repeats these in every replay command
		if ofCases || only != nil && !slices.Contains(only, f.Name) {
			return
		}
		values := []string{f.Value.String()}
		if list, ok := f.Value.(pflag.SliceValue); ok {
			values = list.GetSlice()
		}
		for _, value := range values {
			words = append(words, "--"+strings.Replace(f.Name, "times", "execs", 1)+"="+value)
		}
	})
	fmt.Fprintln(from.ErrOrStderr(), safetext.Line("running "+evidence.CommandLine(append([]string{"fuzz", cmd.Name()}, words...)...)))
	cmd.SetContext(from.Context())
	cmd.SetOut(from.OutOrStdout())
	cmd.SetErr(from.ErrOrStderr())
	if err := cmd.ParseFlags(words); err != nil {
		return fmt.Errorf("replay: %w; this file is replayed by another command, so give only the flags in slotdiff help fuzz %s", err, cmd.Name())
	}
	return cmd.RunE(cmd, nil)
}
