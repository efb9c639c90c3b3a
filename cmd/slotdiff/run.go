package main

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/slotdiff/slotdiff/app/replay"
	"github.com/slotdiff/slotdiff/app/running"
	"github.com/slotdiff/slotdiff/app/setup/exit"
	"github.com/slotdiff/slotdiff/app/setup/selection"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/scenario/profile"
)

func runCommand() *cobra.Command {
	var opt running.Options
	var request running.Request
	var list, onlyFailed bool
	cmd := &cobra.Command{
		Use:   "run [PATTERN...]",
		Short: "Run the test cases on both servers, and compare the answers",
		Long: `Runs each test case on your server (the target) and on a reference, Redis by default.
Compares their replies, cluster-bus packets and cluster state.

Each case holds the answers that Redis gave when it was recorded. Without --new, the reference must
give those too. If no reference can be started, the run uses the recorded answers and says so.

slotdiff first checks which features the target has; see slotdiff doctor. Cases that need a missing
feature are not run. Each missing feature fails the run unless it is in the baseline, a file that
lists the differences that you accept.

To gate a server that differs from Redis on purpose, run once with --baseline FILE
--update-baseline and review the new entries in FILE. Later runs with --baseline FILE exit
with 1 only for new differences. Crashes and hangs are never accepted.

Compare a server with its own last build, and add --new to fail only for differences between the
two. If both builds crash or hang, that is listed as inherited. If only the reference does, it is
listed as fixed. Neither fails the run. --oracle recorded:valkey-9.1 and the like need no second
server, and --oracle recorded:any accepts the answers of any real server.

A profile is a group of cases. --profile unsafe sends the packets that break Redis to the target
alone, which must survive, keep answering and restart. --profile fixes demands that known bugs of
Redis are fixed. A default run leaves both out, but with --new it sends the unsafe cases among the
episodes of fuzz bus. --profile valkey has what only Valkey does; a default run includes it if the
reference or the target speaks Valkey's dialect of the bus. --profile tls is about what TLS changes;
--new includes it if both builds have TLS. --tls runs any case over TLS. --profile node has what
only the bundled node does, and fails for a command of the target that no case uses.

--failed repeats the cases that failed when they last ran, with the servers and flags of the last
run. Patterns narrow them. A run's directory before the patterns selects that run instead. Its
commands and hook are started only if you made that run on this machine.

With --base, or a reference in a checkout of its own, the run lists the changed lines that nothing
ran. That takes a target with a line table, as from cc -g. --changed-since REVISION does the same,
also for builds with gcov, LLVM's coverage or go build -cover. Run slotdiff in the repository.

A trace, a schedule or the folder of a bug runs as a regression test. A collection of fuzz --bugs
stands for its fixed bugs.

` + patternHelp + selectionHelp,
		Example: `slotdiff run --new --oracle cmd:./last-release --target cmd:./my-server
  slotdiff run 'redirect/*' --target cmd:./my-server --baseline baseline.txt`,
		ValidArgsFunction: completeCases,
		PreRunE: func(cmd *cobra.Command, args []string) (err error) {
			if onlyFailed {
				request.Failed, err = adoptFailed(cmd, args, &opt)
			}
			return exit.Prefixed("--failed", err)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			o := invokedAs(cmd, opt)
			err := completeRequest(cmd, args, o, &request)
			switch {
			case list && err != nil:
				return err
			case list:
				return printSelection(cmd.Context(), o, request)
			case err == nil:
				err = running.Run(cmd.Context(), o, request)
			}
			return running.RecordFailure(cmd.Context(), o, err)
		},
	}
	runFlags(cmd.Flags(), &opt)
	retryFlags(cmd.Flags(), &opt.Rules)
	shardFlags(cmd.Flags(), &opt)
	cmd.Flags().StringVar(&opt.Servers.Target, "target", gate.DefaultTarget, "the server under test, such as cmd:./my-server")
	newFlag(cmd.Flags(), &opt.Rules)
	additionsFlag(cmd.Flags(), &opt.Rules)
	cmd.Flags().StringVar(&opt.Servers.Base, "base", "", "the git `revision` of the reference; not needed if it was built in a separate checkout")
	baselineFlag(cmd.Flags(), &opt.Rules)
	staleFlag(cmd.Flags(), &opt.Rules)
	updateFlag(cmd.Flags(), &opt.Rules)
	pruneFlag(cmd.Flags(), &opt.Rules)
	featureFlags(cmd.Flags(), &opt.Rules)
	clockFlag(cmd.Flags(), &opt.Rules)
	episodeFlags(cmd.Flags(), &request.Episodes)
	untestedFlags(cmd.Flags(), &opt.Untested)
	cmd.Flags().StringSliceVar(&request.Profiles, "profile", nil, "run only the cases of these `profiles`: "+strings.Join(profile.Names(), ", "))
	cmd.Flags().StringVar(&request.RestOf, "rest-of", "", "run only what the stopped or killed run in this `directory` has left")
	cmd.Flags().StringSliceVar(&request.Commands, "command", nil, "run only the cases that send one of these `commands`")
	cmd.Flags().BoolVar(&onlyFailed, "failed", false, "run the cases that failed last time, with the same servers and flags")
	cmd.Flags().BoolVar(&list, "list", false, "list the cases that would run")
	cmd.Flags().StringVar((*string)(&request.Mixes), "mixes", string(scenario.MixesListed),
		"mixed clusters to run: listed (those in the case's header) or all (every assignment of servers to nodes)")
	return cmd
}

// completeRequest checks the flags of run, and adds the arguments to the request.
func completeRequest(cmd *cobra.Command, args []string, o running.Options, r *running.Request) error {
	if r.Mixes != scenario.MixesListed && r.Mixes != scenario.MixesAll {
		return fmt.Errorf("--mixes %s: want %s or %s", r.Mixes, scenario.MixesListed, scenario.MixesAll)
	}
	if err := o.Check(); err != nil {
		return err
	}
	if o.Untested.FailUnreached && (o.Shard != "" || r.RestOf != "") {
		return errors.New("--fail-unreached needs all its cases in one run; leave out --shard and --rest-of")
	}
	if r.Args = args; r.Failed != nil && r.Failed.Named {
		r.Args = args[1:]
	}
	r.Tests = running.RegressionTests{
		Find: func(file string) (*replay.Saved, error) { return findSaved(cmd, file) },
		RunFuzzer: func(s *replay.Saved, alone bool, collect func(*campaign.Summary) error, more ...string) error {
			return runSavedQuietly(cmd, s, alone, collect, more...)
		},
	}
	return chooseEpisodes(cmd.Flags(), &r.Episodes, o, len(args) == 0 && len(r.Profiles) == 0 && r.Failed == nil)
}

// printSelection lists what a run would select, for run --list.
func printSelection(ctx context.Context, o running.Options, r running.Request) error {
	selected, err := running.Select(ctx, o, r)
	if err != nil {
		return err
	}
	for _, name := range selected.Tests.Names() {
		fmt.Fprintln(o.Output.Stdout, name)
	}
	return selection.WithInvalid(printList(o.Output.Stdout, selected.Cases, false), selected.Invalid)
}

func controlCommand() *cobra.Command {
	var opt running.Options
	cmd := &cobra.Command{
		Use:   "control [PATTERN...]",
		Short: "Run the cases on two Redis instances to measure noise",
		Long: `Works like run, but with a second Redis instance as the target. It must report nothing.
Any difference is a bug in the harness or the case: a varying value that is not masked, a race, or a
wait that is too short.

` + patternHelp + selectionHelp,
		Example:           "slotdiff control --times 10",
		ValidArgsFunction: completeCases,
		RunE: func(cmd *cobra.Command, args []string) error {
			o := invokedAs(cmd, opt)
			o.Servers.Control = true
			err := o.Check()
			if err == nil && len(args) == 1 && scenario.IsFile(args[0]) { // this may be the replay command of a control's finding
				args[0], err = replay.Locate(args[0], notifier(cmd))
			}
			if err == nil {
				err = running.Run(cmd.Context(), o, running.Request{Args: args})
			}
			return running.RecordFailure(cmd.Context(), o, err)
		},
	}
	runFlags(cmd.Flags(), &opt)
	shardFlags(cmd.Flags(), &opt)
	cmd.Flags().IntVar(&opt.Times, "times", 1, "run every case `N` times")
	return cmd
}
