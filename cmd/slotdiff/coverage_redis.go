package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/slotdiff/slotdiff/app/coverage/rediscov"
	"github.com/slotdiff/slotdiff/app/running"
	"github.com/slotdiff/slotdiff/app/setup/exit"
	"github.com/slotdiff/slotdiff/app/setup/reporting"
	"github.com/slotdiff/slotdiff/app/setup/selection"
	"github.com/slotdiff/slotdiff/app/setup/servers"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/harness/verdict"
	verdictoutcome "github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// redisCoverage holds the flags of coverage redis.
type redisCoverage struct {
	suite                                   running.Options
	dir                                     string
	add, reportOnly, asJSON, verbose, check bool
}

func coverageRedisCommand() *cobra.Command {
	c := redisCoverage{suite: running.Options{
		Servers: servers.Flags{Target: gate.DefaultTarget}, Rules: gate.Options{Mode: verdict.Strict}, Seed: 1,
		Output: reporting.Options{Dir: evidence.DefaultDir, Format: "text"},
	}}
	cmd := &cobra.Command{
		Use:   "redis [PATTERN...]",
		Short: "Measure how much of Redis's cluster code the cases run",
		Long: `Builds Debian's source package of ` + rediscov.Redis.String() + ` with gcov, runs the matching cases
with it as the reference, and prints the lines, branches and functions that ran, by file and
by anchor. The build is cached. It needs Linux, apt, gcc, g++ and make.

The instrumented server stays in --dir, and counts whenever slotdiff runs it. To measure
a fuzzer, give it --oracle process:DIR/redis-server, then use --report-only.

The exit code is that of the run.

` + patternHelp,
		Example: `slotdiff coverage redis --check
  slotdiff coverage redis --add -v my.case`,
		ValidArgsFunction: completeCases,
		RunE:              c.run,
	}
	f := cmd.Flags()
	f.StringVar(&c.dir, "dir", "artifacts/coverage", "`directory` for the instrumented server and its counters")
	f.BoolVar(&c.add, "add", false, "add to the counters of the last measurement")
	f.BoolVar(&c.reportOnly, "report-only", false, "report the counters without running any case")
	jsonFlag(f, &c.asJSON)
	f.BoolVarP(&c.verbose, "verbose", "v", false, "list the lines and branches that did not run")
	f.BoolVar(&c.check, "check", false, "exit with 1 if a function that an anchor names did not run")
	f.IntVar(&c.suite.Parallel, "parallel", 0, "cases to run in parallel; 0 picks a number")
	f.StringVar(&c.suite.Shard, "shard", "", "run shard `i/n` of the selected cases; combine them with --add")
	retryFlags(f, &c.suite.Rules)
	return cmd
}

func (c *redisCoverage) run(cmd *cobra.Command, patterns []string) error {
	dir := rediscov.Dir(c.dir)
	if c.reportOnly && len(patterns) > 0 {
		return errors.New("--report-only runs no cases, so it takes no pattern")
	}
	if c.add || c.reportOnly {
		if err := dir.Check(); err != nil {
			return err
		}
	}
	var outcome error
	if !c.reportOnly {
		// The coverage counters are valid even if the run has found differences, but not if it did not finish.
		if outcome = c.runCases(cmd, dir, patterns); exit.Code(outcome) == verdictoutcome.ExitNothing || exit.IsOfRerun(outcome) {
			return outcome
		}
	}
	if err := c.report(cmd.Context(), cmd.OutOrStdout(), dir); err != nil {
		return err
	}
	return outcome
}

// runCases builds the instrumented Redis, and runs the cases with it as the reference. The run prints to standard error, so that standard output has
// only the coverage report.
func (c *redisCoverage) runCases(cmd *cobra.Command, dir rediscov.Dir, patterns []string) error {
	cases, err := selection.Cases(patterns)
	if err != nil {
		return err
	}
	c.suite.Servers.Oracle = "process:" + dir.Server()
	if err := c.suite.Check(); err != nil {
		return err
	}
	if err := c.suite.Output.Prepare(); err != nil { // before the build, which takes minutes
		return err
	}
	if !c.add {
		build, err := rediscov.Build(cmd.Context(), reporting.Lines(cmd.ErrOrStderr()))
		if err != nil {
			return err
		}
		if err := dir.Install(build); err != nil {
			return fmt.Errorf("--dir: %w", err)
		}
	}
	o := invokedAs(cmd, c.suite)
	o.Command, o.Output.Stdout = "run", o.Output.Stderr
	return running.Run(cmd.Context(), o, running.Request{Given: &running.Given{Cases: cases}})
}

func (c *redisCoverage) report(ctx context.Context, w io.Writer, dir rediscov.Dir) error {
	r, err := dir.Report(ctx)
	if err != nil {
		return err
	}
	if c.asJSON {
		err = printJSON(w, r)
	} else {
		err = r.WriteText(w, c.verbose)
	}
	if idle := r.IdleAnchorFunctions(); err == nil && c.check && len(idle) > 0 {
		return exit.Failed(fmt.Errorf("these functions never ran: %s", strings.Join(idle, ", ")))
	}
	return err
}
