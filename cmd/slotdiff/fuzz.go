package main

import "github.com/spf13/cobra"

func fuzzCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:     "fuzz",
		Short:   "Look for differences and crashes that no case covers",
		Example: "slotdiff fuzz schedule --seed 1 --duration 60s",
		Args:    cobra.NoArgs,
		RunE:    func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(fuzzGarbageCommand(), fuzzScheduleCommand(), fuzzCommandsCommand(), fuzzBusCommand(), fuzzCasesCommand(), fuzzCorpusCommand())
	cmd.AddCommand(fuzzClusterCommand())
	return cmd
}
