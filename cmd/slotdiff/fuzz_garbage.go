package main

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/slotdiff/slotdiff/fuzz/garbage"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

func fuzzGarbageCommand() *cobra.Command {
	var o garbage.Options
	var socket bool
	cmd := &cobra.Command{
		Use:   "garbage",
		Short: "Send mutated packets to the bundled node and check for leaks",
		Long: `Sends millions of mutated packets to one bundled node: to its core in process or, with
--socket, to the whole node over loopback. The node must not panic, send an invalid
packet, or use more memory, goroutines or files at the end than after the first tenth of
the run.

Every 20000 packets the node is reset and meets its peers again because, like Redis, it
remembers every node that the packets invent. Exits with 1 if a check fails.`,
		Example: "slotdiff fuzz garbage --execs 10000000\nslotdiff fuzz garbage --socket --execs 1000000",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if o.Packets == 0 {
				return &exitError{verdict.ExitUsage, fmt.Errorf("fuzz garbage: --execs 0: nothing would be sent")}
			}
			o.Sampled = func(s garbage.Sample) { fmt.Fprintln(cmd.OutOrStdout(), s) }
			begun := time.Now()
			run := garbage.InProcess
			if socket {
				run = garbage.Socket
			}
			samples, err := run(cmd.Context(), o)
			switch {
			case cmd.Context().Err() != nil:
				return context.Cause(cmd.Context())
			case err == nil:
				err = garbage.Flat(samples)
			}
			if err != nil {
				return &exitError{verdict.ExitDivergence, err}
			}
			fmt.Fprintf(cmd.OutOrStdout(), "%d packets in %s, and nothing grew\n", o.Packets, time.Since(begun).Round(time.Second))
			return nil
		},
	}
	fl := cmd.Flags()
	fl.Uint64Var(&o.Seed, "seed", 1, "random seed")
	fl.Uint64Var(&o.Packets, "execs", 1_000_000, "number of packets")
	fl.BoolVar(&socket, "socket", false, "run the whole node, and send over loopback")
	return cmd
}
