package main

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/slotdiff/slotdiff/harness/catalog"
	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/oracle"
)

const patternHelp = `A pattern is the name of a case, a glob (redirect/*), or a .case file on disk. It can
also be an id that slotdiff coverage lists: a test scenario (E003), a required behavior (contract
row B03), or a place in Redis's source (anchor A03). The default is all cases.`

// completeCases offers the names of cases to the shell.
func completeCases(_ *cobra.Command, _ []string, prefix string) ([]string, cobra.ShellCompDirective) {
	return catalog.Names(prefix), cobra.ShellCompDirectiveNoFileComp
}

// completeFlags offers the values of the flags that take one of a few words. A shell
// completes the rest, such as paths, by itself.
func completeFlags(cmd *cobra.Command) *cobra.Command {
	var servers []string
	for _, f := range oracle.SpecForms() {
		if !strings.Contains(f.Form, "PRODUCT") {
			word, _, _ := strings.Cut(f.Form, ":")
			word, _, _ = strings.Cut(word, "[")
			servers = append(servers, word+"\t"+f.Means)
		}
	}
	servers = append(servers, "debian:redis@7.0", "debian:redis@8.0", "debian:redis@8.6", "debian:valkey@9", "redis@7.4", "recorded:any")
	for flag, words := range map[string][]string{
		"oracle": servers, "target": servers, "format": {"text", "json", "github"},
		"mode": {verdict.Strict, verdict.Hardened, gate.Both}, "mixes": {string(scenario.MixesListed), string(scenario.MixesAll)},
	} {
		if cmd.Flags().Lookup(flag) == nil {
			continue
		}
		if err := cmd.RegisterFlagCompletionFunc(flag, cobra.FixedCompletions(words, cobra.ShellCompDirectiveNoFileComp)); err != nil {
			panic("completion of --" + flag + ": " + err.Error())
		}
	}
	return cmd
}
