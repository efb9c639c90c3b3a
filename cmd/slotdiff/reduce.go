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

	"github.com/slotdiff/slotdiff/fuzz/bugs"
	"github.com/slotdiff/slotdiff/fuzz/reduce"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/app/fuzzing"
	"github.com/slotdiff/slotdiff/internal/app/replay"
	"github.com/slotdiff/slotdiff/internal/base/safetext"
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

It also takes a trace, a schedule, and the folder of a bug or a finding. A trace
needs no reference.`,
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
			file, err := replay.FileOf(args[0], evidence.DefaultDir)
			if err != nil {
				return fmt.Errorf("reduce: %w", err)
			}
			if in, err := replay.FindSaved([]string{file}, cmd.Flags().Changed("target"), replayFlags); err != nil {
				return fmt.Errorf("reduce: %w", err)
			} else if in != nil {
				return newSession(cmd, opt).reduceSaved(cmd, in, budget, output)
			}
			c, err := oneCase("reduce", file)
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
	seedFlag(f, &opt.seed)
	f.DurationVar(&budget, "max-time", reduce.DefaultBudget, "stop after this time")
	opt.gate.featureFlags(f)
	opt.gate.newFlag(f)
	alias(f, "budget", "max-time")
	f.StringVarP(&output, "output", "o", "", "write the reduced case to this `file` (default NAME.reduced.case)")
	return clockFlag(tlsFlag(allowNet(completeFlags(cmd))))
}

func (s *session) reduce(ctx context.Context, c *scenario.Case, budget time.Duration, output string) (err error) {
	sides, err := s.openFuzzing(ctx, !c.Header.TargetOnly)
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
	env := fuzzing.EnvOf(sides)
	t := triage.New(triage.Options{Oracle: env.Oracle, Target: env.Target, Probed: env.Probed(), OnlyNew: env.OnlyNew, ReduceBudget: budget})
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

// reduceSaved reduces a trace or a schedule, for the bug that it was saved for.
func (s *session) reduceSaved(from *cobra.Command, in *replay.Saved, budget time.Duration, output string) error {
	if in.Fuzzer == "schedule" {
		if err := refuseServers(from.Flags(), in.File); err != nil {
			return fmt.Errorf("reduce: %w", err)
		}
	}
	ext := string(in.Bug.Kind)
	output = cmp.Or(output, strings.TrimSuffix(in.File, ext)+".reduced"+ext)
	in.First = func(ctx context.Context, target *bugs.Target) (done bool, _ error) {
		report, err := target.Reduce(ctx, in.Bug, budget, output)
		if err != nil {
			return true, err
		}
		if in.NeedsOnlyTarget() {
			s.oracle, s.gate.New = noOracle, false
		}
		fmt.Fprintf(safetext.Writer{W: s.stdout}, "%s\nreplay: %s\n", report, replayOf(ctx, output, &s.suiteOptions))
		return true, nil
	}
	return prefixed("reduce: "+in.File, runSavedQuietly(from, in, !namesReference(s.oracle), nil, "--max-reduce-time", budget.String()))
}
