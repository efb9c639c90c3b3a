package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/app/fuzzphase"
	"github.com/slotdiff/slotdiff/internal/harness/catalog"
	"github.com/slotdiff/slotdiff/internal/harness/profile"
)

func runCommand() *cobra.Command {
	var opt suiteOptions
	var list bool
	var mixes, restOf string
	var profiles, commands []string
	var notTested untested
	var phase fuzzPhases
	var failed failedSelection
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
--new includes it if both builds have TLS. --tls runs any case over TLS.

--failed repeats the cases that failed when they last ran, with the servers and flags of the last
run. Patterns narrow them. A run's directory before the patterns selects that run instead, and
starts the commands that it has recorded.

With --base, or a reference in a checkout of its own, the run lists the changed lines that nothing
ran. That takes a target with a line table, as from cc -g. --changed-since REVISION does the same,
also for builds with gcov, LLVM's coverage or go build -cover. Run slotdiff in the repository.

A trace, a schedule or the folder of a bug runs as a regression test. A collection of fuzz --bugs
stands for its fixed bugs.

` + patternHelp + selectionHelp,
		Example: `slotdiff run --new --oracle cmd:./last-release --target cmd:./my-server
  slotdiff run 'redirect/*' --target cmd:./my-server --baseline baseline.txt`,
		ValidArgsFunction: completeCases,
		PreRunE: func(cmd *cobra.Command, args []string) error {
			if !failed.wanted {
				return nil
			}
			return prefixed("--failed", failed.adopt(cmd, args, &opt))
		},
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			defer func() {
				if !list {
					err = opt.recordFailure(cmd.Name(), err)
				}
			}()
			m := scenario.Mixes(mixes)
			if m != scenario.MixesListed && m != scenario.MixesAll {
				return fmt.Errorf("--mixes %s: want %s or %s", mixes, scenario.MixesListed, scenario.MixesAll)
			}
			if err := opt.checkValues(); err != nil {
				return err
			}
			if notTested.failUnreached && (opt.shard != "" || restOf != "") {
				return errors.New("--fail-unreached needs all its cases in one run; leave out --shard and --rest-of")
			}
			if failed.wanted {
				if args, err = failed.patterns(cmd, args, &opt); err != nil {
					return prefixed("--failed", err)
				}
			}
			regressions := regressionTests{from: cmd}
			patterns, err := regressions.take(args, &opt)
			if err != nil {
				return err
			}
			var live liveSelection
			var cases []*scenario.Case
			var invalid error
			if len(patterns) > 0 || len(args) == 0 {
				live = liveSelection{wanted: opt.gate.New, patterns: patterns, profiles: profiles, commands: commands}
				if cases, invalid, err = live.storedCases(m); err != nil {
					return err
				}
			}
			if cases, err = catalog.Sending(cases, commands); err != nil {
				return prefixed("--command", err)
			}
			cases = opt.ofShard(cases)
			everyProfile := len(args) == 0 && len(profiles) == 0 && len(commands) == 0
			if everyProfile && restOf != "" { // that run has shown whether they apply
				own, err := profileCases(true, true)
				if err != nil {
					return err
				}
				cases, everyProfile = append(cases, own...), false
			}
			if err := phase.choose(cmd.Flags(), &opt, len(args) == 0 && len(profiles) == 0); err != nil {
				return err
			}
			if cases, err = live.notRunIn(restOf, cases, &phase.Plans); err != nil {
				return err
			}
			if list {
				for _, s := range regressions.list {
					fmt.Fprintln(cmd.OutOrStdout(), regressions.nameOf(s))
				}
				return withInvalid(printList(cmd.OutOrStdout(), cases, false), invalid)
			}
			if err := checkOutput(opt.junit, opt.out); err != nil {
				return err
			}
			s := newSession(cmd, opt)
			s.unnamed, s.incomplete = len(args) == 0, invalid != nil
			s.everyProfile, s.live, s.fuzzers = everyProfile, live, phase
			s.untested, s.regressions, s.failed = notTested, regressions, failed
			s.untested.names = everyProfile
			s.partial = failed.wanted || len(commands) > 0
			s.allCases = everyProfile && opt.shard == "" && restOf == "" && m == scenario.MixesListed && invalid == nil
			return withInvalid(opt.recordFailure(cmd.Name(), s.run(cmd.Context(), cases)), invalid)
		},
	}
	opt.flags(cmd.Flags())
	opt.gate.retryFlags(cmd.Flags())
	opt.selection.flags(cmd.Flags())
	cmd.Flags().StringVar(&opt.target, "target", defaultTarget, "the server under test, such as cmd:./my-server")
	opt.gate.newFlag(cmd.Flags())
	opt.gate.additionsFlag(cmd.Flags())
	cmd.Flags().StringVar(&opt.base, "base", "", "the git `revision` of the reference; not needed if it was built in a separate checkout")
	opt.gate.baselineFlag(cmd.Flags())
	opt.gate.staleFlag(cmd.Flags())
	opt.gate.updateFlag(cmd.Flags())
	opt.gate.pruneFlag(cmd.Flags())
	opt.gate.featureFlags(cmd.Flags())
	phase.flag(cmd.Flags())
	notTested.flags(cmd.Flags())
	cmd.Flags().StringSliceVar(&profiles, "profile", nil, "run only the cases of these `profiles`: "+strings.Join(profile.Names(), ", "))
	cmd.Flags().StringVar(&restOf, "rest-of", "", "run only the cases and episodes that the run in this `directory` did not get to")
	cmd.Flags().StringSliceVar(&commands, "command", nil, "run only the cases that send one of these `commands`")
	cmd.Flags().BoolVar(&failed.wanted, "failed", false, "run the cases that failed last time, with the same servers and flags")
	cmd.Flags().BoolVar(&list, "list", false, "list the cases that would run")
	cmd.Flags().StringVar(&mixes, "mixes", string(scenario.MixesListed),
		"mixed clusters to run: listed (those in the case's header) or all (every assignment of servers to nodes)")
	return cmd
}

func controlCommand() *cobra.Command {
	var opt suiteOptions
	cmd := &cobra.Command{
		Use:   "control [PATTERN...]",
		Short: "Run the cases on two Redis instances to measure noise",
		Long: `Works like run, but with a second Redis instance as the target. It must report nothing.
Any difference is a bug in the harness or the case: a varying value that is not masked, a race, or a
wait that is too short.

` + patternHelp + selectionHelp,
		Example:           "slotdiff control --times 10",
		ValidArgsFunction: completeCases,
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			defer func() { err = opt.recordFailure(cmd.Name(), err) }()
			cases, invalid, err := validCases(args, scenario.MixesListed)
			if err != nil {
				return err
			}
			cases = scenario.Files(cases) // without a target, all mixes of a case are the same
			opt.target = ""
			if err := opt.check(); err != nil {
				return err
			}
			cases = opt.ofShard(cases)
			s := newSession(cmd, opt)
			s.unnamed, s.incomplete = len(args) == 0, invalid != nil
			s.control, s.everyProfile = true, len(args) == 0
			return withInvalid(opt.recordFailure(cmd.Name(), s.run(cmd.Context(), cases)), invalid)
		},
	}
	opt.flags(cmd.Flags())
	opt.selection.flags(cmd.Flags())
	cmd.Flags().IntVar(&opt.times, "times", 1, "run every case `N` times")
	return cmd
}

// notRunIn returns the cases that an earlier run, which was stopped, has left, and resumes its episodes. Without a run directory it
// returns them all.
func (l *liveSelection) notRunIn(dir string, cases []*scenario.Case, episodes *fuzzphase.Plans) ([]*scenario.Case, error) {
	if dir == "" {
		return cases, nil
	}
	sum, err := evidence.ReadSummary(dir)
	if err != nil {
		return nil, fmt.Errorf("--rest-of: %w", err)
	}
	episodes.Resume(sum)
	switch onlyEpisodes := len(sum.NotRun) == 0 && fuzzphase.HasLeftEpisodes(sum); {
	case onlyEpisodes && (episodes.Swarm.Searches() || episodes.Bus.Searches()):
		l.wanted = false
		return nil, nil
	case onlyEpisodes:
		return nil, fmt.Errorf("--rest-of %s: that run has left only episodes of the fuzzers; repeat its arguments", dir)
	case len(sum.NotRun) == 0:
		return nil, fmt.Errorf("--rest-of %s: that run got to all its cases", dir)
	}
	cases = slices.DeleteFunc(cases, func(c *scenario.Case) bool { return !slices.Contains(sum.NotRun, c.Name()) })
	if l.rest = sum.NotRun; len(cases) == 0 && !(l.wanted && slices.ContainsFunc(l.rest, isLive)) {
		return nil, fmt.Errorf("--rest-of %s: none of the cases that it left, such as %s, is selected; repeat that run's arguments",
			dir, sum.NotRun[0])
	}
	return cases, nil
}
