package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/fuzz/garbage"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// leakPackets is how many packets the leak check sends without --execs.
const leakPackets = 1_000_000

func fuzzGarbageCommand() *cobra.Command {
	cmd := packetsCommand(campaignUse{
		name:  "garbage",
		short: "Send mutated packets to one server, without a reference",
		long: `Sends mutated cluster-bus packets to the target alone, and compares nothing. The target
must survive, keep answering and restart from its own state. It needs only a bus port and
an answer to PING, and is restarted as often as necessary.

Without --target, or any other flag of a campaign, it checks the bundled node for leaks:
it sends --execs packets (default 1000000) to the node's core in process or, with
--socket, over loopback. The node must not panic, send an invalid packet, or use more
memory, goroutines or files at the end than after the first tenth of the run.`,
		example: `slotdiff fuzz garbage --target "cmd:./my-server" --duration 10m
slotdiff fuzz garbage --socket --execs 1000000`,
		targetOnly: true,
	})
	socket := cmd.Flags().Bool("socket", false, "leak check: run the whole node, and send over loopback")
	runCampaign := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		fl, other := cmd.Flags(), ""
		cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
			if f.Changed && f.Name != "seed" && f.Name != "execs" && f.Name != "socket" {
				other = f.Name
			}
		})
		switch {
		case other != "" && *socket:
			return fmt.Errorf("fuzz garbage: --socket belongs to the leak check, which does not take --%s; remove one of them", other)
		case other != "":
			return runCampaign(cmd, args)
		}
		o := garbage.Options{Packets: leakPackets}
		o.Seed, _ = fl.GetUint64("seed") // both flags exist
		if fl.Changed("execs") {
			o.Packets, _ = fl.GetUint64("execs")
		}
		return checkLeaks(cmd, o, *socket)
	}
	return cmd
}

// checkLeaks sends packets to the bundled node in this process, and fails if what the process holds grows.
func checkLeaks(cmd *cobra.Command, o garbage.Options, socket bool) error {
	if o.Packets == 0 {
		return &exitError{verdict.ExitUsage, errors.New("fuzz garbage: --execs 0: nothing would be sent")}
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
}
