package evidence

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/oracle"
)

// PipelineVariable names the pipeline on CI systems that [Pipeline] does not know, and overrides the others.
const PipelineVariable = "SLOTDIFF_PIPELINE"

// Pipeline identifies the CI pipeline that this process belongs to, or is empty. It stays the same when a job is retried.
func Pipeline() string {
	return cmp.Or(os.Getenv(PipelineVariable), os.Getenv("GITHUB_RUN_ID"), os.Getenv("CI_PIPELINE_ID"))
}

// OfPipeline returns the results that belong to this process's pipeline, or all of them outside of one. Results that name no pipeline
// count only if no result names one and the pipeline was not set explicitly: earlier releases wrote such results.
func OfPipeline[T any](results []T, pipelineOf func(T) string) ([]T, error) {
	own := Pipeline()
	labeled := slices.ContainsFunc(results, func(r T) bool { return pipelineOf(r) != "" })
	if own == "" || !labeled && os.Getenv(PipelineVariable) == "" {
		return results, nil
	}
	kept := slices.DeleteFunc(slices.Clone(results), func(r T) bool { return pipelineOf(r) != own })
	if len(kept) == 0 {
		return nil, fmt.Errorf("none of the %d results is from pipeline %s; to merge those of another one, set %s", len(results), own,
			PipelineVariable)
	}
	return kept, nil
}

// current returns the runs that count, from a list that has the newest first. It fails if the newest run of a shard failed to start.
func current(shards []*shard) ([]*shard, error) {
	shards, err := OfPipeline(shards, func(sh *shard) string { return sh.Pipeline })
	if err != nil {
		return nil, err
	}
	var out []*shard
	var errs []error
	seen := map[string]bool{}
	for _, sh := range shards {
		if sh.Error == "" {
			out = append(out, sh)
		} else if !seen[sh.Shard] {
			errs = append(errs, fmt.Errorf("shard %s did not run (%s): %s", sh.Shard, sh.dir, sh.Error))
		}
		seen[sh.Shard] = true
	}
	return out, errors.Join(errs...)
}

// sameBuild reports an error if two runs whose results count may have tested different builds of the target. Within one pipeline the
// executables may differ, because each job may build its own.
func sameBuild(a, b *shard) error {
	build := func(id *oracle.Identity) string {
		if id == nil {
			return ""
		}
		return id.BuildID + " " + id.Digest
	}
	switch {
	case a.Pipeline != b.Pipeline:
		return fmt.Errorf("%s is from pipeline %q and %s from %q: remove the stale results", a.dir, a.Pipeline, b.dir, b.Pipeline)
	case a.Pipeline == "" && build(a.Target) != build(b.Target):
		return fmt.Errorf("%s and %s tested different builds of the target: remove the stale results, or give all shards one %s", a.dir,
			b.dir, PipelineVariable)
	}
	return nil
}

// unfinished reports an error if a run was killed next to the finished ones and none began after it. Its predecessor must not stand in for it.
func unfinished(shards []*shard) error {
	newest := map[string]string{} // the newest run id by directory
	for _, sh := range shards {
		parent := filepath.Dir(sh.dir)
		newest[parent] = max(newest[parent], sh.RunID)
	}
	for _, parent := range sortedKeys(newest) {
		entries, _ := os.ReadDir(parent) // an unreadable directory has no entries
		for _, e := range entries {
			id, partial := strings.CutPrefix(e.Name(), partialPrefix)
			began, rest, _ := strings.Cut(id, "-")
			finished, command, _ := strings.Cut(newest[parent], "-")
			if command, _, _ = strings.Cut(command, "-"); partial && began > finished && strings.HasPrefix(rest, command+"-") {
				return fmt.Errorf("%s is a run that did not finish, and the results next to it are older: run it again, or remove it",
					filepath.Join(parent, e.Name()))
			}
		}
	}
	return nil
}
