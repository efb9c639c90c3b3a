// Package salvage finishes the run directory of a worker process that has died: of a panic that no goroutine recovered, or of a signal that left no
// time to shut down. While it runs, the worker hands its plan and each result to the supervisor process with [ownbug.Keep]. The supervisor publishes
// those results as a stopped run, which --rest-of can continue.
//
// A campaign needs no salvage, because it writes each finding and its own state to disk at once.
package salvage

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/evidence/overview"
	"github.com/slotdiff/slotdiff/harness/report"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/ownbug"
)

// Plan is what a run is going to do.
type Plan struct {
	// Dir is the run directory under its temporary name.
	Dir  string
	Args []string
	Seal string
	// Cases has one element for each case and mode.
	Cases []Case
	// The remaining fields are copied to the fields of the same names in [evidence.Summary].
	Shard, Selection      string
	Episodes, BusEpisodes *overview.Episodes
}

// Case is a planned run of a case.
type Case struct {
	Name, Mode string
	Steps      int
}

// record is one message from the worker process to its supervisor. [Announce] sends Plan. Package evidence sends Head, the summary at the start of
// a run, and then each Result with its Causes.
type record struct {
	Plan   *Plan                 `json:"plan,omitempty"`
	Head   *evidence.Summary     `json:"head,omitempty"`
	Result *evidence.CaseEntry   `json:"result,omitempty"`
	Causes []evidence.CauseEntry `json:"causes,omitempty"`
}

// Announce tells the supervisor the plan for the run directory that was created last.
func Announce(p Plan) { ownbug.Keep(record{Plan: &p}) }

// Publish finishes the directory of the last run in a worker's records, and returns the directory's name. The name is empty if no run was under way.
// stoppedBy becomes [evidence.Summary].Stopped.
func Publish(records [][]byte, stoppedBy string) (dir string, _ error) {
	sum, plan, err := replay(records)
	if err != nil || sum == nil || plan == nil {
		return "", err
	}
	if _, err := os.Stat(plan.Dir); errors.Is(err, os.ErrNotExist) { // the worker has finished the run, and renamed the directory
		return "", nil
	}
	plan.markRest(sum)
	opts := evidence.Options{Dir: filepath.Dir(plan.Dir), Args: plan.Args, Seal: plan.Seal, Render: report.HTML, Markdown: report.Markdown}
	dir, err = evidence.Salvage(plan.Dir, sum, opts, func(merged *evidence.Summary) {
		merged.Shard, merged.Selection, merged.Episodes, merged.BusEpisodes = plan.Shard, plan.Selection, plan.Episodes, plan.BusEpisodes
		merged.Stopped, merged.ExitCode = stoppedBy, outcome.ExitCode(outcome.Ending{Incomplete: true})
	})
	if err != nil {
		return "", err
	}
	return dir, os.RemoveAll(plan.Dir)
}

// replay rebuilds, from a worker's records, the summary so far and the plan of the last run. Either may be nil.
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

// markRest marks sum as interrupted, and lists in it the planned cases that have no result.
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
	sum.Interrupted, sum.Causes = true, evidence.MergeCauses(sum.Causes)
}
