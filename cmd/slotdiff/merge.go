package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/report"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/base/safetext"
	"github.com/slotdiff/slotdiff/internal/harness/gate"
)

// merging holds the flags of merge.
type merging struct {
	out, junit, format, bugs string
	verbose                  bool
	gate                     gateFlags
	rules                    *gate.Gate

	stdout io.Writer
}

func mergeCommand() *cobra.Command {
	var m merging
	cmd := &cobra.Command{
		Use:   "merge DIR...",
		Short: "Merge the results of several shards",
		Long: `Merges the shards of a run or a fuzz campaign into one log.jsonl, summary.json,
summary.md, junit.xml and report.html. Failures with the same cause are grouped across all shards.
The exit code is the same as for an unsharded run.

Each DIR is a run directory or a directory that contains run directories, such as downloaded
CI artifacts. The newest result of each case wins, so you can rerun a shard. If a shard is
missing, the exit code is nonzero.

A single shard cannot know whether a baseline entry is still needed. Pass the same
--baseline to merge to list the entries that no shard used. If the shards ran with
--update-baseline, merge --update-baseline adds what all of them found to one file.

With --bugs, each DIR is the collection of bugs of a shard instead.`,
		Example: "slotdiff merge shards/*",
		Args:    cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			m.stdout = cmd.OutOrStdout()
			if m.bugs != "" {
				return m.mergeBugs(args)
			}
			return m.merge(args)
		},
	}
	fl := cmd.Flags()
	fl.StringVar(&m.out, "out", "",
		"`directory` for the result (default \""+evidence.DefaultDir+"\", for campaigns \""+campaign.DefaultDir+"\")")
	fl.StringVar(&m.junit, "junit", "", "also write the JUnit report to this `file`")
	fl.StringVar(&m.format, "format", "text", "output format: text, json or github")
	fl.StringArrayVar(&m.gate.Baselines, "baseline", nil, "list the unused entries of this `file` (repeatable)")
	fl.StringVar(&m.bugs, "bugs", "", "merge collections of bugs into this `folder`")
	fl.BoolVarP(&m.verbose, "verbose", "v", false, "show all counts")
	m.gate.staleFlag(fl)
	m.gate.newFlag(fl)
	m.gate.updateFlag(fl)
	return completeFlags(cmd)
}

func (m *merging) merge(args []string) error {
	if _, err := report.ParseFormat(m.format); err != nil {
		return fmt.Errorf("--format: %w", err)
	}
	if err := m.gate.check(); err != nil {
		return err
	}
	dirs, err := evidence.FindRuns(args...)
	if err != nil {
		return fmt.Errorf("merge: %w", err)
	}
	campaigns := 0
	for _, dir := range dirs {
		if campaign.IsCampaign(dir) {
			campaigns++
		}
	}
	if campaigns > 0 && campaigns < len(dirs) {
		return errors.New("merge: the directories contain both runs and fuzz campaigns; merge them separately")
	}
	if campaigns > 0 && m.gate.Update {
		return errors.New("--update-baseline: merge updates a baseline from runs; give the flag to the fuzzer instead")
	}
	mergeDirs, defaultOut := m.runs, evidence.DefaultDir
	if campaigns > 0 {
		mergeDirs, defaultOut = m.campaigns, campaign.DefaultDir
	}
	m.out = cmp.Or(m.out, defaultOut)
	if m.rules, err = gate.New(m.gate.Options); err != nil {
		return err
	}
	if err := checkOutput(m.junit, m.out); err != nil {
		return err
	}
	return mergeDirs(dirs)
}

func (m *merging) runs(dirs []string) error {
	var notes []string
	var stale error
	opts := evidence.Options{Dir: m.out, Args: os.Args[1:], Policy: m.gate.Policy(), Render: report.HTML, Markdown: report.Markdown, Table: report.Compatibility}
	dir, sum, err := evidence.MergeWith(dirs, opts, func(sum *evidence.Summary) {
		sum.Unselected = unselected(sum)
		notes, stale = m.stale(sum)
	})
	if sum == nil {
		return err
	}
	return m.end(sum, errors.Join(err, stale, m.print(sum, dir, notes...)))
}

// stale reports the entries of the baselines that no shard used, and adds the new ones.
func (m *merging) stale(sum *evidence.Summary) ([]string, error) {
	if len(m.gate.Baselines) == 0 || sum.Target == nil {
		return nil, nil
	}
	all, _, err := validCases(nil, scenario.MixesListed)
	if err != nil {
		return nil, err
	}
	return m.rules.CheckMerged(sum, all)
}

func (m *merging) campaigns(dirs []string) error {
	sum, run, err := campaign.MergeWith(dirs, m.out, time.Now(), m.gate.Policy())
	if err != nil {
		return err
	}
	err = writeJUnit(filepath.Join(sum.Dir, "junit.xml"), run)
	switch report.Format(m.format) {
	case report.JSON:
		enc := json.NewEncoder(safetext.JSONWriter{W: m.stdout})
		enc.SetEscapeHTML(false)
		enc.SetIndent("", "  ")
		err = errors.Join(err, enc.Encode(sum))
	default:
		err = errors.Join(err, m.print(run, sum.Dir))
	}
	return m.end(run, err)
}

// print shows a merged run as run does at its end.
func (m *merging) print(sum *evidence.Summary, dir string, notes ...string) error {
	out := newPrinter(m.stdout, m.format, m.verbose)
	for _, note := range append(report.Untested(sum), notes...) {
		out.Note(note)
	}
	return out.End(sum, dir)
}

// end writes the reports for CI, and returns the error that carries the exit code.
func (m *merging) end(sum *evidence.Summary, err error) error {
	err = errors.Join(err, writeForCI(m.junit, sum))
	if sum.Interrupted {
		why := cmp.Or(sum.Stopped, "interrupted")
		if len(sum.NotRun) > 0 {
			why += "; " + gate.NotRunText(sum.NotRun)
		}
		err = errors.Join(err, errors.New("merge: "+why))
	}
	return exitWith(sum.ExitCode, err)
}
