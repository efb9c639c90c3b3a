package main

import (
	"flag"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/internal/setuptest"
)

var freeze = flag.Bool("freeze", false, "add the current commands and flags to testdata/flags.txt, before a release")

// Scripts that were written against a release keep working: each of its documented commands and flags is still accepted, with or without a value.
func TestReleasedFlags(t *testing.T) {
	const golden = "testdata/flags.txt"
	text := setuptest.Read(t, golden)
	accepted := map[string]bool{}
	addUsages(accepted, "slotdiff", root())
	for line := range strings.SplitSeq(strings.TrimSpace(string(text)), "\n") {
		if !accepted[line] {
			t.Errorf("%q is no longer accepted", line)
		}
	}
	if *freeze && !t.Failed() {
		setuptest.Write(t, golden, strings.Join(slices.Sorted(maps.Keys(accepted)), "\n")+"\n")
	}
}

// addUsages adds one line for the command, for each of its flags and shorthands, and likewise for its subcommands and their aliases.
func addUsages(usages map[string]bool, path string, cmd *cobra.Command) {
	usages[path] = true
	add := func(f *pflag.Flag) {
		value := " VALUE"
		if f.NoOptDefVal != "" {
			value = ""
		}
		usages[path+" --"+f.Name+value] = true
		if f.Shorthand != "" {
			usages[path+" -"+f.Shorthand+value] = true
		}
	}
	cmd.LocalFlags().VisitAll(add)
	cmd.InheritedFlags().VisitAll(add)
	for _, sub := range cmd.Commands() {
		for _, name := range append([]string{sub.Name()}, sub.Aliases...) {
			addUsages(usages, path+" "+name, sub)
		}
	}
}

// A name has one type in every command that shows it.
func TestOneTypeForEachFlag(t *testing.T) {
	types := map[string]string{}
	var visit func(cmd *cobra.Command)
	visit = func(cmd *cobra.Command) {
		cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
			kind := strings.TrimSuffix(f.Value.Type(), "Slice") // one command may take several of what another takes one of
			if old, seen := types[f.Name]; seen && old != kind {
				t.Errorf("--%s of %s is a %s, elsewhere a %s", f.Name, cmd.CommandPath(), kind, old)
			}
			types[f.Name] = kind
		})
		for _, sub := range cmd.Commands() {
			visit(sub)
		}
	}
	visit(root())
}
