package main

import (
	"context"
	"fmt"
	"os"
	"slices"

	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/app/replay"
	"github.com/slotdiff/slotdiff/app/setup/exit"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/schedule"
	"github.com/slotdiff/slotdiff/fuzz/sim"
)

// scheduleFuzz holds the flags of fuzz schedule.
type scheduleFuzz struct {
	schedule.Engine
	replay, trace, fault string
	traceFile            *os.File
}

func fuzzScheduleCommand() *fuzzer {
	f := &scheduleFuzz{}
	return campaignCommand(campaignUse{
		short: "Inject faults into simulated clusters of the bundled node",
		long: `Simulates entire clusters of the bundled node's core on a virtual clock and an
in-memory network. Injects partitions, crashes, clock skew and operator
commands, and checks the protocol's invariants after every step. Each episode is
one cluster and one fault schedule; their seeds count up from --seed.

A schedule that violates an invariant is reduced and saved to a file, which
slotdiff replay runs again. The exit code is then 1, unless --baseline accepts
the violation. No baseline accepts a panic.`,
		help:    "\n\n--shard, --resume and the exit codes work as for the other fuzzers.\nSee docs/dev/testing.md.",
		example: "slotdiff fuzz schedule --seed 1 --max-time 60s --nodes 7",
		flags: func(fl *pflag.FlagSet) {
			fl.IntVar(&f.Nodes, "nodes", schedule.DefaultNodes, "nodes per cluster")
			fl.StringVar(&f.replay, "replay", "", "run only the schedule in this `file`")
			fl.StringVar(&f.fault, "fault", "", "inject the fault with this `name` into the simulated node; see docs/generated/simulator-faults.md")
			fl.StringVar(&f.trace, "trace", "", "with --replay: write every step to this `file`")
		},
		Name:      "schedule",
		InProcess: true,
		Engine: func(_ context.Context, env campaign.Env) (campaign.Engine, error) {
			if env.Bugs.IsStored() { // otherwise a schedule depends only on its seed
				f.Avoid = env.Bugs.Avoidance(f.Name())
			}
			return f, exit.Prefixed("fuzz schedule", f.open())
		},
		Adjust: func(_ campaign.Env, opts *campaign.Options) {
			// --resume compares this text with the one in the saved state, so its wording must not change.
			opts.Corpus = fmt.Sprintf("%d nodes, plant=%s", f.Nodes, f.fault)
			if f.Only != nil {
				opts.Execs, opts.Duration = 1, 0
			}
		},
	})
}

// open checks the flags. With --replay, it also reads the schedule, and creates the file of --trace.
func (f *scheduleFuzz) open() (err error) {
	f.Options.Plant = sim.Fault(f.fault)
	switch {
	case f.fault != "" && !slices.ContainsFunc(sim.Faults(), func(p sim.FaultInfo) bool { return p.Name == f.Options.Plant }):
		return fmt.Errorf("--fault %s: no such fault; docs/generated/simulator-faults.md lists them", f.fault)
	case f.Nodes < 2 || f.Nodes > 1000:
		return fmt.Errorf("--nodes %d: want 2 to 1000", f.Nodes)
	case f.replay == "":
		return nil
	}
	if f.Only, err = replay.ReadSchedule(f.replay); err != nil || f.trace == "" {
		return err
	}
	f.traceFile, err = os.Create(f.trace)
	f.Options.Trace, f.Options.Log = f.traceFile, true
	return err
}

// Close closes the file of --trace, if there is one.
func (f *scheduleFuzz) Close() error {
	if f.traceFile == nil {
		return nil
	}
	return f.traceFile.Close()
}
