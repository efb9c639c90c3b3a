package main

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/harness/baseline"
	"github.com/slotdiff/slotdiff/internal/harness/feature"
	"github.com/slotdiff/slotdiff/internal/harness/gate"
)

// gateFlags are the rules of a run: what it accepts, what it retries, and how it treats a target that lacks parts of Redis. Each command
// adds the flags that it supports; the other rules stay zero.
type gateFlags struct{ gate.Options }

func (g *gateFlags) baselineFlag(f *pflag.FlagSet) {
	f.StringArrayVar(&g.Baselines, "baseline", nil,
		"accept the differences in this `file`, or in a built-in list such as valkey-9.1 (repeatable)")
}

func (g *gateFlags) newFlag(f *pflag.FlagSet) {
	f.BoolVar(&g.New, "new", false, "compare two builds, and do not fail for a bug that the reference has too")
}

func (g *gateFlags) additionsFlag(f *pflag.FlagSet) {
	f.BoolVar(&g.AllowAdditions, "allow-additions", false, "with --new, let new commands, directives and fields pass")
}

func (g *gateFlags) updateFlag(f *pflag.FlagSet) {
	f.BoolVar(&g.Update, "update-baseline", false, "add new differences to the last --baseline file for review")
}

func (g *gateFlags) pruneFlag(f *pflag.FlagSet) {
	f.BoolVar(&g.Prune, "prune-baseline", false, "remove entries that are no longer needed from the --baseline files")
}

func (g *gateFlags) staleFlag(f *pflag.FlagSet) {
	f.BoolVar(&g.FailStale, "fail-stale", false, "exit with 1 if a baseline entry is unused or has expired")
}

func (g *gateFlags) retryFlags(f *pflag.FlagSet) {
	f.IntVar(&g.Retries, "retries", gate.DefaultRetries,
		"retry a failed case up to `N` times, or with --new until the result is clear; a failure that does not reproduce is flaky. 0 disables retries")
	f.BoolVar(&g.FailFlaky, "fail-flaky", false, "count flaky cases as not passed in the exit code")
	alias(f, "again", "retries")
	alias(f, "fail-unsteady", "fail-flaky")
}

func (g *gateFlags) featureFlags(f *pflag.FlagSet) {
	f.StringVar(&g.TopologyHook, "topology-hook", "",
		"shell `command` that gives the target a topology, which it reads as JSON; for servers without Redis's CLUSTER commands")
	f.IntVar(&g.Slowdown, "slowdown", 0,
		"wait `N` times longer than usual before the target counts as silent or hung; 0 picks N from the target's measured speed")
	f.Var(featuresValue{&g.Without}, "without", "treat these `features` as missing, even if the target has them; slotdiff doctor lists their names")
}

// featuresValue is a flag that adds to a set. replay reads it back, to pass it on to a fuzzer.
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

// featureWords returns the flags of featureFlags as they were given, for commands that the user is to run.
func (g *gateFlags) featureWords() (words []string) {
	if g.TopologyHook != "" {
		words = append(words, "--topology-hook", g.TopologyHook)
	}
	if g.Without != 0 {
		words = append(words, "--without", g.Without.String())
	}
	if g.Slowdown != 0 {
		words = append(words, "--slowdown", strconv.Itoa(g.Slowdown))
	}
	return words
}

// baselineWords returns the baselines as flags of a replay command. It leaves out a file that --update-baseline has yet to create, and may
// never write.
func (g *gateFlags) baselineWords() (words []string) {
	for _, name := range g.Baselines {
		if !g.Update || checkBaseline(name) == nil {
			words = append(words, "--baseline", name)
		}
	}
	return words
}

// checkBaseline returns an error unless a name is that of a built-in list or of a valid file.
func checkBaseline(name string) error {
	_, err := baseline.Load([]string{name}, false)
	return err
}

func (g *gateFlags) check() error {
	switch {
	case g.Retries < 0:
		return fmt.Errorf("--retries %d: must not be negative", g.Retries)
	case g.FailFlaky && g.Retries == 0:
		return errors.New("--fail-flaky needs --retries 1 or more")
	case g.Slowdown < 0 || g.Slowdown > 1000:
		return fmt.Errorf("--slowdown %d: want 1 to 1000, or 0 to go by the probe", g.Slowdown)
	case g.AllowAdditions && !g.New:
		return errors.New("--allow-additions compares two builds; add --new")
	case g.Prune && len(g.Baselines) == 0:
		return errors.New("--prune-baseline needs --baseline FILE")
	case g.FailStale && len(g.Baselines) == 0:
		return errors.New("--fail-stale needs --baseline FILE")
	}
	return nil
}
