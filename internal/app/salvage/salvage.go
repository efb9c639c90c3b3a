// Package salvage finishes the run directory of a worker that the Go runtime has ended, as it does for a panic that no goroutine recovers,
// or that has had no time to shut down after a signal.
// The worker hands its plan and each result to the supervisor as it goes, with [ownbug.Keep]. The supervisor publishes them as a stopped
// run, which --rest-of can continue.
//
// A campaign needs none of this: it writes each finding and its state at once.
package salvage

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/report"
	"github.com/slotdiff/slotdiff/internal/base/ownbug"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
	"github.com/slotdiff/slotdiff/internal/harness/overview"
)

// Plan is what a run is going to do.
type Plan struct {
	// Dir is the run directory under its temporary name.
	Dir  string
	Args []string
	// Cases has one element for each case and mode.
	Cases []Case
	// The other fields are those of [evidence.Summary].
	Shard, Selection      string
	BaselineFormat        int
	Episodes, BusEpisodes *overview.Episodes
}

// Case is a planned run of a case.
type Case struct {
	Name, Mode string
	Steps      int
}

// record is what a worker keeps. Package evidence sends the head of the summary, and each result with its causes.
type record struct {
	Plan   *Plan                 `json:"plan,omitempty"`
	Head   *evidence.Summary     `json:"head,omitempty"`
	Result *evidence.CaseEntry   `json:"result,omitempty"`
	Causes []evidence.CauseEntry `json:"causes,omitempty"`
}

// Announce tells the supervisor the plan for the run directory that was created last.
func Announce(p Plan) { ownbug.Keep(record{Plan: &p}) }

// Publish finishes the directory of the last run in the records of a worker, and returns its name. That is empty if no run was under way.
// stoppedBy is [evidence.Summary].Stopped.
func Publish(records [][]byte, stoppedBy string) (dir string, _ error) {
	sum, plan, err := replay(records)
	if err != nil || sum == nil || plan == nil {
		return "", err
	}
	if _, err := os.Stat(plan.Dir); errors.Is(err, os.ErrNotExist) { // the worker has finished it
		return "", nil
	}
	plan.markRest(sum)
	text, err := json.Marshal(sum)
	if err != nil {
		return "", err
	}
	if err := os.WriteFile(filepath.Join(plan.Dir, "summary.json"), text, 0o644); err != nil {
		return "", err
	}
	opts := evidence.Options{Dir: filepath.Dir(plan.Dir), Args: plan.Args, Render: report.HTML, Markdown: report.Markdown}
	dir, _, err = evidence.MergeWith([]string{plan.Dir}, opts, func(merged *evidence.Summary) {
		merged.Shard, merged.Selection, merged.Episodes, merged.BusEpisodes = plan.Shard, plan.Selection, plan.Episodes, plan.BusEpisodes
		merged.Stopped, merged.ExitCode = stoppedBy, outcome.ExitCode(outcome.Ending{Incomplete: true})
	})
	if err != nil {
		return "", err
	}
	return dir, os.RemoveAll(plan.Dir)
}

// replay returns the summary so far and the plan of the last run. Either may be nil.
func replay(records [][]byte) (sum *evidence.Summary, plan *Plan, _ error) {
	for _, text := range records {
		var r record
		if err := json.Unmarshal(text, &r); err != nil {
			return nil, nil, err
		}
		switch {
		case r.Head != nil:
			sum, plan = r.Head, nil
		case r.Plan != nil:
			plan = r.Plan
		case r.Result != nil && sum != nil:
			sum.Cases, sum.Causes = append(sum.Cases, *r.Result), append(sum.Causes, r.Causes...)
		}
	}
	return sum, plan, nil
}

// markRest makes a summary that of a stopped run, which has left the cases without a result.
func (p *Plan) markRest(sum *evidence.Summary) {
	left := slices.Clone(p.Cases)
	for _, done := range sum.Cases {
		if at := slices.IndexFunc(left, func(c Case) bool { return c.Name == done.Case && c.Mode == done.Mode }); at >= 0 {
			left = slices.Delete(left, at, at+1)
		}
	}
	for _, c := range left {
		sum.NotRun, sum.NotRunSteps = append(sum.NotRun, c.Name), sum.NotRunSteps+c.Steps
	}
	sum.Interrupted, sum.BaselineFormat, sum.Causes = true, p.BaselineFormat, evidence.MergeCauses(sum.Causes)
}
