package main

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/slotdiff/slotdiff/fuzz/swarm"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/fuzz/tracker"
)

// regressionTests are the traces and schedules among the arguments of run.
type regressionTests struct {
	from *cobra.Command
	list []*saved
}

// take returns the other arguments. The folder of a bug or a finding stands for its reproducer, and a collection for those of its fixed bugs.
func (r *regressionTests) take(args []string, o *suiteOptions) (patterns []string, _ error) {
	shard, _ := parseShard(o.shard) // it has been checked
	for _, arg := range args {
		files, err := regressionFiles(arg, o.out)
		if err != nil {
			return nil, err
		}
		for _, file := range files {
			if kind := tracker.KindOfFile(file); kind != tracker.Trace && kind != tracker.Schedule {
				patterns = append(patterns, file)
				continue
			}
			s, err := findSaved([]string{file}, r.from.Flags().Changed("target"))
			if err != nil {
				return nil, err
			}
			if shard.Index == 0 {
				r.list = append(r.list, s)
			}
		}
	}
	return patterns, nil
}

func regressionFiles(arg, out string) (files []string, _ error) {
	folders := tracker.Folders(arg)
	if folders == nil {
		file, err := fileOf(arg, out)
		return []string{file}, err
	}
	for _, folder := range folders {
		if file := tracker.ReproducerIn(folder); file != "" {
			if b, err := tracker.ReadFile(file); err != nil {
				return nil, err
			} else if b.Status == tracker.Fixed {
				files = append(files, file)
			}
		}
	}
	if files == nil {
		return nil, fmt.Errorf("no bug in %s is fixed yet; to run an open one, name its folder", arg)
	}
	return files, nil
}

// parts runs each often enough for its rate. Unless two builds are compared, the reference excuses nothing.
func (r *regressionTests) parts(twoBuilds bool) (all []swarm.Part, problems error) {
	for _, s := range r.list {
		began := time.Now()
		collect := func(err error) error {
			if s.summary == nil || s.summary.ExitCode == verdict.ExitUsage {
				return err
			}
			parts, err := swarm.Parts(s.name()+"/", s.summary, began)
			if len(parts) > 1 && s.summary.ExitCode != verdict.ExitOK { // its other checks are no test that passes
				parts = parts[1:]
			}
			all = append(all, parts...)
			return err
		}
		more := []string{"--fail-fast"}
		if runs, _ := s.bug.Replays(); s.bug.Kind == tracker.Trace {
			more = append(more, "--execs", strconv.Itoa(runs))
		}
		problems = errors.Join(problems, s.runAside(r.from, !twoBuilds, collect, more...))
	}
	return all, problems
}

// name begins the names of its results in a run.
func (s *saved) name() string {
	return "saved/" + strings.Trim(oddInName.ReplaceAllString(cmp.Or(s.bug.ID, s.file), "_"), "_")
}
