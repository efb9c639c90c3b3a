package main

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/garbage"
	"github.com/slotdiff/slotdiff/internal/fuzz/simfuzz"
)

// leakPackets is how many packets the leak check sends without --execs.
const leakPackets = 1_000_000

func fuzzGarbageCommand() *cobra.Command {
	leaks := &simfuzz.Leaks{}
	var cmd *cobra.Command
	// Any other flag asks for a campaign against a server, unless --socket says otherwise.
	checksLeaks := func() bool { return leaks.Socket || otherFlag(cmd, "seed", "execs") == "" }
	use := campaignUse{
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
		targetOnly: true, inProcess: checksLeaks,
		adjust: func(_ campaign.Env, opts *campaign.Options) {
			if checksLeaks() {
				opts.Execs = 1
			}
		},
		engine: func(context.Context, campaign.Env) (campaign.Engine, error) {
			if other := otherFlag(cmd, "seed", "execs", "socket", "shard", "resume", "format", "out"); other != "" {
				return nil, fmt.Errorf("fuzz garbage: --socket belongs to the leak check, which does not take --%s; remove one of them", other)
			}
			leaks.Packets = leakPackets
			if cmd.Flags().Changed("execs") {
				leaks.Packets, _ = cmd.Flags().GetUint64("execs") // campaignCommand has defined it
			}
			if leaks.Packets == 0 {
				return nil, errors.New("fuzz garbage: --execs 0: nothing would be sent")
			}
			leaks.Sampled = func(s garbage.Sample) { fmt.Fprintln(cmd.ErrOrStderr(), s) }
			return leaks, nil
		},
	}
	cmd = packetsCommand(use)
	cmd.Flags().BoolVar(&leaks.Socket, "socket", false, "leak check: run the whole node, and send over loopback")
	return cmd
}

// otherFlag returns the name of a flag that was given and is not among names, or "".
func otherFlag(cmd *cobra.Command, names ...string) (other string) {
	cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
		if f.Changed && !slices.Contains(names, f.Name) {
			other = f.Name
		}
	})
	return other
}
