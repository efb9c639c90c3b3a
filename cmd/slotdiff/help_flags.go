package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// flagGroup is a heading in a help text, with the flags that are listed under it.
type flagGroup struct {
	title string
	names []string
}

// flagGroups orders the flags of a command that has many. A flag that is in no group is specific to its command, and is listed in the first group.
var flagGroups = []flagGroup{
	{"Common", []string{"target", "oracle", "new", "profile", "baseline", "update-baseline", "bugs", "max-time", "fail-fast", "verbose"}},
	{"Selection", []string{"failed", "command", "list", "shard", "rest-of", "mixes", "resume", "corpus", "execs", "seed"}},
	{"Verdict", []string{
		"mode", "retries", "without", "allow-additions", "failures-only", "fail-flaky", "fail-stale", "fail-unreached", "base", "control", "max-reduce-time",
	}},
	{"Server", []string{"topology-hook", "tls", "allow-net", "allow-write", "unconfined"}},
	{"Timing", []string{"parallel", "workers", "clock", "pace", "lag", "slowdown", "swarm-episodes", "swarm-time", "bus-episodes"}},
	{"Output", []string{"format", "junit", "out", "coverage", "prune-baseline", "help"}},
}

// manyFlags is the most flags that a help text lists without groups.
const manyFlags = 12

// grouped returns the visible flags of a command, as one set for each heading in [flagGroups]. It returns nil if the command has so few flags that
// its help needs no headings.
func grouped(cmd *cobra.Command) []*pflag.FlagSet {
	sets, count := make([]*pflag.FlagSet, len(flagGroups)), 0
	for i, g := range flagGroups {
		sets[i] = pflag.NewFlagSet(g.title, pflag.ContinueOnError)
		sets[i].SortFlags = false
		for _, name := range g.names {
			if f := cmd.LocalFlags().Lookup(name); f != nil && !f.Hidden {
				sets[i].AddFlag(f)
			}
		}
	}
	cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
		if f.Hidden {
			return
		}
		count++
		if !slices.ContainsFunc(flagGroups, func(g flagGroup) bool { return slices.Contains(g.names, f.Name) }) {
			sets[0].AddFlag(f)
		}
	})
	if count <= manyFlags {
		return nil
	}
	return slices.DeleteFunc(sets, func(s *pflag.FlagSet) bool { return !s.HasFlags() })
}

// isBrief reports whether a help text is to fit on one screen: the command has many flags, and the user asked with --help.
func isBrief(cmd *cobra.Command) bool { return cmd.Flags().Changed("help") && grouped(cmd) != nil }

// description returns what a help text says before the usage. A brief help has only the first paragraph of that.
func description(cmd *cobra.Command) string {
	if isFirstScreen(cmd) {
		return rootHelp
	}
	text := cmd.Long
	if isBrief(cmd) {
		text, _, _ = strings.Cut(text, "\n\n")
	}
	if text == "" {
		return cmd.Short
	}
	return text
}

// usages returns a line of help for each flag. A switch is shown by its name alone, without pflag's "[=true|false]".
func usages(flags *pflag.FlagSet) string {
	shown := pflag.NewFlagSet(flags.Name(), pflag.ContinueOnError)
	shown.SortFlags = flags.SortFlags
	flags.VisitAll(func(f *pflag.Flag) {
		own := *f
		if f.Value.Type() == "bool" {
			own.Value = struct{ pflag.Value }{f.Value} // hides IsBoolFlag
		}
		shown.AddFlag(&own)
	})
	return shown.FlagUsagesWrapped(columns())
}

// flagsHelp returns the flags of a command. A brief help describes the first group, and only names the others.
func flagsHelp(cmd *cobra.Command) string {
	sets := grouped(cmd)
	if sets == nil {
		return "Flags:\n" + usages(cmd.LocalFlags())
	}
	var b strings.Builder
	for i, set := range sets {
		if i > 0 && isBrief(cmd) {
			break
		}
		fmt.Fprintf(&b, "%s flags:\n%s\n", set.Name(), usages(set))
	}
	if !isBrief(cmd) {
		return b.String()
	}
	fmt.Fprintf(&b, "More flags, explained by slotdiff help%s:\n", strings.TrimPrefix(cmd.CommandPath(), cmd.Root().Name()))
	for _, set := range sets[1:] {
		var names []string
		set.VisitAll(func(f *pflag.Flag) { names = append(names, "--"+f.Name) })
		const indent = 13
		list := strings.ReplaceAll(fill(strings.Join(names, " "), columns()-indent), "\n", "\n"+strings.Repeat(" ", indent))
		fmt.Fprintf(&b, "  %-*s%s\n", indent-2, strings.ToLower(set.Name()), list)
	}
	return b.String()
}
