package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/leaks"
)

// leakPackets is how many packets the leak check sends without --execs.
const leakPackets = 1_000_000

func fuzzGarbageCommand() *fuzzer {
	cmd := packetsCommand(campaignUse{
		short: "Send mutated packets to one server, without a reference",
		long: `Sends mutated cluster-bus packets to the target alone, and compares nothing. The target
must survive, keep answering and restart from its own state. It needs only a bus port and
an answer to PING, and is restarted as often as necessary. With --new and --oracle, each
failure is tried on that build too, and only new ones count.

Without --target, it tests the bundled node.`,
		example:    `slotdiff fuzz garbage --target "cmd:./my-server" --max-time 10m --seed random`,
		Name:       "garbage",
		TargetOnly: true,
	})
	cmd.MarkFlagsRequiredTogether("new", "oracle")
	return cmd
}

func fuzzLeaksCommand() *fuzzer {
	var cmd *fuzzer
	engine := &leaks.Engine{}
	cmd = campaignCommand(campaignUse{
		short: "Check the bundled node for leaks under mutated packets",
		long: `Sends mutated cluster-bus packets to the bundled node's core, in process. The node must not
panic, send an invalid packet, or use more memory, goroutines or files at the end than after
the first tenth of the run.`,
		help:    "\n\nSee docs/dev/testing.md.",
		example: "slotdiff fuzz leaks --socket --execs 1000000",
		flags: func(f *pflag.FlagSet) {
			f.BoolVar(&engine.Socket, "socket", false, "run the complete node, and send over loopback")
			f.Lookup("execs").Usage = fmt.Sprintf("packets to send (default %d)", leakPackets)
		},
		Name:      "leaks",
		InProcess: true,
		Adjust:    func(_ campaign.Env, opts *campaign.Options) { opts.Execs = 1 },
		Engine:    func(context.Context, campaign.Env) (campaign.Engine, error) { return leakCheck(cmd, engine) },
	})
	return cmd
}

// leakCheck configures the engine of the leak check from a command's flags: --execs sets the number of packets to send.
func leakCheck(cmd *fuzzer, engine *leaks.Engine) (campaign.Engine, error) {
	engine.Packets = leakPackets
	if cmd.Flags().Changed("execs") {
		engine.Packets = cmd.opt.Execs
	}
	if engine.Packets == 0 {
		return nil, errors.New("fuzz leaks: --execs 0: nothing would be sent")
	}
	engine.Progress = cmd.ErrOrStderr()
	return engine, nil
}
