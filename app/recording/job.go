package recording

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/slotdiff/slotdiff/app/recording/reported"
	"github.com/slotdiff/slotdiff/harness/answer/diff"
	"github.com/slotdiff/slotdiff/harness/catalog"
	"github.com/slotdiff/slotdiff/harness/runner/suite"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/fileutil"
)

// Job records many cases, and reports what it changed.
type Job struct {
	Options
	// Parallel is how many cases are recorded at once. Less than one picks a number for the machine.
	Parallel int
	// DryRun changes no file.
	DryRun bool
	// Out receives the diffs and the totals.
	Out io.Writer
	// Warn receives warnings about the files. It must be safe for concurrent use.
	Warn func(line string)
}

func (j *Job) parallel() int {
	if j.Parallel < 1 {
		return suite.DefaultParallel(j.Redis)
	}
	return j.Parallel
}

// Rewrite records the cases into their files. An error in one case does not stop the others. At the end, each case that was imported from a bug report is
// compared with the report's answers. If they show that the case's cluster is not the report's, the case is still recorded, but Rewrite returns an error.
func (j *Job) Rewrite(ctx context.Context, cases []*scenario.Case) error {
	var (
		mu                 sync.Mutex // guards the counts and Out
		changed, unchanged int
		errs               []error
		checks             []*reported.Result
		group              errgroup.Group
	)
	group.SetLimit(j.parallel())
	for _, c := range scenario.Files(cases) {
		group.Go(func() error {
			changes, check, err := j.rewrite(ctx, c)
			mu.Lock()
			defer mu.Unlock()
			if check != nil {
				checks = append(checks, check)
			}
			switch fmt.Fprint(j.Out, changes); {
			case err != nil:
				errs = append(errs, err)
			case changes == "":
				unchanged++
			default:
				changed++
			}
			return nil
		})
	}
	err := group.Wait()
	fmt.Fprintf(j.Out, "recorded from %s: %d changed, %d unchanged, %d not recorded\n", j.Redis.Identity(), changed, unchanged, len(errs))
	for _, check := range checks {
		if check.Outcome == reported.OtherCluster {
			errs = append(errs, errors.New(check.String()))
		} else {
			fmt.Fprintln(j.Out, check)
		}
	}
	return errors.Join(append(errs, err)...)
}

// rewrite records one case and replaces its file atomically. It returns the diff, and the comparison with the case's report if it has one.
func (j *Job) rewrite(ctx context.Context, c *scenario.Case) (changes string, check *reported.Result, err error) {
	file := catalog.File(c)
	if _, err := os.Stat(file); c.Loose || err != nil {
		file = filepath.FromSlash(c.Path) // a file named on the command line
	}
	before, err := os.ReadFile(file)
	if err != nil {
		return "", nil, fmt.Errorf("record: %w", err)
	}
	for _, e := range scenario.AmbiguousComments(file, before) {
		j.Warn("warning: " + e.Error())
	}
	after, err := Record(ctx, filepath.ToSlash(file), before, j.Options)
	if err != nil {
		return "", nil, err
	}
	recorded, err := scenario.Parse(filepath.ToSlash(file), after)
	if err != nil {
		return "", nil, err
	}
	if changes = diff.Unified(file, file, lines(before), lines(after)); changes != "" && !j.DryRun {
		if err := fileutil.Rewrite(file, after); err != nil {
			return changes, nil, fmt.Errorf("record: %w", err)
		}
	}
	return changes, reported.Check(recorded), nil
}

func lines(text []byte) []string { return strings.Split(strings.TrimSuffix(string(text), "\n"), "\n") }
