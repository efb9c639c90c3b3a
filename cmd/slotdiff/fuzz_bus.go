package main

import (
	"context"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/packets"
)

func fuzzBusCommand() *cobra.Command {
	lanes := 0
	return campaignCommand(campaignUse{
		name:  "bus",
		short: "Send mutated cluster-bus packets to both sides",
		long: `Sends the same cluster-bus packets to Redis and to the target, with structure-aware
mutations of every header field, gossip entry and extension. Packets come from every kind
of sender, and are sent whole, split, concatenated or repeated. Compares which links stay
open, the packets sent back, the cluster state, and whether each node can restart from its
own nodes.conf.`,
		example: "slotdiff fuzz bus --seed 1 --duration 60s",
		flags: func(f *pflag.FlagSet) {
			f.IntVar(&lanes, "lanes", packets.DefaultLanes, "node pairs to fuzz in parallel")
		},
		engine: func(_ context.Context, env campaign.Env) (campaign.Engine, error) { return packets.New(env, lanes) },
	})
}
