package main

import (
	"context"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/cases"
	"github.com/slotdiff/slotdiff/internal/harness/feature"
)

func fuzzCasesCommand() *cobra.Command {
	batch := 0
	return campaignCommand(campaignUse{
		name:  "cases",
		short: "Run mutants of the recorded cases on both sides",
		long: `Mutates and splices the steps (commands, packets, fields, values) of cases from the suite
and from a corpus, then runs the mutants on Redis and on the target. This explores states
that a generator rarely reaches.`,
		example:  "slotdiff fuzz cases --seed 1 --max-time 60s",
		features: feature.All &^ feature.Debug, // Redis itself has DEBUG off by default
		parallel: "mutants to run at once (default: by the processors)",
		hook:     true,
		flags: func(f *pflag.FlagSet) {
			f.IntVar(&batch, "batch", cases.DefaultBatch, "mutants per episode")
		},
		engine: func(_ context.Context, env campaign.Env) (campaign.Engine, error) { return cases.New(env, batch) },
	})
}
