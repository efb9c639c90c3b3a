package main

import (
	"context"
	"strings"

	"github.com/slotdiff/slotdiff/app/setup/vocabulary"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/sweep"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/oracle"
)

func fuzzSweepCommand() *fuzzer {
	var leftOut []string
	return campaignCommand(campaignUse{
		short: "Run the test cases with other server settings",
		long: `Runs each test case with a random choice of settings: slot statistics, an append-only
file, host names, a long timeout, keys, functions, users, subscribers, small socket buffers, a
pause, a master or a real replica.

With --new, it also runs cases that are generated from the commands and directives that the two
builds list. It combines directives such as appendonly and maxmemory-policy so that every pair of
values is tried.`,
		example:  "slotdiff fuzz sweep --seed random --max-time 5m",
		parallel: "variants to run at once (default: depends on the CPU count)",
		Name:     "sweep",
		Features: feature.All &^ feature.Debug,
		LeftOut:  func() []string { return leftOut },
		Engine: func(ctx context.Context, env campaign.Env) (campaign.Engine, error) {
			engine, refused, err := sweep.New(ctx, env)
			if refused != nil {
				leftOut = []string{"settings with which a side does not start: " + strings.Join(refused, ", ")}
			}
			if err != nil || env.ReferenceKind != refkind.OtherBuild {
				return engine, err
			}
			reference := referenceOf(env)
			builds := [2]oracle.Driver{env.Oracle, env.Target}
			engine.DrawFrom(vocabulary.ForSweep(ctx, builds, reference.Lacks), reference)
			return engine, nil
		},
	})
}

// referenceOf returns the reference's features, without those that the target lacks. The cases that are generated from the two builds' command tables
// use only these.
func referenceOf(env campaign.Env) feature.Server {
	reference := env.Reference
	reference.Lacks |= env.Server.Lacks
	return reference
}
