package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/slotdiff/slotdiff/fuzz/bugs"
	"github.com/slotdiff/slotdiff/fuzz/swarm"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/app/fuzzing"
	"github.com/slotdiff/slotdiff/internal/app/replay"
	"github.com/slotdiff/slotdiff/internal/base/lazyre"
	"github.com/slotdiff/slotdiff/internal/harness/gate"
)

// regressionTests are the traces, schedules and bugs among the arguments of run.
type regressionTests struct {
	from *cobra.Command
	list []*saved
	// problems has a line for each record that cannot be read.
	problems []string
}

// take returns the other arguments. The folder of a bug or a finding stands for its reproducer, and a collection for those of its fixed bugs.
func (r *regressionTests) take(args []string, o *suiteOptions) (patterns []string, _ error) {
	shard, _ := parseShard(o.shard) // it has been checked
	for _, arg := range args {
		files, err := r.filesOf(arg, o.out)
		if err != nil {
			return nil, err
		}
		for _, file := range files {
			if kind := bugs.KindOfFile(file); kind != bugs.Trace && kind != bugs.Schedule && !replay.IsOfBug(file) {
				patterns = append(patterns, file)
				continue
			}
			s, err := findSaved([]string{file}, r.from.Flags().Changed("target"))
			if s == nil && err == nil {
				s = &saved{Saved: replay.Saved{File: file}}
				s.Bug, err = bugs.ReadFile(file)
			}
			if err != nil {
				return nil, err
			}
			taken := slices.ContainsFunc(r.list, func(old *saved) bool { return old.File == s.File }) // a duplicate also comes with its bug
			if shard.Index == 0 && !taken {
				r.list = append(r.list, s)
			}
		}
	}
	return patterns, nil
}

func (r *regressionTests) filesOf(arg, out string) ([]string, error) {
	if bugs.IsFolder(arg) {
		if files := bugs.Reproducers(arg); files != nil {
			return files, nil
		}
	}
	if bugs.Folders(arg) == nil {
		file, err := replay.FileOf(arg, out)
		return []string{file}, err
	}
	files, problems := bugs.FixedReproducers(arg)
	if files == nil {
		return nil, cmp.Or(unreadable(problems), fmt.Errorf("no bug in %s is fixed yet; to run an open one, name its folder", arg))
	}
	r.problems = append(r.problems, problems...)
	return files, nil
}

// mixesServers matches the header of a case that needs a live reference.
var mixesServers = lazyre.New(`(?m)^mixes:`)

// needNoReference reports whether there are tests, and the run's own reference would add nothing to them.
func (r *regressionTests) needNoReference() bool {
	return r.list != nil && !slices.ContainsFunc(r.list, func(s *saved) bool { return mixesServers.Match(s.Bug.Text) })
}

// parts runs the tests.
func (r *regressionTests) parts(ctx context.Context, suite *gate.Suite) (all []swarm.Part, problems error) {
	for _, s := range r.list {
		run := r.runFile
		if replay.IsOfBug(s.File) {
			run = r.runBug
		}
		parts, err := run(ctx, suite, s)
		all, problems = append(all, parts...), errors.Join(problems, err)
	}
	return all, errors.Join(problems, unreadable(r.problems))
}

// runBug fails if the target has a bug, whatever the reference does.
func (r *regressionTests) runBug(ctx context.Context, suite *gate.Suite, s *saved) (_ []swarm.Part, err error) {
	began := time.Now()
	s.first = func(ctx context.Context, target bugs.Replayer) (done bool, _ error) {
		if _, err := target.Read(ctx, s.File, s.Bug); err != nil {
			return true, unreadable([]string{err.Error()})
		}
		s.replayed = new(bugs.Replay(ctx, target, s.Bug, bugs.Effort{}))
		return true, ctx.Err()
	}
	if s.fuzzer == nil {
		_, err = s.first(ctx, fuzzing.CaseReplayer(suite))
	} else {
		err = s.runAside(r.from, true, func(err error) error { return err })
	}
	if s.replayed == nil || ctx.Err() != nil {
		return nil, err
	}
	res, failed := replay.AsTest(r.nameOf(s), s.Bug, s.replayed, suite.Baseline, began)
	p := swarm.Part{Result: res}
	if failed != nil {
		p.Input, p.Page = s.Bug.Kind.File(), failed.Described()
		p.Files = map[string][]byte{p.Input: s.Bug.Text}
		p.Private = []int{res.Steps[0].Line} // any stored bug may have shipped
	}
	return []swarm.Part{p}, err
}

// runFile runs a trace or a schedule as a campaign, in which any failure counts. Unless two builds are compared, the reference excuses nothing.
func (r *regressionTests) runFile(_ context.Context, suite *gate.Suite, s *saved) (parts []swarm.Part, err error) {
	began := time.Now()
	collect := func(err error) error {
		if s.summary == nil || s.summary.ExitCode == verdict.ExitUsage {
			return err
		}
		parts, err = swarm.Parts(r.nameOf(s)+"/", s.summary, began)
		if len(parts) > 1 && s.summary.ExitCode != verdict.ExitOK { // its other checks are no test that passes
			parts = parts[1:]
		}
		return err
	}
	more := []string{"--fail-fast"}
	if s.Bug.Kind == bugs.Trace {
		more = append(more, "--execs", strconv.Itoa(s.Bug.Attempts()))
	}
	err = s.runAside(r.from, !suite.Pair, collect, more...)
	return parts, err
}

// nameOf begins the names of a test's results. The id of a bug spells out its trigger, so a public run only numbers the bugs.
func (r *regressionTests) nameOf(s *saved) string {
	if s.Bug.ID != "" && evidence.HidesShipped(os.Getenv(stepSummary) != "") {
		return fmt.Sprintf("saved/bug-%d", slices.Index(r.list, s)+1)
	}
	return "saved/" + strings.Trim(replay.SafeName(cmp.Or(s.Bug.ID, s.File)), "_")
}
