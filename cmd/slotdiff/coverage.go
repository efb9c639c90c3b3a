package main

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/slotdiff/slotdiff/app/calibrate"
	"github.com/slotdiff/slotdiff/app/setup/exit"
	"github.com/slotdiff/slotdiff/app/setup/selection"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/scenario/contract"
)

func coverageCommand() *cobra.Command {
	var asJSON, verbose, check bool
	var calibrations []string
	cmd := &cobra.Command{
		Use:   "coverage",
		Short: "Show which required behaviors the cases check",
		Long: `Prints the behaviors that slotdiff requires of a server (its contract), with the cases
and tests that check each, and lists the gaps. Given the output of slotdiff calibrate, it also shows
how many injected bugs were caught for each:

  slotdiff calibrate --format json > calibration.json
  slotdiff coverage --calibration calibration.json

If the calibration was sharded, pass the file of every shard.

These figures count the labels of cases. slotdiff coverage redis measures which of Redis's
code the cases really run.`,
		Example: "slotdiff coverage --format json",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			list, err := selection.Cases(nil)
			if err != nil {
				return err
			}
			var tags []contract.Tags
			for _, c := range scenario.Files(list) {
				tags = append(tags, c.Tags())
			}
			m := contract.Coverage(tags)
			var faults []contract.Fault
			for _, name := range calibrations {
				some, err := calibrate.ReadResults(name)
				if err != nil {
					return fmt.Errorf("--calibration: %w", err)
				}
				faults = append(faults, some...)
			}
			if len(faults) > 0 {
				m.Calibrate(faults)
			}
			if asJSON {
				err = m.WriteJSON(cmd.OutOrStdout())
			} else {
				err = m.WriteText(cmd.OutOrStdout(), verbose)
			}
			if missing := m.Uncovered(); err == nil && check && len(missing) > 0 {
				return exit.Failed(fmt.Errorf("coverage: nothing exercises %s", strings.Join(missing, ", ")))
			}
			return err
		},
	}
	cmd.AddCommand(coverageRedisCommand(), coverageCommandsCommand())
	f := cmd.Flags()
	jsonFlag(f, &asJSON)
	f.BoolVarP(&verbose, "verbose", "v", false, "list the cases for each line")
	f.BoolVar(&check, "check", false, "exit with 1 if anything is not covered")
	f.StringArrayVar(&calibrations, "calibration", nil, "`file` with the output of slotdiff calibrate --format json (repeatable)")
	return cmd
}
