// Package running is the main path of slotdiff: one run of cases, for the commands run, control and replay. [Run] goes through five phases: select,
// open, execute, rule and publish. Each is in the file of its name. The package reads no flag and decides no verdict.
package running

import (
	"context"
	"errors"

	"github.com/slotdiff/slotdiff/app/setup/exit"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/report"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// Run runs the cases of a request, and returns the error that carries the exit code, or nil.
func Run(ctx context.Context, o Options, request Request) (err error) {
	selected, err := Select(ctx, o, request) // the cases, episodes and regression tests
	if err != nil {
		return err
	}
	defer func() { err = selected.withInvalid(ctx, o, err) }()

	ctx, r, err := open(ctx, o, selected) // the baselines, both servers and the run directory
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.close()) }()

	results := execute(ctx, r) // everything that needs a server
	ruled := rule(r, results)  // the summary and its exit code
	return publish(r, results, ruled)
}

// RecordFailure writes a run directory for a shard that failed with err before it could write its own, for example because a server did not start.
// Otherwise merge would take an older result of that shard for the current one. It returns err, with an exit code added if the run is such a shard.
func RecordFailure(ctx context.Context, o Options, err error) error {
	if err == nil || exit.HasCode(err) || o.Shard == "" {
		return err
	}
	ending := outcome.Ending{Incomplete: true}
	dir, unwritten := evidence.Create(evidence.Options{
		Dir: o.Output.Dir, Command: o.Command, Args: o.Args, Seed: o.Seed, Render: report.HTML, Markdown: report.Markdown,
	})
	if unwritten == nil {
		_, _, unwritten = dir.Finish(func(sum *evidence.Summary) {
			sum.Meaning = "The shard failed before it ran any case."
			sum.Shard = o.Shard
			sum.Settings = o.Servers.Settings(ctx, o.Rules)
			sum.Error = err.Error()
			sum.Interrupted = true
			sum.ExitCode = outcome.ExitCode(ending)
		})
	}
	return exit.With(ending, errors.Join(err, unwritten))
}
