package main

import (
	"github.com/spf13/cobra"

	"github.com/slotdiff/slotdiff/internal/base/clock"
)

// clockFlag adds --clock to a command that may run traces.
func clockFlag(cmd *cobra.Command) *cobra.Command {
	var choice clock.Choice
	cmd.Flags().Var(&choice, "clock", "run all of the swarm's traces on this `clock`: real or virtual")
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if choice != "" {
			cmd.SetContext(clock.Choose(cmd.Context(), choice))
		}
		return run(cmd, args)
	}
	return cmd
}
