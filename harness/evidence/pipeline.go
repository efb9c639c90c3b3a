package evidence

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/internal/ci"
	"github.com/slotdiff/slotdiff/oracle"
)

// Pipeline identifies the CI pipeline that this process belongs to, or is empty. It stays the same when a job is retried.
func Pipeline() string {
	return cmp.Or(os.Getenv(ci.PipelineVariable), os.Getenv("GITHUB_RUN_ID"), os.Getenv("CI_PIPELINE_ID"))
}

// OfPipeline returns the results that belong to this process's pipeline, or all of them outside of one. Results that name no pipeline
// count only if no result names one and the pipeline was not set explicitly.
func OfPipeline[T any](results []T, pipelineOf func(T) string) ([]T, error) {
	own := Pipeline()
	labeled := slices.ContainsFunc(results, func(r T) bool { return pipelineOf(r) != "" })
	if own == "" || !labeled && os.Getenv(ci.PipelineVariable) == "" {
		return results, nil
	}
	kept := slices.DeleteFunc(slices.Clone(results), func(r T) bool { return pipelineOf(r) != own })
	if len(kept) == 0 {
		return nil, fmt.Errorf("none of the %d results is from pipeline %s; to merge those of another one, set %s", len(results), own,
			ci.PipelineVariable)
	}
	return kept, nil
}

// Origin says where the result of a run or a campaign comes from, as far as a merge has to know.
type Origin struct {
	Dir, Shard, Pipeline string
	// Settings is as in [Summary].
	Settings string
	// Error says why the shard has no result, or is empty.
	Error string
	// Build is [Build] of the target.
	Build string
	// Work has the names and values of all else in which shards must agree.
	Work [][2]string
	// StartedUTC and TakenOver are as in [Summary]. HasOpenFailures is set if it was stopped before the judge had ruled on a failure of the target.
	StartedUTC      string
	TakenOver       []string
	HasOpenFailures bool
}

// IsSameJob reports whether two results are attempts at one shard with the same settings, so that the newer may replace the older.
func (o Origin) IsSameJob(other Origin) bool {
	return o.Shard == other.Shard && sameSettings(o.Settings, other.Settings)
}

// sameSettings compares two values of [Summary].Settings. A result that names none goes with any.
func sameSettings(a, b string) bool { return a == b || a == "" || b == "" }

// JoinedSettings returns the settings of a merged result. If its parts have several, no single job can replace it.
func JoinedSettings[S Shard](shards []S) string {
	var all []string
	for _, sh := range shards {
		all = append(all, sh.Origin().Settings)
	}
	slices.Sort(all)
	return strings.Join(slices.Compact(all), "+")
}

// Shard is a result that is merged with others.
type Shard interface{ Origin() Origin }

// Build identifies the executable of a server, which may be nil.
func Build(id *oracle.Identity) string {
	if id == nil {
		return "none"
	}
	return cmp.Or(strings.TrimSpace(id.BuildID+" "+id.Digest), "unknown")
}

// Current returns the results that count, from a list that has the newest first. It fails if the newest result of a shard is an error.
func Current[S Shard](shards []S) (out []S, err error) {
	if len(shards) == 0 {
		return nil, errors.New("no directory was given")
	}
	if shards, err = OfPipeline(shards, func(sh S) string { return sh.Origin().Pipeline }); err != nil {
		return nil, err
	}
	var newer []Origin
	for _, sh := range shards {
		o := sh.Origin()
		if o.Error == "" {
			out = append(out, sh)
		} else if !slices.ContainsFunc(newer, o.IsSameJob) {
			err = errors.Join(err, fmt.Errorf("shard %s did not run (%s): %s", o.Shard, o.Dir, o.Error))
		}
		newer = append(newer, o)
	}
	return out, err
}

// SameWork reports an error if two results are not parts of one run or campaign.
func SameWork(a, b Origin) error {
	for _, x := range a.Work {
		for _, y := range b.Work {
			if x[0] == y[0] && x[1] != y[1] {
				return fmt.Errorf("the %s of %s is %s, but that of %s is %s; merge them separately", x[0], a.Dir, x[1], b.Dir, y[1])
			}
		}
	}
	return nil
}

// SameBuild reports an error if results that count may be of different builds of the target. Within one pipeline the executables may
// differ, because each job may build its own.
func SameBuild[S Shard](shards []S) error {
	a := shards[0].Origin()
	for _, sh := range shards[1:] {
		switch b := sh.Origin(); {
		case a.Pipeline != b.Pipeline:
			return fmt.Errorf("%s is from pipeline %q and %s from %q: remove the stale results", a.Dir, a.Pipeline, b.Dir, b.Pipeline)
		case a.Pipeline == "" && a.Build != b.Build:
			return fmt.Errorf("%s and %s tested different builds of the target: remove the stale results, or give all shards one %s", a.Dir,
				b.Dir, ci.PipelineVariable)
		}
	}
	return nil
}
