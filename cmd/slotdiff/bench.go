package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/slotdiff/slotdiff/app/setup/servers"
	"github.com/slotdiff/slotdiff/fuzz/bus"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/commands"
	"github.com/slotdiff/slotdiff/fuzz/hazard/quirks"
	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// benchmark measures the speed of one fuzzer. It compares that with a ceiling: the speed of sending the same bytes over plain sockets.
type benchmark struct {
	name, doc string
	run       func(ctx context.Context, s *gate.Sides, rounds int) ([]reading, error)
}

// reading is one measured speed. goal is the fraction of the ceiling that the rate should reach on two idle cores.
type reading struct {
	what          string
	rate, ceiling float64
	unit          string
	goal          float64
}

var benchmarks = []benchmark{
	{"bus", "fuzz bus with generation, comparison and state checks, against the same traffic from bare sockets", benchBus},
	{"commands", "command pairs of fuzz commands with state checks, against the same bytes over plain sockets", benchCommands},
}

func benchCommand() *cobra.Command {
	var named servers.Flags
	rounds := 3
	check := false
	var names []string
	for _, b := range benchmarks {
		names = append(names, b.name)
	}
	cmd := &cobra.Command{
		Use:   "bench [NAME...]",
		Short: "Measure the speed of the fuzzers and the bundled node",
		Long: "Runs a fuzzer, then sends the same bytes over plain sockets, without generation or analysis. Reports the fuzzer's rate as a " +
			"fraction of that ceiling. The two measurements alternate, so a busy machine slows both. Benchmarks: " +
			strings.Join(names, " ") + ". To measure the bundled node, use bench node.",
		Example: "slotdiff bench commands",
		RunE: func(cmd *cobra.Command, args []string) error {
			for _, a := range args {
				if !slices.Contains(names, a) {
					return fmt.Errorf("bench: unknown benchmark %q; want one of: %s", a, strings.Join(names, " "))
				}
			}
			return bench(cmd, named, args, rounds, check)
		},
	}
	f := cmd.Flags()
	f.StringVar(&named.Oracle, "oracle", gate.DefaultOracle, "the reference server; see slotdiff oracle list")
	f.StringVar(&named.Target, "target", gate.DefaultTarget, "the server under test, such as cmd:./my-server")
	f.IntVar(&rounds, "rounds", rounds, "number of rounds; the median is reported")
	f.BoolVar(&check, "check", false, "fail if a goal is missed")
	cmd.AddCommand(benchNodeCommand())
	return cmd
}

func bench(cmd *cobra.Command, named servers.Flags, names []string, rounds int, check bool) (err error) {
	ctx, stdout := cmd.Context(), safetext.Writer{W: cmd.OutOrStdout()}
	sd, err := named.OpenLive(ctx, cmd.ErrOrStderr())
	if err != nil {
		return fmt.Errorf("bench: %w", err)
	}
	defer func() { err = errors.Join(err, sd.Close()) }()
	fmt.Fprintln(stdout, sd.Details())
	missed := false
	for _, b := range benchmarks {
		if len(names) > 0 && !slices.Contains(names, b.name) {
			continue
		}
		got, err := b.run(ctx, sd, rounds)
		if err != nil {
			return fmt.Errorf("bench %s: %w", b.name, err)
		}
		missed = printReadings(stdout, b, got) || missed
	}
	return failIf(missed && check, nil)
}

// printReadings prints the readings of a benchmark, and reports whether any has missed its goal.
func printReadings(w io.Writer, b benchmark, got []reading) (missed bool) {
	fmt.Fprintf(w, "%s: %s\n", b.name, b.doc)
	for _, r := range got {
		ratio := r.rate / r.ceiling
		note := ""
		if ratio < r.goal {
			note, missed = ", missed", true
		}
		fmt.Fprintf(w, "  %-10s %9.0f %s, %.2f of %.0f (goal %.2f%s)\n", r.what, r.rate, r.unit, ratio, r.ceiling, r.goal, note)
	}
	return missed
}

// benchEpisodes is how many episodes each pair of nodes runs per round.
const benchEpisodes = 6

func benchBus(ctx context.Context, s *gate.Sides, rounds int) ([]reading, error) {
	list, err := quirks.Load()
	if err != nil {
		return nil, err
	}
	e, err := bus.Open(ctx, campaign.Env{Oracle: s.Oracle, Target: s.Target, Quirks: list}, 0)
	if err != nil {
		return nil, err
	}
	speed, err := e.Bench(ctx, 1, rounds, benchEpisodes)
	if err := errors.Join(err, e.Close()); err != nil {
		return nil, err
	}
	return []reading{{"fenced", speed.Packets, speed.Ceiling, "packets/s", 0.85}}, nil
}

func benchCommands(ctx context.Context, s *gate.Sides, rounds int) (out []reading, err error) {
	for _, m := range []struct {
		what     string
		commands int
		lockstep bool
		goal     float64
	}{{"windowed", 100_000, false, 0.7}, {"lockstep", 20_000, true, 0.9}} {
		e := commands.New(commands.Options{Oracle: s.Oracle, Target: s.Target, Commands: m.commands, Lockstep: m.lockstep, ShrinkBudget: -1})
		speed, err := e.Bench(ctx, 1, rounds)
		if err := errors.Join(err, e.Close()); err != nil {
			return nil, err
		}
		out = append(out, reading{m.what, speed.Pairs, speed.Ceiling, "pairs/s", m.goal})
	}
	return out, nil
}
