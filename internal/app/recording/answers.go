package recording

import (
	"context"
	"fmt"
	"slices"

	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/witness"
	"github.com/slotdiff/slotdiff/internal/harness/feature"
	"github.com/slotdiff/slotdiff/internal/harness/panel"
)

// SaveAnswers records the answers of a server other than the one that the cases come from into the set in dir.
func (j *Job) SaveAnswers(ctx context.Context, cases []*scenario.Case, dir string) error {
	id := j.Redis.Identity()
	set, err := witness.Load(dir, id.Short())
	if err != nil {
		return fmt.Errorf("--answers: %w", err)
	}
	server, err := feature.Probe(ctx, j.Redis, nil)
	if err != nil {
		return fmt.Errorf("probing %s: %w", id.Short(), err)
	}
	set.Lacks = (server.Lacks & feature.Commands).String()
	files := slices.DeleteFunc(scenario.Files(cases), func(c *scenario.Case) bool {
		return c.Header.Reference != "" || c.Header.OwnAnswers // their own blocks are all that counts
	})
	err = j.record(ctx, set, files)
	if err == nil {
		err = j.verify(ctx, set, files)
	}
	if err != nil {
		return err
	}
	if !j.DryRun {
		if err := set.Save(dir); err != nil {
			return fmt.Errorf("--answers: %w", err)
		}
	}
	j.reportAnswers(set, files)
	return nil
}

// record runs the cases on two instances. Those that a busy machine may have cut short run again when the others are done.
func (j *Job) record(ctx context.Context, set *witness.Set, files []*scenario.Case) error {
	marked := make([]*scenario.Case, len(files))
	for i, c := range files {
		marked[i] = set.MarkVarying(c)
	}
	for range 2 {
		var unsure, unsureMarked []*scenario.Case
		err := runner.RecordUpTo(ctx, marked, runner.Config{Oracle: j.Redis, Seed: j.Seed}, j.parallel(),
			func(i int, answers map[int][]string, end panel.End) {
				set.PutUpTo(files[i], answers, end)
				if end.MayBeNoise() && end.Step != marked[i].UnrecordedFrom {
					unsure, unsureMarked = append(unsure, files[i]), append(unsureMarked, marked[i])
				}
			})
		if err != nil {
			return err
		}
		files, marked = unsure, unsureMarked
	}
	return nil
}

// secondChances is how often a case that has failed its verification runs again. It varies if it fails once more; a single failure may be
// the machine's.
const secondChances = 4

// verify runs the server against its new answers, as a target would be. Two runs have already agreed. A wait that ran out during the
// recording now ends at once, so later steps can come out differently.
func (j *Job) verify(ctx context.Context, set *witness.Set, files []*scenario.Case) error {
	differing := slices.DeleteFunc(slices.Clone(files), func(c *scenario.Case) bool { return len(set.Recording(c).Answers) == 0 })
	var doubted []*scenario.Case
	j.replay(ctx, set, slices.Repeat(differing, max(0, j.Times-2)), func(c *scenario.Case, end panel.End) {
		if !end.MayBeNoise() {
			set.Truncate(c, end)
		} else if !slices.Contains(doubted, c) {
			doubted = append(doubted, c)
		}
	})
	j.replay(ctx, set, slices.Repeat(doubted, secondChances), set.Truncate)
	return ctx.Err()
}

// replay runs the server against the set, and calls failed for each run that contradicts it.
func (j *Job) replay(ctx context.Context, set *witness.Set, files []*scenario.Case, failed func(*scenario.Case, panel.End)) {
	laid := make([]*scenario.Case, len(files))
	for i, c := range files {
		laid[i] = set.Lay(c)
	}
	cfg := runner.Config{Target: j.Redis, Seed: j.Seed, Mode: runner.Strict}
	for i, r := range runner.RunAll(ctx, laid, cfg, j.parallel(), runner.Events{}) {
		if r != nil && r.Verdict != verdict.Pass && r.Verdict != verdict.Skip {
			failed(files[i], runner.EndOf(laid[i], r))
		}
	}
}

func (j *Job) reportAnswers(set *witness.Set, files []*scenario.Case) {
	var same, differ, steps int
	var partial []string
	for _, c := range files {
		switch r := set.Recording(c); {
		case r.End.Step != 0:
			partial = append(partial, fmt.Sprintf("%s from step %d: %s", c.Name(), r.End.Step, r.End.Reason))
		case len(r.Answers) == 0:
			same++
		default:
			differ++
			steps += len(r.Answers)
		}
	}
	slices.Sort(partial)
	for _, line := range partial {
		fmt.Fprintln(j.Out, "not recorded", line)
	}
	fmt.Fprintf(j.Out, "%s: %d cases as recorded, %d with other answers to %d steps, %d not recorded to the end\n",
		j.Redis.Identity(), same, differ, steps, len(partial))
}
