package replay

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/campaign/bugs"
	"github.com/slotdiff/slotdiff/fuzz/cluster"
	"github.com/slotdiff/slotdiff/fuzz/schedule"
	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/fileutil"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// Saved is an input that a fuzzer has saved: a trace, a schedule, or the case of a bug.
type Saved struct {
	File string
	Bug  *bugs.Bug
	// Fuzzer names the fuzzer that runs the input, such as "swarm". It is empty for a case.
	Fuzzer string
	// Recorded are the flags that were saved with the file. Flags that the user gives override them.
	Recorded []Flag
	// Seal proves which programs in Recorded this user gave to the campaign. See [CheckAdoptable].
	Seal string
	// WithoutBaseline leaves the user's baselines out.
	WithoutBaseline bool
	// First, if not nil, is called once the fuzzer's servers are open. If it returns done, no campaign runs.
	First func(context.Context, *bugs.Target) (done bool, err error)
	// Replayed is the result of a replay by First, or nil.
	Replayed *bugs.Result
}

// IsReplayedFirst reports whether First must be called before the campaign. s is nil for a campaign that generates its own inputs.
func (s *Saved) IsReplayedFirst() bool { return s != nil && s.First != nil }

// Prepare calls First. If the campaign runs until a finding, Prepare then adjusts its number of episodes to the result of that replay. If Prepare returns
// done, no campaign may run. s may be nil.
func (s *Saved) Prepare(ctx context.Context, eng campaign.Engine, opts *campaign.Options) (done bool, err error) {
	if !s.IsReplayedFirst() {
		return false, nil
	}
	target := bugs.TargetOf(ctx, eng, opts.Triage)
	if target == nil {
		return false, nil
	}
	done, err = s.First(ctx, target)
	if opts.UntilFinding {
		opts.Execs = s.Replayed.Episodes(opts.Execs)
	}
	lacksReference := opts.Triage.Oracle == nil && s.Fuzzer == "cluster" && IsOfBug(s.File)
	return done || lacksReference, err
}

// FindSaved returns the saved input that the arguments of replay name: a trace, a schedule, or a finding that has one of those and no case. It returns nil
// for any other arguments. flags returns the set of flags with which a recorded command is parsed.
func FindSaved(args []string, hasTarget bool, flags func() *pflag.FlagSet) (s *Saved, err error) {
	s = &Saved{}
	if s.File, err = findSchedule(args, hasTarget); err != nil {
		return nil, err
	}
	simulated := s.File != ""
	switch {
	case simulated:
	case IsEvidence(args[0]):
		record, _ := Find(args[0], strings.Join(args[1:], "")) // replay reports the error
		s.Seal = record.Seal
		var found bool
		if s.File, s.Recorded, found = record.Schedule(flags()); !found {
			s.File, s.Recorded = record.Trace(flags())
		}
	case len(args) == 1:
		s.File = args[0]
	}
	switch kind := tracker.KindOfFile(s.File); {
	case simulated:
		s.Fuzzer = "schedule"
	case kind == tracker.Schedule:
		s.Fuzzer = "cluster"
	case kind == tracker.Trace:
		s.Fuzzer = "swarm"
	default:
		return nil, nil
	}
	if s.Bug, err = bugs.ReadFile(s.File); err != nil {
		return nil, err
	}
	if fault := schedule.FaultOf(s.Bug.Text); simulated && fault != "" {
		s.Recorded = []Flag{{Name: "fault", Value: string(fault)}}
	}
	return s, nil
}

// mixesBuilds matches the "reference" line of a trace. A trace with that line cannot run without a reference.
var mixesBuilds = lazyre.New(`(?m)^\s*reference\s`)

// NeedsOnlyTarget reports whether the file's bug shows without a reference.
func (s *Saved) NeedsOnlyTarget() bool {
	if s.Fuzzer == "cluster" {
		return IsOfBug(s.File) && cluster.NeedsOnlyTarget(s.Bug.Text, s.Bug.Signature)
	}
	return s.Bug.Kind == tracker.Trace && !mixesBuilds.Match(s.Bug.Text)
}

// IsOfBug reports whether a file is the reproducer in the folder of a bug.
func IsOfBug(file string) bool {
	dir := filepath.Dir(file)
	return tracker.IsFolder(dir) && tracker.ReproducerIn(dir) == filepath.Clean(file)
}

// FileOf returns the file to replay for an argument. For the folder of a bug or a finding, that is the reproducer in it. A case whose file name lacks the
// extension of cases is copied to dir/inputs with that extension, and the copy is returned. Any other argument is returned as it is.
func FileOf(arg, dir string) (string, error) {
	if file := tracker.ReproducerIn(arg); file != "" {
		return file, nil
	} else if tracker.IsFolder(arg) {
		return "", fmt.Errorf("%s has no reproducer; its %s says where the bug was seen", arg, tracker.PageFile)
	}
	if scenario.IsFile(arg) || tracker.KindOfFile(arg) != tracker.Case {
		return arg, nil
	}
	text, err := os.ReadFile(arg)
	if err != nil {
		return "", err
	}
	return fileutil.Add(filepath.Join(dir, "inputs", SafeName(filepath.Base(arg))), scenario.Ext, text)
}

var oddInName = lazyre.New(`[^\w-]+`)

// SafeName replaces the characters that the name of a case cannot have.
func SafeName(name string) string { return oddInName.ReplaceAllString(name, "_") }
