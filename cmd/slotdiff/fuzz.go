package main

import "github.com/spf13/cobra"

func fuzzCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:     "fuzz",
		Short:   "Look for differences and crashes that no case covers",
		Example: "slotdiff fuzz commands --target \"cmd:./my-server\" --max-time 10m",
		Args:    cobra.NoArgs,
		RunE:    func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	addGroup(cmd, "Test a server",
		fuzzCommandsCommand(), fuzzCasesCommand(), fuzzSweepCommand(), fuzzBusCommand(), fuzzGarbageCommand(), fuzzClusterCommand())
	addGroup(cmd, "Keep inputs", fuzzCorpusCommand())
	addGroup(cmd, "Test the bundled node", fuzzScheduleCommand(), fuzzLeaksCommand())
	return cmd
}
