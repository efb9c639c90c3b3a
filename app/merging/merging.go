// Package merging combines the shards of a run or a campaign, and reports them as one. It starts no server.
package merging

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/app/setup/exit"
	"github.com/slotdiff/slotdiff/app/setup/reporting"
	"github.com/slotdiff/slotdiff/app/setup/selection"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/campaign/bugs"
	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/report"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/fileutil"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// Options are the flags of merge. An empty Output.Dir stands for the default directory for runs or for campaigns.
type Options struct {
	// Args is the command line, which the merged run records.
	Args   []string
	Rules  gate.Options
	Output reporting.Options
}

// Merge merges the runs or the campaigns in and below some directories, and returns the error that carries the exit code, or nil.
func Merge(o Options, roots []string) error {
	if err := o.Output.Check(); err != nil {
		return err
	}
	if err := o.Rules.Check(); err != nil {
		return err
	}
	found, err := evidence.FindRuns(roots...)
	if err != nil {
		return fmt.Errorf("merge: %w", err)
	}
	dirs := found.Finished
	for _, dir := range dirs {
		if err := fileutil.CheckReadable(dir); err != nil {
			return fmt.Errorf("merge: %w", err)
		}
	}
	areCampaigns, defaultDir := slices.ContainsFunc(dirs, campaign.IsCampaign), evidence.DefaultDir
	if areCampaigns {
		if slices.ContainsFunc(dirs, func(dir string) bool { return !campaign.IsCampaign(dir) }) {
			return errors.New("merge: the directories contain both runs and fuzz campaigns; merge them separately")
		}
		if o.Rules.Update {
			return errors.New("--update-baseline: merge updates a baseline from runs; give the flag to the fuzzer instead")
		}
		defaultDir = campaign.DefaultDir
	}
	o.Output.Dir = cmp.Or(o.Output.Dir, defaultDir)
	rules, err := gate.New(o.Rules)
	if err != nil {
		return err
	}
	if err := o.Output.Prepare(); err != nil {
		return err
	}
	if areCampaigns {
		return o.mergeCampaigns(found)
	}
	return o.mergeRuns(rules, found)
}

func (o Options) mergeRuns(rules *gate.Gate, found evidence.Found) error {
	var notes []string
	var problems error
	opts := evidence.Options{
		Dir: o.Output.Dir, Args: o.Args, Policy: o.Rules.Policy(), Render: report.HTML, Markdown: report.Markdown, Table: report.Compatibility,
		PoolSightings: judge.PoolSightings,
	}
	dir, sum, err := evidence.Merge(found, opts, func(sum *evidence.Summary) {
		sum.Unselected = selection.Unselected(sum)
		notes, problems = o.checkBaselines(rules, sum)
		sum.ExitCode = outcome.ExitCode(outcome.Ending{Earlier: []int{sum.ExitCode}, StaleBaseline: errors.Is(problems, gate.ErrStale)})
	})
	if sum == nil {
		return err
	}
	return o.end(sum, errors.Join(err, problems, o.print(sum, dir, notes...)))
}

// checkBaselines reports the baseline entries that no shard has used. With --update-baseline, it also adds entries for the new causes.
func (o Options) checkBaselines(rules *gate.Gate, sum *evidence.Summary) (notes []string, _ error) {
	if len(o.Rules.Baselines) == 0 || sum.Target == nil {
		return nil, nil
	}
	all, _, err := selection.Valid(nil, scenario.MixesListed)
	if err != nil {
		return nil, err
	}
	return rules.CheckMerged(sum, all)
}

func (o Options) mergeCampaigns(found evidence.Found) error {
	sum, run, err := campaign.Merge(found, o.Output.Dir, time.Now(), o.Rules.Policy())
	if err != nil {
		return err
	}
	err = reporting.WriteJUnit(filepath.Join(sum.Dir, "junit.xml"), run)
	if report.Format(o.Output.Format) != report.JSON {
		return o.end(run, errors.Join(err, o.print(run, sum.Dir)))
	}
	enc := json.NewEncoder(safetext.JSONWriter{W: o.Output.Stdout})
	enc.SetEscapeHTML(false)
	enc.SetIndent("", "  ")
	return o.end(run, errors.Join(err, enc.Encode(sum)))
}

// print prints a merged run in the form in which slotdiff run prints its final summary.
func (o Options) print(sum *evidence.Summary, dir string, notes ...string) error {
	out := o.Output.Printer()
	for _, note := range append(report.Untested(sum), notes...) {
		out.Note(note)
	}
	return out.End(sum, dir)
}

// end writes the reports for CI, and returns the error that carries the exit code.
func (o Options) end(sum *evidence.Summary, err error) error {
	err = errors.Join(err, o.Output.WriteForCI(sum))
	if sum.Interrupted {
		why := cmp.Or(sum.Stopped, "interrupted")
		if len(sum.NotRun) > 0 {
			why += "; " + gate.NotRunText(sum.NotRun)
		}
		err = errors.Join(err, errors.New("merge: "+why))
	}
	return exit.After(sum.ExitCode, err)
}

// MergeBugs merges the directories of bugs that the shards' campaigns have kept with --bugs into one, and prints what it has done.
func MergeBugs(into string, dirs []string, stdout io.Writer) error {
	for _, dir := range dirs {
		if _, err := os.ReadDir(dir); err != nil {
			return fmt.Errorf("merge: %w", err)
		}
		if err := fileutil.CheckReadable(dir); err != nil {
			return fmt.Errorf("merge: %w", err)
		}
		if runs, _ := evidence.FindRuns(dir); runs.Finished != nil || tracker.IsFolder(dir) { // FindRuns fails if it finds no run, which is fine here
			return fmt.Errorf("merge: %s is no collection of bugs; with --bugs, name the directories that the shards were given as --bugs", dir)
		}
	}
	line, err := bugs.Merge(into, dirs...)
	if line == "" {
		return fmt.Errorf("--bugs: %w", err)
	}
	fmt.Fprintln(stdout, safetext.Line(line))
	return exit.Prefixed("merge", err)
}
