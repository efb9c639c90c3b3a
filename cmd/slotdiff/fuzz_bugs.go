package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/slotdiff/slotdiff/fuzz/bugs"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/harness/client"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/internal/app/replay"
	"github.com/slotdiff/slotdiff/internal/base/lazyre"
	"github.com/slotdiff/slotdiff/internal/base/safetext"
	"github.com/slotdiff/slotdiff/internal/base/transport"
	"github.com/slotdiff/slotdiff/internal/harness/feature"
	"github.com/slotdiff/slotdiff/oracle"
)

// loadBugs reads the collection of --bugs, unless an earlier turn has. Without the flag, a campaign has one in memory.
func (f *campaignFlags) loadBugs(cmd *cobra.Command) (err error) {
	switch {
	case f.bugs != nil:
		return nil
	case f.bugsDir == "":
		f.bugs = bugs.InMemory(f.failuresOnly)
		return nil
	case f.control:
		return errors.New("--control must find nothing; remove --bugs")
	}
	if f.bugs, err = bugs.Load(f.bugsDir, f.failuresOnly, func(file string) string { return f.replayOfBug(cmd, file) }); err != nil {
		return fmt.Errorf("--bugs: %w", err)
	}
	return writable("--bugs", f.bugsDir, true)
}

// replayOfBug returns the command that replays a bug of the collection. It names only the servers that the bug needs, because the collection
// may have bugs of other fuzzers.
func (f *campaignFlags) replayOfBug(cmd *cobra.Command, file string) string {
	words := append([]string{"replay", filepath.Dir(file)}, f.gate.baselineWords()...)
	s, _ := replay.FindSaved([]string{file}, true, cmd.Flags) // a case gives nil, and replay reports a file that cannot be read
	if s != nil && s.Fuzzer == "schedule" {
		return evidence.CommandLine(words...)
	}
	words = slices.Concat(words, f.gate.featureWords(), transport.Flags(cmd.Context()))
	if namesReference(f.oracle) && (s == nil || !s.NeedsOnlyTarget()) {
		words = append(words, "--oracle", f.oracle)
	}
	if old := cmd.Flags().Lookup("upgrade-from"); old != nil && old.Changed && s != nil && s.Fuzzer == "cluster" {
		words = append(words, "--upgrade-from", old.Value.String())
	}
	if f.target != defaultTarget {
		words = append(words, "--target", f.target)
	}
	return evidence.CommandLine(words...)
}

// conclude ends a campaign whose summary has been printed. Nobody may read that of an interrupted one, so its bugs stay new.
func (f *campaignFlags) conclude(sum *campaign.Summary) error {
	err := errors.Join(prefixed("--bugs", f.bugs.KeepUnclear(sum)), sum.OmitShipped(), writeJobSummary(sum))
	if sum.Interrupted {
		return err
	}
	return errors.Join(err, prefixed("--bugs", f.bugs.Reported()))
}

func writeJobSummary(sum *campaign.Summary) error {
	if os.Getenv(stepSummary) == "" {
		return nil
	}
	run, err := sum.JobSummary()
	return errors.Join(err, writeStepSummary(run))
}

// reportedCommit matches the field of INFO. A server that was built outside a checkout has only zeros there.
var reportedCommit = lazyre.New(`_git_sha1:(0*[1-9a-f][0-9a-f]*)`)

// commitOf returns the commit that a server reports, or else that of the checkout which holds its program. It may be empty.
func commitOf(ctx context.Context, d oracle.Driver, spec string) string {
	if m := reportedCommit.FindStringSubmatch(serverInfo(ctx, d)); m != nil {
		return m[1]
	}
	if head := checkoutOf(ctx, spec); head != nil {
		return fmt.Sprintf("%.9s", head.Commit)
	}
	return ""
}

// serverInfo is empty if a server does not answer INFO. The fuzzers report that.
func serverInfo(ctx context.Context, d oracle.Driver) string {
	const patience = 5 * time.Second
	n, err := feature.Start(ctx, d, oracle.NodeSpec{Name: "probe"})
	if err != nil {
		return ""
	}
	defer func() { _ = n.Stop() }() // the driver's Close reports what is left
	conn, err := client.Dial(ctx, n.Addr(), patience)
	if err != nil {
		return ""
	}
	defer conn.Close()
	reply, _ := conn.Do("INFO", "server")
	return string(reply.Str)
}

// mergeBugs is slotdiff merge --bugs.
func (m *merging) mergeBugs(dirs []string) error {
	for _, dir := range dirs {
		if _, err := os.ReadDir(dir); err != nil {
			return fmt.Errorf("merge: %w", err)
		}
		if runs, _ := evidence.FindRuns(dir); runs != nil || bugs.IsFolder(dir) { // it is an error to find none
			return fmt.Errorf("merge: %s is no collection of bugs; with --bugs, name the directories that the shards were given as --bugs", dir)
		}
	}
	report, err := bugs.Merge(m.bugs, dirs...)
	if report == "" {
		return fmt.Errorf("--bugs: %w", err)
	}
	fmt.Fprintln(m.stdout, safetext.Line(report))
	return prefixed("merge", err)
}
