package main

import (
	"context"
	"time"

	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/app/setup/vocabulary"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/cases"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/oracle"
)

// A history is a long generated case of failovers and migrations, and takes up to half a minute. A campaign shorter than historyTime would complete
// no episode that has one, so it gets none. When the fuzzer has a turn in slotdiff fuzz, it need not complete its episode, so half that time is
// enough there. An episode has one history for every mutantsPerHistory mutated cases.
const (
	historyTime       = 45 * time.Second
	mutantsPerHistory = 3
)

func fuzzCasesCommand() *fuzzer {
	batch := 0
	var engine *cases.Engine
	return campaignCommand(campaignUse{
		short: "Run randomly changed test cases on both servers",
		long: `Mutates and splices the steps (commands, packets, fields, values) of cases from the suite
and from a corpus, then runs the mutants on Redis and on the target. This explores states
that a generator rarely reaches.

With a --max-time of 45s or more, it also runs long histories of failovers, replication,
blocked clients and slot migration.`,
		example:  "slotdiff fuzz cases --seed random --max-time 60s",
		parallel: "mutants to run at once (default: depends on the CPU count)",
		flags: func(f *pflag.FlagSet) {
			f.IntVar(&batch, "batch", cases.DefaultBatch, "mutants per episode")
		},
		Name:     "cases",
		Features: feature.All &^ feature.Debug, // Redis itself has DEBUG off by default
		Engine: func(ctx context.Context, env campaign.Env) (_ campaign.Engine, err error) {
			if engine, err = cases.New(env, batch); err == nil {
				vocabulary.AddToHistories(ctx, engine, [2]oracle.Driver{env.Oracle, env.Target}, env.Server.Lacks)
			}
			return engine, err
		},
		Adjust: func(_ campaign.Env, opts *campaign.Options) {
			if opts.Duration >= historyTime || opts.NoSummary && opts.Duration >= historyTime/2 {
				engine.Histories = batch / mutantsPerHistory
			}
		},
	})
}
