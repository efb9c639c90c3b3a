package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/slotdiff/slotdiff/app/calibrate"
	registry "github.com/slotdiff/slotdiff/app/calibrate/faults"
	"github.com/slotdiff/slotdiff/app/setup/exit"
	"github.com/slotdiff/slotdiff/app/setup/selection"
	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/internal/fileutil"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// calibration holds the flags of calibrate.
type calibration struct {
	calibrate.Options
	mutation                                        calibrate.Mutation
	fuzzing                                         *calibrate.Fuzzing // nil unless the fuzzers are measured
	cases                                           []string
	shard, target                                   string
	list, asJSON, mutate, relay, hardened, baseline bool
	anyServer                                       bool

	stdout io.Writer
}

func calibrateCommand() *cobra.Command {
	c := new(calibration)
	cmd := c.command("calibrate [PATTERN...]", "Measure how many injected faults the cases catch", "slotdiff calibrate B10 'reports-*'",
		`Injects one fault at a time into the bundled node and runs the cases against their recordings until one fails. Reports
which faults were caught, which were missed, and whether the reason code names the right contract row. Exits with 1 if
any were missed. Run it from the root of a checkout, with Go installed; Redis is not needed.

A pattern is a fault's name, a glob, a contract row (B03), a scenario (E016) or an origin (real-bug, model-written).
Without a pattern, everything is tried.`)
	cmd.Flags().BoolVar(&c.Exhaustive, "all", false, "run every case that a fault can affect instead of stopping at the first failure")

	mutants, relay := &calibration{mutate: true}, &calibration{relay: true}
	mutantsCmd := mutants.command("mutants [PATTERN...]", "Try mechanical changes to the node's source",
		"slotdiff calibrate mutants node/cluster/state.go",
		"Changes one boundary, constant, condition or statement of the bundled node at a time. A pattern is a file, a directory or a function.")
	mutantsCmd.Flags().StringVar(&mutants.mutation.Record, "record", "artifacts/mutants.jsonl", "save results in `file` and resume from it")
	mutantsCmd.Flags().IntVar(&mutants.mutation.Limit, "limit", -1, "run at most `n` cases per mutant; 0 only replays tapes, -1 is no limit")
	relayCmd := relay.command("relay [PATTERN...]", "Alter any server's replies and packets in transit",
		`slotdiff calibrate relay --target "cmd:./my-server"`, "")
	relayCmd.Flags().StringVar(&relay.target, "target", gate.DefaultTarget, "the server behind the relay")
	cmd.AddCommand(mutantsCmd, relayCmd, calibrateFuzzCommand(),
		(&calibration{baseline: true}).command("baseline [PATTERN...]", "Count the faults that a generated baseline hides",
			"slotdiff calibrate baseline --shard 1/20", "Measures how many faults a generated baseline hides, and exits with 1 above 1%."),
		(&calibration{anyServer: true}).command("any [PATTERN...]", "Count the faults that recorded:any catches",
			"slotdiff calibrate any --shard 1/8", "Measures how many faults --oracle recorded:any catches, and exits with 1 below 95%."),
		(&calibration{hardened: true}).command("hardened", "Report how hardened mode handles safe and unsafe input",
			"slotdiff calibrate hardened --format json", ""))
	return cmd
}

// command returns a command of calibrate, with the flags that all its commands share, such as --list and --shard.
func (c *calibration) command(use, short, example, long string) *cobra.Command {
	cmd := &cobra.Command{
		Use: use, Short: short, Long: long, Example: example,
		RunE: func(cmd *cobra.Command, args []string) error {
			c.stdout = safetext.Writer{W: cmd.OutOrStdout()}
			c.Progress = c.stdout
			if c.asJSON {
				c.stdout, c.Progress = cmd.OutOrStdout(), io.Discard
			}
			return exit.Prefixed("calibrate", c.run(cmd.Context(), args))
		},
	}
	f := cmd.Flags()
	f.BoolVar(&c.list, "list", false, "list the faults without running anything")
	f.StringVar(&c.shard, "shard", "", "try only shard `i/n`: every nth fault, starting at number i")
	if c.fuzzing == nil {
		f.StringArrayVar(&c.cases, "cases", nil, "run only the cases that match `pattern` (repeatable)")
		f.IntVar(&c.Parallel, "parallel", 0, "number of cases to run at once; 0 picks a number for this machine")
	}
	jsonFlag(f, &c.asJSON)
	return cmd
}

func (c *calibration) run(ctx context.Context, patterns []string) error {
	shard, err := selection.ParseShard(c.shard)
	if err != nil {
		return err
	}
	var faults []registry.Fault
	if !c.mutate {
		if faults, err = c.selectFaults(patterns); err != nil {
			return err
		}
		if faults = calibrate.OfShard(faults, shard); c.list {
			return listFaults(c.stdout, faults)
		}
	}
	if !c.relay && !fileutil.InCheckout() {
		return errors.New("no checkout of slotdiff here; run it in the directory that contains go.mod, because it builds the node from source")
	}
	if c.Cases, err = selection.Unmixed(c.cases); err != nil {
		return err
	}
	c.Named = len(c.cases) > 0
	switch {
	case c.mutate:
		c.mutation.Patterns, c.mutation.Shard = patterns, shard
		return c.runMutants(ctx)
	case c.hardened:
		return c.runHardened(ctx)
	case len(faults) == 0:
		return errors.New("--shard selects none of the faults, so nothing was measured; use fewer shards or name more faults")
	case c.fuzzing != nil:
		return c.runFuzzers(ctx, faults)
	case c.anyServer:
		l, err := calibrate.Any(ctx, c.Options, faults)
		if l == nil {
			return err
		}
		return failIf(l.TooMany(), errors.Join(err, c.print(l, l.WriteText)))
	case c.baseline:
		return c.runBaseline(ctx, faults)
	}
	var sum *registry.Summary
	if c.relay {
		sum, err = calibrate.Relay(ctx, c.Options, c.target, faults)
	} else {
		sum, err = calibrate.Faults(ctx, c.Options, faults)
	}
	if sum == nil {
		return err
	}
	err = errors.Join(err, c.print(sum, sum.WriteText))
	if err == nil && !c.relay && !c.asJSON && len(patterns) == 0 && !c.Named {
		fmt.Fprintln(c.stdout)
		err = c.runHardened(ctx)
	}
	return failIf(sum.Total.Missed() > 0, err)
}

func (c *calibration) selectFaults(patterns []string) ([]registry.Fault, error) {
	switch {
	case c.relay:
		return registry.Select(calibrate.RelayFaults(), patterns)
	case c.fuzzing == nil:
		return registry.Select(registry.Faults(), patterns)
	case len(patterns) == 0:
		patterns = []string{"tuning"}
	}
	return registry.Select(slices.Concat(registry.Yardstick(), registry.DataLossFaults(), registry.Faults()), patterns)
}

func (c *calibration) print(result any, asText func(io.Writer) error) error {
	if c.asJSON {
		return printJSON(c.stdout, result)
	}
	return asText(c.stdout)
}

// failIf returns err if that is not nil. Otherwise it returns an error with exit code 1 if missed is set, and nil if not.
func failIf(missed bool, err error) error {
	if err == nil && missed {
		return exit.Failed(nil)
	}
	return err
}

func (c *calibration) runMutants(ctx context.Context) error {
	if c.list {
		mutants, err := c.mutation.List()
		for i := range mutants {
			fmt.Fprintln(c.stdout, &mutants[i])
		}
		return err
	}
	trials, err := calibrate.Mutants(ctx, c.Options, c.mutation)
	if len(trials) == 0 {
		return cmp.Or(err, errors.New("nothing was measured: no mutant was tried"))
	}
	fmt.Fprintln(c.Progress)
	err = errors.Join(err, c.print(trials, func(w io.Writer) error { return registry.WriteTrials(w, trials) }))
	missed := func(t registry.Trial) bool { return t.Verdict == registry.Survived || t.Verdict == registry.Unreached }
	return failIf(slices.ContainsFunc(trials, missed), err)
}

func (c *calibration) runHardened(ctx context.Context) error {
	d, err := calibrate.Hardened(ctx, c.Options)
	if err != nil {
		return fmt.Errorf("hardened mode: %w", err)
	}
	return failIf(len(d.Missed) > 0, c.print(d, d.WriteText))
}

func (c *calibration) runBaseline(ctx context.Context, faults []registry.Fault) error {
	h, err := calibrate.Baseline(ctx, c.Options, faults)
	if h == nil {
		return err
	}
	switch err = errors.Join(err, c.print(h, h.WriteText)); {
	case h.TooMany():
		return exit.Failed(err)
	case h.Differing == 0:
		return errors.Join(errors.New("nothing was measured: no case differed, so the generated baseline is empty; select more with --cases"), err)
	case h.Caught == 0:
		return errors.Join(errors.New("nothing was measured: the cases caught none of the faults; select others from slotdiff calibrate --list"), err)
	}
	return err
}

func listFaults(w io.Writer, faults []registry.Fault) error {
	tw := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	for i := range faults {
		f := &faults[i]
		doc := f.Doc
		if f.Origin == registry.RealBug {
			doc += " (" + f.Reference + ")"
		}
		fmt.Fprintf(tw, "%s\t%s\t%s\t%s\t%s\n", f.Row(), f.State, f.Layer(), f.Name, doc)
	}
	return tw.Flush()
}
