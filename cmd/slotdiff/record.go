package main

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/slotdiff/slotdiff/app/recording"
	"github.com/slotdiff/slotdiff/app/setup/exit"
	"github.com/slotdiff/slotdiff/app/setup/reporting"
	"github.com/slotdiff/slotdiff/app/setup/selection"
	"github.com/slotdiff/slotdiff/app/setup/servers"
	"github.com/slotdiff/slotdiff/app/setup/vocabulary"
	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/safetext"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/process"
)

func recordCommand() *cobra.Command {
	var server, answers string
	var job recording.Job
	cmd := &cobra.Command{
		Use:   "record PATTERN...",
		Short: "Write the answers of real Redis into a case",
		Long: `Runs the cases on Redis alone, writes its answers into the case files, and prints the
diff for review. Steps and the conditions of waits are never changed. Built-in cases can only be
recorded in a checkout.

A case whose answers change is run several times. If Redis's answers vary, the file is
left as it is, and record names each such step with the mask or wait that would help.

For a case from slotdiff import, record also says whether Redis gives the answers that the bug
report shows. It exits with 2 if the cluster in the case does not match the one in the report.

With --answers the cases are left unchanged. The answers in which another server differs
are saved in a separate directory, for run --oracle recorded:DIR. Each case runs on two
instances and then against its new answers, and only answers that are stable are recorded.

A case about what only another server does names it in its header, as "reference: valkey",
and is recorded from that server. Nothing is ever recorded from the bundled node.

` + patternHelp,
		Example: `slotdiff record redirect/moved_after_claim
  slotdiff record '*/*' --oracle debian:valkey@9 --answers answers/valkey`,
		Args:              cobra.MinimumNArgs(1),
		ValidArgsFunction: completeCases,
		RunE: func(cmd *cobra.Command, args []string) error {
			if job.Times < 1 {
				return fmt.Errorf("--times %d: want 1 or more", job.Times)
			}
			list, err := selection.Cases(args)
			if err != nil {
				return err
			}
			ctx, err := servers.Isolate(cmd.Context(), list, cmd.ErrOrStderr(), server)
			if err != nil {
				return err
			}
			job.Out, job.Warn = safetext.Writer{W: cmd.OutOrStdout()}, reporting.Lines(cmd.ErrOrStderr())
			chosen, err := gate.OpenSpec(ctx, "--oracle", server, process.Extras{Progress: job.Warn})
			if err != nil {
				return err
			}
			if chosen.Recorded() {
				return errors.New("record: needs real Redis. " + strings.Join(chosen.Why, "\n"))
			}
			defer chosen.Driver.Close()
			if err := checkReference(list, answers, chosen.Driver.Identity()); err != nil {
				return err
			}
			if job.Redis = chosen.Driver; answers != "" {
				return job.SaveAnswers(ctx, vocabulary.Extend(ctx, job.Redis, job.Redis, list), answers)
			}
			if err := job.Rewrite(ctx, list); err != nil {
				return exit.Undecided(err)
			}
			return nil
		},
	}
	cmd.Flags().StringVar(&server, "oracle", "auto", "the server to record from")
	cmd.Flags().Uint64Var(&job.Seed, "seed", 1, "seed for the ids of nodes and scripted peers")
	cmd.Flags().IntVar(&job.Parallel, "parallel", 0, "cases to record in parallel; 0 picks a number for the machine and the servers")
	cmd.Flags().IntVar(&job.Times, "times", 5, "runs that must give the same answers")
	cmd.Flags().BoolVar(&job.Mask, "mask", false, "write <number> or <any> in place of what varies")
	cmd.Flags().BoolVar(&job.DryRun, "dry-run", false, "print the diff without changing any file")
	cmd.Flags().StringVar(&answers, "answers", "", "save another server's answers in this `directory` and leave the cases unchanged")
	return cmd
}

// checkReference returns an error if the answers of the server that id identifies must not be saved where the flags say. The built-in cases take
// only the answers of the release that they were recorded from, and dir, the value of --answers, takes only the answers of another server.
func checkReference(list []*scenario.Case, dir string, id oracle.Identity) error {
	recorded := oracle.RecordedRelease()
	if dir != "" && id.SameRelease(recorded) {
		return fmt.Errorf("--answers: the cases already contain the answers of %s; name another server with --oracle", id.Short())
	}
	if dir != "" {
		return nil
	}
	for _, c := range list {
		if err := runner.CheckRecordable(c, id); err != nil {
			return fmt.Errorf("%s: %w", c.Name(), err)
		}
		if !c.Loose && c.Header.Reference == "" && !id.SameRelease(recorded) {
			return fmt.Errorf("%s: the built-in cases are recorded from %s, not from %s; save its answers with --answers DIR",
				c.Name(), recorded.Short(), id.Short())
		}
	}
	return nil
}
