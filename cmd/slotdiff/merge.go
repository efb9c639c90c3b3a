package main

import (
	"github.com/spf13/cobra"

	"github.com/slotdiff/slotdiff/app/merging"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/harness/evidence"
)

func mergeCommand() *cobra.Command {
	var o merging.Options
	var bugsDir string
	cmd := &cobra.Command{
		Use:   "merge DIR...",
		Short: "Merge the results of several shards",
		Long: `Merges the shards of a run or a fuzz campaign into one log.jsonl, summary.json,
summary.md, junit.xml and report.html. Failures with the same cause are grouped across all shards.
The exit code is the same as for an unsharded run.

Each DIR is a run directory or a directory that contains run directories, such as downloaded
CI artifacts. The newest result of each case wins, so you can rerun a shard. If a shard is
missing, the exit code is nonzero.

A single shard cannot know whether a baseline entry is still needed. Pass the same
--baseline to merge to list the entries that no shard used. If the shards ran with
--update-baseline, merge --update-baseline adds what all of them found to one file.

With --bugs, each DIR is the collection of bugs of a shard instead.`,
		Example: "slotdiff merge shards/*",
		Args:    cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if bugsDir != "" {
				return merging.MergeBugs(bugsDir, args, cmd.OutOrStdout())
			}
			o.Args, o.Output = commandLine(), outputOf(cmd, o.Output)
			return merging.Merge(o, args)
		},
	}
	fl := cmd.Flags()
	fl.StringVar(&o.Output.Dir, "out", "",
		"`directory` for the result (default \""+evidence.DefaultDir+"\", for campaigns \""+campaign.DefaultDir+"\")")
	fl.StringVar(&o.Output.JUnit, "junit", "", "also write the JUnit report to this `file`")
	fl.StringVar(&o.Output.Format, "format", "text", "output format: text, json or github")
	fl.StringArrayVar(&o.Rules.Baselines, "baseline", nil, "list the unused entries of this `file` (repeatable)")
	fl.StringVar(&bugsDir, "bugs", "", "merge collections of bugs into this `folder`")
	fl.BoolVarP(&o.Output.Verbose, "verbose", "v", false, "show all counts")
	staleFlag(fl, &o.Rules)
	newFlag(fl, &o.Rules)
	updateFlag(fl, &o.Rules)
	return completeFlags(cmd)
}
