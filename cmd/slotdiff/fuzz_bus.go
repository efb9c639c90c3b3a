package main

import (
	"context"
	"errors"

	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/fuzz/bus"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
)

func fuzzBusCommand() *fuzzer {
	return packetsCommand(campaignUse{
		short: "Send mutated cluster-bus packets to both servers",
		long: `Sends the same cluster-bus packets to Redis and to the target, with structure-aware
mutations of every header field, gossip entry and extension. Packets come from every kind
of sender, and are sent intact, split, concatenated or repeated. Compares which links stay
open, the packets sent back, the cluster state, and whether each node can restart from its
own nodes.conf.

Packets that are unsafe for Redis go to the target alone, which must survive, keep answering and
restart from its own state. To leave some of them out, add a "hold" line to the baseline. With
--control, none of them is sent. With --oracle none, this is fuzz garbage.`,
		example:      "slotdiff fuzz bus --seed random --max-time 60s",
		Name:         "bus",
		SelfChecking: true,
		Features:     feature.Admin | feature.Bus | feature.NodesConf | feature.PubSub,
		Unsuited: func(env campaign.Env) error {
			if env.Server.Lacks.Has(feature.Bus) {
				return errors.New("the target does not speak Redis's bus")
			}
			return nil
		},
	})
}

// packetsCommand returns the command of a fuzzer that sends bus packets: fuzz bus or fuzz garbage.
func packetsCommand(use campaignUse) *fuzzer {
	lanes, generatedOnly := 0, false
	use.flags = func(f *pflag.FlagSet) {
		f.IntVar(&lanes, "parallel", bus.DefaultLanes, "servers of each side to fuzz in parallel")
		f.BoolVar(&generatedOnly, "generated-only", false, "leave out the built-in packets and cases that break Redis")
	}
	var notes []string
	use.LeftOut = func() []string { return notes }
	use.Engine = func(ctx context.Context, env campaign.Env) (campaign.Engine, error) {
		open := bus.Open
		if use.TargetOnly {
			open = bus.OpenGarbage
		}
		e, err := open(ctx, env, lanes)
		if err != nil {
			return nil, err
		}
		e.GeneratedOnly = generatedOnly
		notes = e.Notes()
		return e, nil
	}
	return campaignCommand(use)
}
