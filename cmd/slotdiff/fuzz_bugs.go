package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/internal/base/safetext"
	"github.com/slotdiff/slotdiff/internal/base/transport"
	"github.com/slotdiff/slotdiff/internal/fuzz/trace"
	"github.com/slotdiff/slotdiff/internal/fuzz/tracker"
)

// loadBugs reads the collection of --bugs, unless an earlier turn has. Without the flag, a campaign has one in memory.
func (f *campaignFlags) loadBugs(ctx context.Context) (err error) {
	switch {
	case f.bugs != nil:
		return nil
	case f.bugsDir == "":
		f.bugs = new(tracker.Collection)
		return nil
	case f.control:
		return errors.New("--control must find nothing; remove --bugs")
	}
	if f.bugs, err = tracker.Load(f.bugsDir); err != nil {
		return fmt.Errorf("--bugs: %w", err)
	}
	f.bugs.Replay = func(file string) string {
		words := slices.Concat([]string{"replay", filepath.Dir(file)}, f.gate.featureWords(), transport.Flags(ctx))
		reference, target := f.namedServers()
		if reference != "" && filepath.Ext(file) != trace.Ext {
			words = append(words, "--oracle", reference)
		}
		if target != "" {
			words = append(words, "--target", target)
		}
		return evidence.CommandLine(words...)
	}
	return writable("--bugs", f.bugsDir, true)
}

// conclude ends a campaign whose summary has been printed. Nobody may read that of an interrupted one, so its bugs stay new.
func (f *campaignFlags) conclude(sum *campaign.Summary) error {
	if sum.Interrupted {
		return sum.OmitShipped()
	}
	return errors.Join(sum.OmitShipped(), prefixed("--bugs", f.bugs.Reported()))
}

// mergeBugs is slotdiff merge --bugs.
func (m *merging) mergeBugs(dirs []string) error {
	for _, dir := range dirs {
		if _, err := os.ReadDir(dir); err != nil {
			return fmt.Errorf("merge: %w", err)
		}
		if runs, _ := evidence.FindRuns(dir); runs != nil || tracker.IsFolder(dir) { // it is an error to find none
			return fmt.Errorf("merge: %s is no collection of bugs; with --bugs, name the directories that the shards were given as --bugs", dir)
		}
	}
	into, err := tracker.Load(m.bugs)
	if err != nil {
		return fmt.Errorf("--bugs: %w", err)
	}
	added, err := into.Merge(dirs...)
	fmt.Fprintln(m.stdout, safetext.Line(fmt.Sprintf("bugs in %s: %d, of which %d were added", m.bugs, len(tracker.Folders(m.bugs)), added)))
	return prefixed("merge", err)
}
