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

	"github.com/slotdiff/slotdiff/app/fuzzing"
	"github.com/slotdiff/slotdiff/app/replay"
	"github.com/slotdiff/slotdiff/app/running"
	"github.com/slotdiff/slotdiff/app/setup/exit"
	"github.com/slotdiff/slotdiff/app/setup/selection"
	"github.com/slotdiff/slotdiff/app/setup/servers"
	"github.com/slotdiff/slotdiff/fuzz/campaign/bugs"
	"github.com/slotdiff/slotdiff/fuzz/input/reduce"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/peer/loopback"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/fileutil"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

func reduceCommand() *cobra.Command {
	var opt running.Options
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
			opt.Output.Format, opt.Parallel = "text", 1
			if opt.Rules.Mode != verdict.Strict {
				return fmt.Errorf("--mode %s: findings are reduced only in %s mode", opt.Rules.Mode, verdict.Strict)
			}
			if err := opt.Check(); err != nil {
				return err
			}
			file, err := replay.FileOf(args[0], evidence.DefaultDir)
			if err != nil {
				return fmt.Errorf("reduce: %w", err)
			}
			if in, err := findSaved(cmd, file); err != nil {
				return fmt.Errorf("reduce: %w", err)
			} else if in != nil {
				return reduceSaved(cmd, invokedAs(cmd, opt), in, budget, output)
			}
			c, err := selection.One("reduce", file)
			if err != nil {
				return err
			}
			return reduceCase(cmd.Context(), invokedAs(cmd, opt), c, budget, output)
		},
	}
	f := cmd.Flags()
	f.StringVar(&opt.Servers.Oracle, "oracle", gate.DefaultOracle, "the reference server; see slotdiff oracle list")
	f.StringVar(&opt.Servers.Target, "target", gate.DefaultTarget, "the server under test")
	f.StringVar(&opt.Rules.Mode, "mode", "strict", "strict: the target must match Redis byte for byte")
	seedFlag(f, &opt.Seed)
	f.DurationVar(&budget, "max-time", reduce.DefaultBudget, "stop after this time")
	featureFlags(f, &opt.Rules)
	newFlag(f, &opt.Rules)
	clockFlag(f, &opt.Rules)
	f.StringVarP(&output, "output", "o", "", "write the reduced case to this `file` (default NAME.reduced.case, which must not exist)")
	return tlsFlag(reachFlags(completeFlags(cmd)))
}

func reduceCase(ctx context.Context, o running.Options, c *scenario.Case, budget time.Duration, output string) (err error) {
	stem := strings.TrimSuffix(c.Path, scenario.Ext)
	if !c.Loose {
		stem = strings.ReplaceAll(c.Name(), "/", "_")
	}
	if output, err = reducedFile(output, stem, scenario.Ext); err != nil {
		return err
	}
	sides, err := o.Servers.OpenForFuzzing(ctx, o.Rules, !c.Header.TargetOnly, register.New(), o.Output.Status())
	if err != nil {
		return fmt.Errorf("reduce: %w", err)
	}
	defer func() { err = errors.Join(err, sides.Close()) }()
	g, small, err := fuzzing.Reduce(ctx, sides, c, o.Seed, budget)
	if err != nil {
		return err
	}
	if err := fileutil.Rewrite(output, scenario.Format(small)); err != nil {
		return fmt.Errorf("reduce: %w", err)
	}
	fmt.Fprintf(safetext.Writer{W: o.Output.Stdout}, "%s\n%s\nreproduced %d of %d\nwritten to %s\nreplay: %s\n",
		g.Reduction, g.Cause, g.Confirmed, g.Times, output, replayOf(ctx, output, o))
	return nil
}

// reducedFile returns the file to write: the one that the user has given, or else a new one next to the input. The user may have edited an earlier
// result, so only --output replaces it.
func reducedFile(given, stem, ext string) (string, error) {
	if given != "" {
		return given, nil
	}
	file := stem + ".reduced" + ext
	if _, err := os.Lstat(file); err == nil {
		return "", fmt.Errorf("reduce: %s exists; to replace it, name it with --output", file)
	}
	return file, nil
}

// reduceSaved reduces a saved trace or schedule, as long as it still shows the bug that it was saved for.
func reduceSaved(from *cobra.Command, o running.Options, in *replay.Saved, budget time.Duration, output string) error {
	if in.Fuzzer == "schedule" {
		if err := o.Servers.PrepareSimulator(from.Context(), in.File); err != nil {
			return fmt.Errorf("reduce: %w", err)
		}
	}
	ext := string(in.Bug.Kind)
	output, err := reducedFile(output, strings.TrimSuffix(in.File, ext), ext)
	if err != nil {
		return err
	}
	in.First = func(ctx context.Context, target *bugs.Target) (done bool, _ error) {
		report, err := target.Reduce(ctx, in.Bug, budget, output)
		if err != nil {
			return true, err
		}
		if in.NeedsOnlyTarget() {
			o.Servers.Oracle, o.Rules.New = servers.None, false
		}
		fmt.Fprintf(safetext.Writer{W: o.Output.Stdout}, "%s\nreplay: %s\n", report, replayOf(ctx, output, o))
		return true, nil
	}
	return exit.Prefixed("reduce: "+in.File, runSavedQuietly(from, in, !o.Servers.NamesReference(), nil, "--max-reduce-time", budget.String()))
}

// replayOf returns the replay command for a case file, with the flags that differ from the defaults.
func replayOf(ctx context.Context, file string, o running.Options) string {
	words := o.Rules.FeatureWords()
	if o.Rules.New {
		words = append(words, "--new")
	}
	quoted := strings.TrimPrefix(evidence.CommandLine(words...), evidence.Program())
	r := evidence.Replay{Case: filepath.ToSlash(file), Mode: "strict", Seed: o.Seed, Flags: evidence.Flags(nil, loopback.In(ctx).Nets()) + quoted}
	r.Oracle, r.Target = o.Servers.Named()
	return evidence.ReplayCommand(r)
}
