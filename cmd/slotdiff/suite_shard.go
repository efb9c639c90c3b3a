package main

import (
	"errors"
	"os"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/report"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// recordFailure writes a result for a shard that failed before it could write one, so that merge does not use an earlier result instead.
// It returns err, marked as recorded.
func (o *suiteOptions) recordFailure(command string, err error) error {
	if _, reported := errors.AsType[*exitError](err); err == nil || reported || o.shard == "" {
		return err
	}
	run, werr := evidence.Create(evidence.Options{
		Dir: o.out, Command: command, Args: os.Args[1:], Seed: o.seed, Render: report.HTML, Markdown: report.Markdown,
	})
	if werr == nil {
		_, _, werr = run.Finish(func(sum *evidence.Summary) {
			sum.Meaning = "The shard failed before it ran any case."
			sum.Shard, sum.Error, sum.Interrupted, sum.ExitCode = o.shard, err.Error(), true, verdict.ExitUsage
		})
	}
	return &exitError{verdict.ExitUsage, errors.Join(err, werr)}
}
