package main

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/slotdiff/slotdiff/app/pack"
	"github.com/slotdiff/slotdiff/app/setup/exit"
	"github.com/slotdiff/slotdiff/harness/scenario/contract"
	"github.com/slotdiff/slotdiff/internal/fileutil"
)

func verifyPackCommand() *cobra.Command {
	replay := true
	cmd := &cobra.Command{
		Use:   "verify-pack",
		Short: "Verify and replay the contract's evidence pack",
		Long: `Checks the files in ` + pack.Dir + `: their digests, their schemas, and whether they still match the source. The route cache's
measurements are stale once its code has changed, or the number of cases by
more than a tenth.

It then runs the contract's replay commands and checks in their logs that every unit test
and scenario ran in both modes. Needs a checkout and the go command, but not Redis.`,
		Example: "slotdiff verify-pack --run-replays=false",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if !fileutil.InCheckout() {
				return errors.New("verify-pack: no checkout of slotdiff here; run it in the directory that contains go.mod")
			}
			problems, err := pack.Check(".")
			if err != nil {
				return fmt.Errorf("verify-pack: %w", err)
			}
			w := cmd.OutOrStdout()
			if len(problems) > 0 {
				return exit.Failed(errors.New("verify-pack:\n  " + strings.Join(problems, "\n  ")))
			}
			fmt.Fprintf(w, "%d files are intact and match this source\n", len(contract.PackFiles()))
			if !replay {
				return nil
			}
			for _, line := range contract.ReplayCommands() {
				if err := pack.Replay(cmd.Context(), w, line); err != nil {
					return exit.Failed(fmt.Errorf("verify-pack: %w", err))
				}
			}
			return nil
		},
	}
	cmd.Flags().BoolVar(&replay, "run-replays", replay, "run the replay commands, which compiles every test")
	return cmd
}
