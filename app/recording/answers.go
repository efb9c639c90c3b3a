package recording

import (
	"context"
	"fmt"
	"slices"

	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/matrix"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/witness"
	"github.com/slotdiff/slotdiff/harness/witness/panel"
)

// SaveAnswers records the answers of a server into the set of answers in dir. It is for servers other than the one from which the cases' own expected
// blocks were recorded.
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
		return c.Header.Reference != "" || c.Header.OwnAnswers // these cases are always compared with their own expected blocks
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

// record runs the cases on two instances of the server. If they disagree in a sheet's row that was added from the server's own command table, the sheet is
// recorded again, and that row keeps only the types of its replies. Otherwise the recording would end there, and lose the later rows.
func (j *Job) record(ctx context.Context, set *witness.Set, files []*scenario.Case) error {
	for len(files) > 0 {
		marked := make([]*scenario.Case, len(files))
		for i, c := range files {
			marked[i] = set.MarkVarying(c)
		}
		var again []*scenario.Case
		err := runner.RecordUpTo(ctx, marked, runner.Config{Oracle: j.Redis, Seed: j.Seed}, j.parallel(), func(i int, answers map[int][]string, end panel.End) {
			if end.Kind == panel.Varies && keepOnlyTypes(files[i], end.Step) {
				again = append(again, files[i])
			} else {
				set.PutUpTo(files[i], answers, end)
			}
		})
		if err != nil {
			return err
		}
		files = again
	}
	return nil
}

// keepOnlyTypes marks a row with [matrix.Varies], so that only the types of its replies are compared, and reports whether it did. number counts the steps
// from 1. The step must be an added row that is sent and is not marked yet.
func keepOnlyTypes(c *scenario.Case, number int) bool {
	steps := c.StepList()
	if number < 1 || number > len(steps) || !steps[number-1].Added || steps[number-1].Input == nil {
		return false
	}
	r, err := matrix.RowOf(steps[number-1])
	if err != nil || r.Held != "" || r.Has(matrix.Varies) {
		return false
	}
	r.Traits |= matrix.Varies
	steps[number-1].Input = r.Lines()
	return true
}

// verify runs the server as a target against the answers just recorded, and cuts each recording off where a run differs. It runs each case Times-2 times,
// because record has already run it twice. A wait that timed out during the recording now ends at once, so later steps may get other answers.
func (j *Job) verify(ctx context.Context, set *witness.Set, files []*scenario.Case) error {
	var laid []*scenario.Case
	for _, c := range files {
		if len(set.Recording(c).Answers) > 0 {
			laid = append(laid, set.Lay(c))
		}
	}
	laid = slices.Repeat(laid, max(0, j.Times-2))
	cfg := runner.Config{Target: j.Redis, Seed: j.Seed, VariesSeed: true, Mode: verdict.Strict}
	results := runner.RunForRecording(ctx, laid, cfg, j.parallel())
	if ctx.Err() != nil {
		return ctx.Err()
	}
	for i, r := range results {
		if r.Verdict != verdict.Pass && r.Verdict != verdict.Skip {
			set.Truncate(laid[i], runner.EndOf(laid[i], r))
		}
	}
	return nil
}

func (j *Job) reportAnswers(set *witness.Set, files []*scenario.Case) {
	var same, differ, steps int
	var partial []string
	for i, c := range files {
		name := c.Name()
		if slices.ContainsFunc(files[:i], func(earlier *scenario.Case) bool { return earlier.Path == c.Path }) {
			name += " without conf: native"
		}
		switch r := set.Recording(c); {
		case r.End.Step != 0:
			partial = append(partial, fmt.Sprintf("%s from step %d: %s", name, r.End.Step, r.End.Reason))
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
