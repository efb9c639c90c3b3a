package main

import (
	"errors"
	"slices"

	"github.com/spf13/cobra"

	"github.com/slotdiff/slotdiff/app/doctor"
	"github.com/slotdiff/slotdiff/app/setup/reporting"
	"github.com/slotdiff/slotdiff/app/setup/selection"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/safetext"
	"github.com/slotdiff/slotdiff/internal/transport"
)

func doctorCommand() *cobra.Command {
	var target string
	var flags gate.Options
	cmd := &cobra.Command{
		Use:   "doctor",
		Short: "Find out what the target supports, and what to run next",
		Long: `Starts your server (the target) and checks which commands and features it has. Then it
builds each kind of cluster that the test cases need. Prints which features the target has, which
clusters it cannot form, how many cases can run, and the next command. It needs no Redis, compares
nothing, and exits with 0 if the target could be probed. Like run, it resets a server that is given
as addr:, and refuses one that is in use.`,
		Example: `slotdiff doctor --target "cmd:./my-server --port {port}"`,
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			if err := flags.Check(); err != nil {
				return err
			}
			say := reporting.Lines(cmd.ErrOrStderr())
			progress := doctor.NewProgress(say)
			defer progress.Stop()
			ctx := progress.Watching(cmd.Context())
			progress.Stage("starting and probing the target")
			cases, _, err := selection.Valid(nil, scenario.MixesListed)
			if err != nil {
				return err
			}
			rules, err := gate.New(flags)
			if err != nil {
				return err
			}
			s, err := rules.Open(ctx, gate.Servers{Oracle: gate.Recorded, Target: target, Progress: say})
			if err != nil {
				return err
			}
			defer func() { err = errors.Join(err, s.Close()) }()
			run := func(more ...string) string {
				words := append([]string{"run", "--target", target}, flags.FeatureWords()...)
				return evidence.CommandLine(slices.Concat(words, transport.Flags(cmd.Context()), more)...)
			}
			cfg := runner.Config{Target: s.Target, Probed: s.Probed, Pace: s.Pace}
			return doctor.Write(ctx, safetext.Writer{W: cmd.OutOrStdout()}, cfg, cases, run, progress)
		},
	}
	cmd.Flags().StringVar(&target, "target", gate.DefaultTarget, "the server under test")
	featureFlags(cmd.Flags(), &flags)
	return cmd
}
