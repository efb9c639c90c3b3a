package main

import (
	"github.com/spf13/cobra"

	"github.com/slotdiff/slotdiff/internal/clock"
)

// clockFlag adds --clock to a command that may run traces or schedules.
func clockFlag(cmd *cobra.Command) *cobra.Command {
	var choice clock.Choice
	cmd.Flags().Var(&choice, "clock", "run all traces and schedules on this `clock`: real or virtual")
	beforeRun(cmd, func() {
		if choice != "" {
			cmd.SetContext(clock.Choose(cmd.Context(), choice))
		}
	})
	return cmd
}
