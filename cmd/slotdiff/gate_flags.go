package main

import (
	"strings"

	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
)

// This file has the flags for the rules of a run: what it accepts, what it retries, and how it treats a target that lacks parts of Redis.
// Each command adds the flags that it supports; the other rules stay zero.

func baselineFlag(f *pflag.FlagSet, g *gate.Options) {
	f.StringArrayVar(&g.Baselines, "baseline", nil,
		"accept the differences in this `file`, or in a built-in list such as valkey-9.1 (repeatable)")
}

func newFlag(f *pflag.FlagSet, g *gate.Options) {
	f.BoolVar(&g.New, "new", false, "compare two builds, and do not fail for a bug that the reference has too")
}

func additionsFlag(f *pflag.FlagSet, g *gate.Options) {
	f.BoolVar(&g.AllowAdditions, "allow-additions", false, "with --new, let new commands, directives and fields pass")
}

func updateFlag(f *pflag.FlagSet, g *gate.Options) {
	f.BoolVar(&g.Update, "update-baseline", false, "add new differences to the last --baseline file for review")
}

func pruneFlag(f *pflag.FlagSet, g *gate.Options) {
	f.BoolVar(&g.Prune, "prune-baseline", false, "remove entries that are no longer needed from the --baseline files")
}

func staleFlag(f *pflag.FlagSet, g *gate.Options) {
	f.BoolVar(&g.FailStale, "fail-stale", false, "exit with 1 if a baseline entry is unused or has expired")
}

func retryFlags(f *pflag.FlagSet, g *gate.Options) {
	f.IntVar(&g.Retries, "retries", gate.DefaultRetries,
		"retry a failed case up to `N` times, or with --new until the result is clear; a failure that does not reproduce is flaky. 0 disables retries")
	f.BoolVar(&g.FailFlaky, "fail-flaky", false, "count flaky cases as not passed in the exit code")
}

// clockFlag adds --clock to a command that may run traces or schedules.
func clockFlag(f *pflag.FlagSet, g *gate.Options) {
	f.Var(&g.Clock, "clock", "run all traces and schedules on this `clock`: real or virtual")
}

func featureFlags(f *pflag.FlagSet, g *gate.Options) {
	f.StringVar(&g.TopologyHook, "topology-hook", "",
		"shell `command` that gives the target a topology, which it reads as JSON; for servers without Redis's CLUSTER commands")
	f.IntVar(&g.Slowdown, "slowdown", 0,
		"wait `N` times longer than usual before the target counts as silent or hung; 0 picks N from the target's measured speed")
	f.Var(featuresValue{&g.Without}, "without", "treat these `features` as missing, even if the target has them; slotdiff doctor lists their names")
}

// featuresValue is the flag --without. Each use adds features to the set. replay reads the value back with String, to pass it on to a fuzzer.
type featuresValue struct{ set *feature.Set }

func (featuresValue) Type() string { return "func" }

func (v featuresValue) String() string {
	if v.set == nil || *v.set == 0 {
		return ""
	}
	return v.set.String()
}

func (v featuresValue) Set(names string) error {
	set, err := feature.Parse(strings.Split(names, ",")...)
	*v.set |= set
	return err
}
