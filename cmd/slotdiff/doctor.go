package main

import (
	"errors"

	"github.com/spf13/cobra"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/sides"
	"github.com/slotdiff/slotdiff/internal/base/safetext"
	"github.com/slotdiff/slotdiff/internal/run/doctor"
	"github.com/slotdiff/slotdiff/internal/run/gate"
)

func doctorCommand() *cobra.Command {
	var target string
	var flags gateFlags
	cmd := &cobra.Command{
		Use:   "doctor",
		Short: "Find out what the target supports, and what to run next",
		Long: `Starts the target and probes it, as run does. Prints which features it has, how many
cases each missing feature would unlock, and the next command to run. It needs no Redis,
runs no case, and exits with 0 if the target could be probed. Like run, it resets a server
that is given as addr:, and deletes its data.`,
		Example: `slotdiff doctor --target "cmd:./my-server --port {port}"`,
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			cases, _, err := validCases(nil, scenario.MixesListed)
			if err != nil {
				return err
			}
			rules, err := gate.New(flags.Options)
			if err != nil {
				return err
			}
			s, err := rules.Open(cmd.Context(), sides.Options{Oracle: gate.Recorded, Target: target, Progress: lineWriter(cmd.ErrOrStderr())})
			if err != nil {
				return err
			}
			defer func() { err = errors.Join(err, s.Close()) }()
			run := func(more ...string) string {
				words := append([]string{"run", "--target", target}, flags.featureWords()...)
				return evidence.CommandLine(append(words, more...)...)
			}
			return doctor.Write(safetext.Writer{W: cmd.OutOrStdout()}, s.Target, s.Probed, cases, run)
		},
	}
	cmd.Flags().StringVar(&target, "target", defaultTarget, "the server under test")
	flags.featureFlags(cmd.Flags())
	return cmd
}
