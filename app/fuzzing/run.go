// Package fuzzing runs a campaign in five phases: select, open, execute, save and announce. Package campaign schedules the episodes, and the judge
// rules on their findings while they run.
//
// Invariant: a server's failure is judged even if it keeps the engine from being made.
package fuzzing

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/slotdiff/slotdiff/app/setup/exit"
	"github.com/slotdiff/slotdiff/app/setup/reporting"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/campaign/bugs"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/baseline"
)

// Run runs the campaign of one fuzzer. The summary is nil if none has started. [ExitError] combines both results.
func Run(ctx context.Context, o Options, f Fuzzer) (sum *campaign.Summary, err error) {
	if f.Prepare != nil {
		if err := f.Prepare(ctx); err != nil {
			return nil, exit.Prefixed("fuzz "+f.Name, err)
		}
		defer func() { err = errors.Join(err, f.Release()) }()
	}
	c, err := selectEpisodes(o) // the shard, and the bugs that are known
	if err != nil {
		return nil, exit.Prefixed("fuzz "+f.Name, err)
	}
	defer func() {
		if sum == nil && o.combined == nil {
			err = c.recordFailure(ctx, f.Name, err)
		}
	}()

	unmark, err := c.mark(ctx, f.Name)
	if err != nil {
		return nil, exit.Prefixed("fuzz "+f.Name, err)
	}
	defer func() { err = errors.Join(err, unmark()) }()

	ctx, r, err := open(ctx, c, f) // the baselines, the servers and the seed cases
	if err != nil {
		return nil, exit.Prefixed("fuzz "+f.Name, err)
	}
	defer func() { err = errors.Join(err, r.close()) }()

	if sum, err = execute(ctx, r, f); sum == nil { // the episodes, the rulings, and the summary with its exit code
		return nil, err
	}
	return sum, errors.Join(err, save(r, sum), announce(r, sum))
}

// ExitError returns the error that carries the exit code of a campaign, or nil. Both arguments may be nil.
func ExitError(sum *campaign.Summary, err error) error {
	if sum == nil {
		return err
	}
	return exit.After(sum.ExitCode, err)
}

// selected is the result of the first phase.
type selected struct {
	Options
	shard campaign.Shard
	bugs  *bugs.Collection
	// began is when the command started. The time of --max-time counts from then.
	began time.Time
	// start is nil for a fuzzer of a combined campaign, and rows without --bugs.
	start *campaign.Start
	rows  *triage.RowStore
}

// mark marks the campaign's start, and has the target's failures stored from now on. The caller calls end when the command is over.
func (c *selected) mark(ctx context.Context, engine string) (end func() error, err error) {
	if c.combined != nil {
		c.rows = c.combined.rows
		return func() error { return nil }, nil
	}
	if c.start, err = campaign.Begin(c.Output.Dir, c.Resume, engine, c.Servers.Settings(ctx, c.Rules), c.shard, c.began); err != nil {
		return nil, err
	}
	if c.concludes() {
		c.start.WorkInPrivate()
	}
	c.rows = triage.StoreRows(c.start.Failures(), c.bugs.ForCampaign(), c.Rules.Policy().ReferenceKind)
	return func() error {
		c.rows.Close()
		return c.start.Close(ctx.Err() != nil)
	}, nil
}

// selectEpisodes is the first phase: it checks the flags, and loads the known bugs. Without --bugs, a campaign keeps its collection of bugs in memory
// only.
func selectEpisodes(o Options) (c selected, err error) {
	c = selected{Options: o, began: time.Now()}
	if c.shard, err = o.check(); err != nil {
		return c, err
	}
	switch {
	case o.combined != nil:
		c.bugs = o.combined.bugs
	case o.BugsDir == "":
		c.bugs = bugs.InMemory(o.FailuresOnly)
	case o.Servers.Control:
		return c, errors.New("--control must find nothing; remove --bugs")
	default:
		if c.bugs, err = bugs.Load(o.BugsDir, o.FailuresOnly, o.ReplayOfBug); err != nil {
			return c, fmt.Errorf("--bugs: %w", err)
		}
		return c, reporting.Writable("--bugs", o.BugsDir, true)
	}
	return c, nil
}

// recordFailure writes down why a shard could not start, because merge would otherwise take an older result of that shard for the current one. It returns
// the error to report.
func (c selected) recordFailure(ctx context.Context, engine string, err error) error {
	if err == nil || c.shard.Count == 1 || c.Resume != "" {
		return err
	}
	return errors.Join(err, campaign.RecordFailure(c.Output.Dir, engine, c.Servers.Settings(ctx, c.Rules), c.shard, err))
}

// save is the fourth phase. It stores the judge's rulings for later campaigns: new differences in the baseline (--update-baseline) or in fixtures/versions
// (--learn).
func save(r *opened, sum *campaign.Summary) error {
	if r.setup == nil { // each fuzzer of a combined campaign has already saved its differences
		return nil
	}
	note, err := r.setup.Baseline.WriteFindings()
	if r.Learn {
		var file string
		var n int
		file, n, err = campaign.Learn(baseline.Dir, r.setup.Target, sum.Learnable())
		note = fmt.Sprintf("added %d differences to %s; review each, add its reason, and change new to ok", n, file)
	}
	if err == nil && note != "" {
		fmt.Fprintln(r.Output.Stderr, note)
	}
	return err
}

// announce is the fifth phase. It writes the job summary, and marks the campaign's bugs as reported. The bugs of an
// interrupted campaign stay new, because it may be that nobody reads its summary.
func announce(r *opened, sum *campaign.Summary) error {
	if !r.concludes() {
		return nil
	}
	err := sum.OmitShipped()
	if reporting.HasJobSummary() {
		run, unread := sum.JobSummary()
		err = errors.Join(err, unread, reporting.WriteJobSummary(run))
	}
	if sum.Interrupted {
		return err
	}
	return errors.Join(err, exit.Prefixed("--bugs", r.bugs.Reported()))
}

// concludes reports whether this campaign publishes its own results. It does not if it is part of a combined campaign, or if another command such as
// replay publishes them.
func (o Options) concludes() bool { return o.combined == nil && !o.Quiet }
