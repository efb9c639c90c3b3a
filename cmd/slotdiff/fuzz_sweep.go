package main

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/cases"
	"github.com/slotdiff/slotdiff/internal/harness/feature"
)

func fuzzSweepCommand() *cobra.Command {
	var cmd *cobra.Command
	cmd = campaignCommand(campaignUse{
		name:  "sweep",
		short: "Run the recorded cases under other settings",
		long: `Runs each case with drawn settings: slot statistics, an append-only file, host names,
extreme timeouts, keys, functions, users, subscribers, small socket buffers, a pause,
a master or a real replica. Where a setting makes the answers depend on timing, the target
runs alone and must survive. The first episodes also try every command with too few and
too many arguments.`,
		example:  "slotdiff fuzz sweep --max-time 5m",
		features: feature.All &^ feature.Debug,
		parallel: "variants to run at once (default: by the processors)",
		engine: func(ctx context.Context, env campaign.Env) (campaign.Engine, error) {
			engine, refused, err := cases.NewSweep(ctx, env)
			if refused != nil {
				fmt.Fprintln(cmd.ErrOrStderr(), "left out, because a side does not start with them:", strings.Join(refused, ", "))
			}
			return engine, err
		},
	})
	return cmd
}
