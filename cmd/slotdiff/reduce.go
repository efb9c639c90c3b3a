package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/reduce"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/textfile"
	"github.com/slotdiff/slotdiff/internal/base/safetext"
	"github.com/slotdiff/slotdiff/internal/fuzz/swarm/trace"
	"github.com/slotdiff/slotdiff/internal/harness/gate"
)

func reduceCommand() *cobra.Command {
	var opt suiteOptions
	var budget time.Duration
	var output string
	cmd := &cobra.Command{
		Use:   "reduce CASE",
		Short: "Shrink a case while it still shows the same difference",
		Long: `Runs a case, given by name or as a .case file, on both servers, and shrinks it as long
as it still fails in the same way. Removes unneeded steps, arguments, packets and fields, and
shortens slot ranges, numbers and names. The reduced case expects the reference's answers.

A .trace file of fuzz swarm is reduced on the target alone.`,
		Example:           "slotdiff reduce original.case --output small.case",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: completeCases,
		RunE: func(cmd *cobra.Command, args []string) error {
			opt.format, opt.parallel = "text", 1
			if opt.gate.Mode != runner.Strict {
				return fmt.Errorf("--mode %s: findings are reduced only in %s mode", opt.gate.Mode, runner.Strict)
			}
			if err := opt.check(); err != nil {
				return err
			}
			if strings.HasSuffix(args[0], trace.Ext) {
				opt.oracle = gate.Recorded // no reference is started
				return newSession(cmd, opt).reduceTrace(cmd.Context(), args[0], budget, output)
			}
			c, err := oneCase("reduce", args[0])
			if err != nil {
				return err
			}
			return newSession(cmd, opt).reduce(cmd.Context(), c, budget, output)
		},
	}
	f := cmd.Flags()
	f.StringVar(&opt.oracle, "oracle", defaultOracle, "the reference server; see slotdiff oracle list")
	f.StringVar(&opt.target, "target", defaultTarget, "the server under test")
	f.StringVar(&opt.gate.Mode, "mode", "strict", "strict: the target must match Redis byte for byte")
	f.Uint64Var(&opt.seed, "seed", 1, "random seed")
	f.DurationVar(&budget, "max-time", reduce.DefaultBudget, "stop after this time")
	alias(f, "budget", "max-time")
	f.StringVarP(&output, "output", "o", "", "write the reduced case to this `file` (default NAME.reduced.case)")
	return tlsFlag(allowNet(completeFlags(cmd)))
}

func (s *session) reduce(ctx context.Context, c *scenario.Case, budget time.Duration, output string) (err error) {
	sides, err := s.openLive(ctx)
	if err != nil {
		return fmt.Errorf("reduce: %w", err)
	}
	defer func() { err = errors.Join(err, sides.Close()) }()
	if output == "" {
		output = strings.TrimSuffix(c.Path, scenario.Ext) + ".reduced" + scenario.Ext
		if !c.Loose {
			output = strings.ReplaceAll(c.Name(), "/", "_") + ".reduced" + scenario.Ext
		}
	}
	t := triage.New(triage.Options{Oracle: sides.Oracle, Target: sides.Target, ReduceBudget: budget})
	g, small, err := t.Reduce(ctx, triage.Candidate{Case: c, Seed: s.seed})
	if err != nil {
		return err
	}
	if err := os.WriteFile(output, scenario.Format(small), 0o644); err != nil {
		return fmt.Errorf("reduce: %w", err)
	}
	fmt.Fprintf(safetext.Writer{W: s.stdout}, "%s\n%s\nreproduced %d of %d\nwritten to %s\nreplay: %s\n",
		g.Reduction, g.Cause, g.Confirmed, g.Times, output, replayOf(ctx, output, &s.suiteOptions))
	return nil
}

func (s *session) reduceTrace(ctx context.Context, file string, budget time.Duration, output string) (err error) {
	saved, err := textfile.ReadFile(file)
	if err != nil {
		return fmt.Errorf("reduce: %w", err)
	}
	rules, err := gate.New(s.gate.Options)
	if err != nil {
		return err
	}
	suite, err := rules.Open(ctx, s.sides())
	if err != nil {
		return fmt.Errorf("reduce: %w", err)
	}
	defer func() { err = errors.Join(err, suite.Close()) }()
	engine, err := newSwarm(ctx, campaign.Env{Target: suite.Target, Server: suite.Probed.Server}, file)
	if err != nil {
		return fmt.Errorf("reduce: %w", err)
	}
	defer func() { err = errors.Join(err, engine.Close()) }()
	engine.ReduceBudget = budget
	small, report, err := engine.Reduce(ctx, string(saved))
	if err != nil {
		return fmt.Errorf("reduce: %s: %w", file, err)
	}
	output = cmp.Or(output, strings.TrimSuffix(file, trace.Ext)+".reduced"+trace.Ext)
	if err := os.WriteFile(output, small, 0o644); err != nil {
		return fmt.Errorf("reduce: %w", err)
	}
	fmt.Fprintf(safetext.Writer{W: s.stdout}, "%s\nwritten to %s\nreplay: %s\n", report, output, replayOf(ctx, output, &s.suiteOptions))
	return nil
}
