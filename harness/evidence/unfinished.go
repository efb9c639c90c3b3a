package evidence

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/evidence/mark"
)

// This file keeps a merge from passing over a run or a campaign that was killed or stopped, and what that process has seen.

// Key is how [Summary].TakenOver names a run.
func Key(startedUTC, shard string) string { return strings.TrimSpace(startedUTC + " " + shard) }

// CheckUnfinished returns an error for each unfinished directory that none of the results has replaced. It also looks next to the results, because
// a result must not stand in for a later attempt at its shard, nor for one that has seen a failure.
func CheckUnfinished[S Shard](unfinished []string, results []S) (err error) {
	var origins []Origin
	for _, sh := range results {
		origins = append(origins, sh.Origin())
	}
	dirs := slices.Concat(unfinished, otherAttempts(origins))
	for _, dir := range slices.Compact(slices.Sorted(slices.Values(dirs))) {
		m, unreadable := mark.Read(dir)
		if unreadable != nil {
			err = errors.Join(err, unreadable)
			continue
		}
		left := Origin{
			Dir: dir, Shard: m.Shard, Settings: m.Settings, Pipeline: m.Pipeline, Build: m.Build,
			StartedUTC: m.StartedUTC, HasOpenFailures: len(m.Open) > 0,
		}
		isRepeated := slices.ContainsFunc(origins, left.isRepeatedBy)
		switch {
		case origins != nil && left.isOfAnotherPipeline(origins), left.isTakenOver(origins):
		case left.keepsFailures(origins):
			err = errors.Join(err, fmt.Errorf("%s did not finish, and has seen the target fail: repeat its command with %s", dir, flagToContinue(dir)))
		case !isRepeated:
			err = errors.Join(err, fmt.Errorf("%s did not finish, and no later result replaces it: repeat its command with %s", dir, flagToContinue(dir)))
		}
	}
	return err
}

func flagToContinue(dir string) string {
	if strings.HasPrefix(filepath.Base(dir), partialPrefix) {
		return "--rest-of " + dir
	}
	return "--resume " + dir
}

// otherAttempts returns the unfinished directories next to some results that have the command of one of them, and may have its shard.
func otherAttempts(results []Origin) (dirs []string) {
	for _, o := range results {
		entries, _ := os.ReadDir(filepath.Dir(o.Dir)) // an unreadable directory has no entries
		for _, e := range entries {
			dir := filepath.Join(filepath.Dir(o.Dir), e.Name())
			if commandOf(dir) != commandOf(o.Dir) || !IsUnfinished(dir) {
				continue
			}
			if m, err := mark.Read(dir); err != nil || m.Shard == o.Shard {
				dirs = append(dirs, dir)
			}
		}
	}
	return dirs
}

// commandOf returns the command in the name of a directory, such as 20261123T180405Z-run-2.
func commandOf(dir string) string {
	_, rest, _ := strings.Cut(strings.TrimPrefix(filepath.Base(dir), partialPrefix), "-")
	command, _, _ := strings.Cut(rest, "-")
	return command
}

func (o Origin) isOfAnotherPipeline(results []Origin) bool {
	return Pipeline() != "" && o.Pipeline != Pipeline() && !slices.ContainsFunc(results, func(r Origin) bool { return r.Pipeline == o.Pipeline })
}

func (o Origin) isRepeatedBy(r Origin) bool { return r.IsSameJob(o) && r.StartedUTC > o.StartedUTC }

func (o Origin) isTakenOver(results []Origin) bool {
	return slices.ContainsFunc(results, func(r Origin) bool { return slices.Contains(r.TakenOver, Key(o.StartedUTC, o.Shard)) })
}

// keepsFailures reports whether a process has left failures open that still count. A mere repetition does not close them, because a race seldom
// comes twice. They end with a run that takes them over, or with the build that had them.
func (o Origin) keepsFailures(results []Origin) bool {
	isOfNewerBuild := func(r Origin) bool {
		if r.Pipeline != "" || o.Pipeline != "" { // within one pipeline, each job may build its own executable
			return r.Pipeline != o.Pipeline
		}
		return o.Build != "" && r.Build != o.Build
	}
	isOutdated := slices.ContainsFunc(results, func(r Origin) bool { return o.isRepeatedBy(r) && r.Error == "" && isOfNewerBuild(r) })
	return o.HasOpenFailures && !o.isTakenOver(results) && !isOutdated
}

// WithOpenFailures returns the stopped results whose open failures still count.
func WithOpenFailures[S Shard](results []S) (stopped []S) {
	var origins []Origin
	for _, sh := range results {
		origins = append(origins, sh.Origin())
	}
	for i, o := range origins {
		if o.keepsFailures(origins) {
			stopped = append(stopped, results[i])
		}
	}
	return stopped
}
