package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/fuzz/bugs"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/reduce"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/baseline"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/loopback"
	"github.com/slotdiff/slotdiff/internal/app/fuzzing"
	"github.com/slotdiff/slotdiff/internal/app/replay"
	"github.com/slotdiff/slotdiff/internal/base/fileutil"
	"github.com/slotdiff/slotdiff/internal/base/safetext"
	"github.com/slotdiff/slotdiff/internal/harness/gate"
	"github.com/slotdiff/slotdiff/oracle"
)

// campaignFlags are those that all campaigns share.
type campaignFlags struct {
	suiteOptions // only oracle, target, base, gate, seed, format, verbose and out have flags here
	control      bool
	duration     time.Duration
	execs        uint64
	untilFinding bool
	shard        string
	resume       string
	corpus       string
	reduceBudget time.Duration
	workers      int
	parallel     int
	learn        bool
	bugsDir      string
	failuresOnly bool
	// commit is [campaign.Options].Commit.
	commit string
	// bugs is the collection, which all turns share.
	bugs *bugs.Collection
	// opened are the sides, which all turns share. It is nil for an engine without servers.
	opened *gate.Suite
	// change is [campaign.Env].Change.
	change string
	// inTurn is set if the campaign is one of those that slotdiff fuzz combines.
	inTurn bool
	// saved is the file that replay, reduce or run has handed over, or nil. With quiet, that command decides what is published.
	saved *replay.Saved
	quiet bool
}

const campaignHelp = `

An episode is one batch of generated input. It depends only on --seed and its index: --shard 2/4
runs every fourth episode of the same sequence, and --resume continues where a campaign stopped.
Findings are confirmed on fresh servers, reduced, grouped by cause and saved with a replay command.

--baseline and --update-baseline work as in run, on the same file. The target is probed
first, and what it lacks is left out.

A failure of the target is tried on the reference too. With --new, it does not fail the run if the
reference has it too (inherited). Neither does a failure that only the reference has (fixed).

Findings are confirmed within --max-time, the worst first. The last ones may take up to 15
seconds more, and what is left then counts as not confirmed.

Exit codes:
  0  no findings, or only what a mask, a known bug of Redis or the baseline excuses
  1  a finding against the target, or a missing feature that is not accepted
  2  a difference that did not repeat or was not confirmed in time, or a new fault of Redis
  3  usage error, an interruption, or nothing was compared

See docs/reference/fuzzing.md.`

// define adds the flags to a command.
func (f *campaignFlags) define(cmd *cobra.Command, use campaignUse) {
	fl := cmd.Flags()
	f.oracle, f.target, f.workers = string(oracle.SpecRecorded), defaultTarget, 1
	if use.inProcess == nil || use.targetOnly {
		f.serverFlags(fl, use)
	}
	f.gate.baselineFlag(fl)
	f.gate.updateFlag(fl)
	seedFlag(fl, &f.seed)
	fl.DurationVar(&f.duration, "max-time", 0, "stop after this time (10s if --execs is not given either)")
	fl.StringVar(&f.bugsDir, "bugs", "", "keep each bug in this `folder`, and fail only for new ones")
	fl.Uint64Var(&f.execs, "execs", 0, "stop after this many episodes")
	fl.BoolVar(&f.untilFinding, "fail-fast", false, "stop at the first finding against the target")
	fl.StringVar(&f.shard, "shard", "1/1", "run shard `i/n` of the episodes")
	fl.StringVar(&f.resume, "resume", "", "resume the campaign in this `folder`")
	fl.DurationVar(&f.reduceBudget, "max-reduce-time", reduce.DefaultBudget, "time limit for reducing one finding")
	fl.StringVar(&f.format, "format", "text", "output format: text or json")
	fl.BoolVarP(&f.verbose, "verbose", "v", false, "show every finding, all counts and the coverage")
	fl.StringVar(&f.out, "out", campaign.DefaultDir, "`folder` for campaigns")
	alias(fl, "duration", "max-time")
	alias(fl, "until-finding", "fail-fast")
	alias(fl, "reduce-budget", "max-reduce-time")
	if use.parallel != "" {
		fl.IntVar(&f.parallel, "parallel", 0, use.parallel)
	}
	if use.favorsChange {
		fl.StringVar(&f.base, "base", "", "let the swarm favor what has changed since this git `revision` (default: that of the reference's checkout)")
		clockFlag(cmd)
	}
	if use.flags != nil {
		use.flags(fl)
	}
	if fl.Lookup("target") != nil {
		tlsFlag(cmd)
	}
	allowNet(completeFlags(cmd))
}

func (f *campaignFlags) serverFlags(fl *pflag.FlagSet, use campaignUse) {
	if !use.targetOnly {
		fl.StringVar(&f.oracle, "oracle", defaultOracle, "the reference server; see slotdiff oracle list")
		fl.BoolVar(&f.control, "control", false, "use a second instance of the reference as the target, which must find nothing")
		f.gate.newFlag(fl)
		fl.BoolVar(&f.gate.FailFlaky, "fail-flaky", false, "also exit with 1 for a failure of the target that did not reproduce")
		fl.BoolVar(&f.failuresOnly, "failures-only", false, "fail only for crashes, hangs and broken checks; just list changed answers")
		fl.BoolVar(&f.learn, "learn", false, "append new differences to the target's list in fixtures/versions")
		hide(fl, "learn") // it is for maintainers; users have --update-baseline
	} else {
		f.garbageFlags(fl)
	}
	fl.StringVar(&f.target, "target", defaultTarget, "the server under test, such as cmd:./my-server")
	f.gate.featureFlags(fl)
	fl.StringVar(&f.corpus, "corpus", "", "`folder` of seed cases to use in addition to the suite")
	fl.IntVar(&f.workers, "workers", 6, "findings to confirm and reduce in parallel") // they mostly wait
}

func (f *campaignFlags) check(cmd *cobra.Command) (campaign.Shard, error) {
	shard, err := campaign.ParseShard(f.shard)
	if err != nil {
		return shard, fmt.Errorf("--shard: %w", err)
	}
	switch {
	case f.format != "text" && f.format != "json":
		return shard, fmt.Errorf("--format %s: want text or json", f.format)
	case f.workers < 1:
		return shard, fmt.Errorf("--workers %d: want at least 1", f.workers)
	case f.parallel < 0:
		return shard, fmt.Errorf("--parallel %d: want at least 1, or 0 to choose automatically", f.parallel)
	case f.duration < 0 || f.reduceBudget <= 0:
		return shard, errors.New("--max-time and --max-reduce-time: want a positive time")
	case f.control && cmd.Flags().Changed("target"):
		return shard, errors.New("--control uses the reference as the target; remove --target")
	case f.oracle == noOracle && (f.control || f.gate.New):
		return shard, errors.New("--new and --control need a reference; remove --oracle none")
	case f.control && f.gate.New:
		return shard, errors.New("--control must find nothing, new or not; remove --new")
	case f.control && f.failuresOnly:
		return shard, errors.New("--control must find nothing; remove --failures-only")
	case f.control && f.learn:
		return shard, errors.New("--control has no differences to learn; remove --learn")
	case f.control && (f.gate.Baselines != nil || f.gate.Update || f.gate.Without != 0):
		return shard, errors.New("--control must find nothing; remove --baseline, --update-baseline and --without")
	case f.learn && f.gate.Update:
		return shard, errors.New("--learn and --update-baseline both write the new differences: choose one")
	case f.learn && !fileutil.InCheckout():
		return shard, errors.New("--learn writes to fixtures/versions; run it from the root of a checkout, or use --update-baseline")
	}
	for flag, s := range map[string]string{"--oracle": f.oracle, "--target": f.target} {
		if _, err := oracle.ParseSpec(s); err != nil {
			return shard, fmt.Errorf("%s: %w", flag, err)
		}
	}
	if f.resume != "" {
		return shard, nil
	}
	return shard, writable("--out", f.out, true)
}

// run runs a campaign. The summary is nil if it could not start.
func (f *campaignFlags) run(cmd *cobra.Command, use campaignUse) (sum *campaign.Summary, err error) {
	ctx, began := cmd.Context(), time.Now()
	shard, err := f.check(cmd)
	if err == nil {
		err = f.loadBugs(cmd)
	}
	if err != nil {
		return nil, fmt.Errorf("fuzz %s: %w", use.name, err)
	}
	defer func() {
		if sum == nil && !f.inTurn {
			err = f.recordFailure(use.name, shard, err)
		}
	}()
	if f.oracle == noOracle && f.needsReference(use) {
		return nil, fmt.Errorf("fuzz %s: %w", use.name, errNoReference)
	}
	inProcess := use.inProcess != nil && use.inProcess()
	if !inProcess && !f.inTurn {
		if err := f.open(cmd, f.oracle != noOracle && !use.targetOnly && !use.comparesNothing); err != nil {
			return nil, fmt.Errorf("fuzz %s: %w", use.name, err)
		}
		defer func() { err = errors.Join(err, f.opened.Close()) }()
	}
	var setup *fuzzing.Setup
	if inProcess {
		setup, err = fuzzing.InProcess(ctx, f.gate.Options)
	} else {
		ctx = f.opened.Context(ctx)
		setup, err = f.onServers(use)
	}
	if err != nil {
		return nil, fmt.Errorf("fuzz %s: %w", use.name, err)
	}
	setup.Env.Bugs, setup.Env.Change = f.bugs.ForCampaign(), f.change
	s := newSession(cmd, f.suiteOptions)
	if sum, err = setup.Run(ctx, f.fuzzer(ctx, cmd, use), f.options(s, shard), began); sum != nil {
		err = errors.Join(err, f.writeLists(s, setup.Baseline, setup.Target, sum))
	}
	if sum != nil && !f.inTurn && !f.quiet {
		err = errors.Join(err, f.conclude(sum))
	}
	return sum, err
}

// onServers returns the setup for the open sides. A user's corpus is read for any engine, because it also remembers inherited failures.
func (f *campaignFlags) onServers(use campaignUse) (*fuzzing.Setup, error) {
	setup, err := fuzzing.OnServers(f.opened, f.parallel)
	if err != nil || use.needsNoSeeds && f.corpus == "" {
		return setup, err
	}
	return setup, setup.LoadSeeds(f.corpus)
}

func (f *campaignFlags) needsReference(use campaignUse) bool {
	if f.saved.IsReplayedFirst() && f.saved.NeedsOnlyTarget() {
		return false
	}
	return !use.selfChecking && !use.targetOnly
}

func (f *campaignFlags) fuzzer(ctx context.Context, cmd *cobra.Command, use campaignUse) fuzzing.Fuzzer {
	return fuzzing.Fuzzer{
		Name: use.name, Features: use.features,
		New: func(ctx context.Context, env campaign.Env) (campaign.Engine, error) {
			return f.newEngine(ctx, use, env)
		},
		Prepare: func(eng campaign.Engine, env campaign.Env, opts *campaign.Options) (done bool, err error) {
			if use.adjust != nil {
				use.adjust(env, opts)
			}
			opts.Untested = f.untested(cmd, use, opts.Untested)
			return f.saved.Prepare(ctx, eng, opts)
		},
	}
}

// untested returns what an engine leaves out, and then what the baseline does. It prints the former if no result will.
func (f *campaignFlags) untested(cmd *cobra.Command, use campaignUse, byBaseline []string) (lines []string) {
	if use.leftOut == nil {
		return byBaseline
	}
	for _, line := range use.leftOut() {
		line = strings.TrimPrefix(line, "left out: ")
		if f.format != "text" || f.quiet || f.saved.IsReplayedFirst() {
			fmt.Fprintln(cmd.ErrOrStderr(), safetext.Line("left out: "+line))
		}
		lines = append(lines, line)
	}
	return append(lines, byBaseline...)
}

// recordFailure notes why a shard could not start, or merge would take an earlier result for this shard's. It returns the error to report.
func (f *campaignFlags) recordFailure(engine string, shard campaign.Shard, err error) error {
	if err == nil || shard.Count == 1 || f.resume != "" {
		return err
	}
	return errors.Join(err, campaign.RecordFailure(f.out, engine, shard, err))
}

// writeLists writes the new differences where --update-baseline or --learn says.
func (f *campaignFlags) writeLists(s *session, b *baseline.Baseline, target oracle.Identity, sum *campaign.Summary) error {
	note, err := b.WriteFindings()
	if f.learn {
		var file string
		var n int
		file, n, err = campaign.Learn(baseline.Dir, target, sum.Learnable())
		note = fmt.Sprintf("added %d differences to %s; review each, add its reason, and change new to ok", n, file)
	}
	if err == nil && note != "" {
		fmt.Fprintln(s.stderr, note)
	}
	return err
}

func (f *campaignFlags) options(s *session, shard campaign.Shard) campaign.Options {
	opts := campaign.Options{
		Seed: f.seed, Duration: f.duration, Execs: f.execs, UntilFinding: f.untilFinding, FailFlaky: f.gate.FailFlaky,
		Dir: f.out, Resume: f.resume, Workers: f.workers, Out: s.stdout, JSON: f.format == "json", NoSummary: f.inTurn,
		Shard: shard, Triage: triage.Options{ReduceBudget: f.reduceBudget, Flags: append(f.gate.baselineWords(), f.gate.featureWords()...)},
		Command: strings.TrimPrefix(evidence.CommandLine(os.Args[min(1, len(os.Args)):]...), evidence.Program()+" "),
	}
	opts.Commit, opts.Triage.FailuresOnly = f.commit, f.failuresOnly
	opts.Brief, opts.Terminal = !f.verbose, isTerminal(s.stdout)
	opts.Triage.OracleFlag, opts.Triage.TargetFlag = f.namedServers()
	if f.control {
		opts.Triage.Command = "control"
	}
	return opts
}

// replayOf returns the replay command for a case file, with the flags that differ from the defaults.
func replayOf(ctx context.Context, file string, o *suiteOptions) string {
	words := o.gate.featureWords()
	if o.gate.New {
		words = append(words, "--new")
	}
	quoted := strings.TrimPrefix(evidence.CommandLine(words...), evidence.Program())
	r := evidence.Replay{Case: filepath.ToSlash(file), Mode: "strict", Seed: o.seed, Flags: evidence.Flags(nil, loopback.In(ctx).Nets()) + quoted}
	r.Oracle, r.Target = o.namedServers()
	return evidence.ReplayCommand(r)
}
