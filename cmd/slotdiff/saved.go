package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/fuzz/bugs"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/cluster"
	"github.com/slotdiff/slotdiff/fuzz/schedule"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/app/replay"
	"github.com/slotdiff/slotdiff/internal/base/lazyre"
	"github.com/slotdiff/slotdiff/internal/harness/gate"
)

// This file lets replay, reduce and run take whatever a fuzzer has saved. They run a case themselves, and hand a trace or a schedule to the
// command of its fuzzer.

// saved is a trace, a schedule, or the case of a bug, which has no fuzzer. While its fuzzer runs, it is in the context.
type saved struct {
	file   string
	bug    *bugs.Bug
	fuzzer *cobra.Command
	// recorded are the flags that come with the file. The user's override them.
	recorded []replay.Flag
	// first, if not nil, is called once the servers are open. If it returns true, the fuzzer runs no campaign.
	first func(context.Context, bugs.Bench) (done bool, err error)
	// replayed is what first has seen, or nil.
	replayed *bugs.Result
	// aside is set if the caller decides what is published of the campaign.
	aside   bool
	summary *campaign.Summary
}

type savedKey struct{}

// savedIn returns an empty value for a campaign that the user has started.
func savedIn(ctx context.Context) *saved {
	s, _ := ctx.Value(savedKey{}).(*saved)
	return cmp.Or(s, new(saved))
}

func (s *saved) before(ctx context.Context, eng campaign.Engine, opts triage.Options) (done bool, err error) {
	if s.first == nil {
		return false, nil
	}
	bench := bugs.BenchOf(ctx, eng, opts)
	if bench == nil {
		return false, nil
	}
	done, err = s.first(ctx, bench)
	return done || opts.Oracle == nil && s.fuzzer.Name() == "cluster", err // its episodes need a reference
}

// isOfBug reports whether a file is the reproducer in the folder of a bug.
func isOfBug(file string) bool {
	dir := filepath.Dir(file)
	return bugs.IsFolder(dir) && bugs.ReproducerIn(dir) == filepath.Clean(file)
}

// caseBench runs the cases of bugs on the servers of a run.
func caseBench(suite *gate.Suite) bugs.Bench {
	env := envOf(suite)
	return triage.New(triage.Options{Oracle: env.Oracle, Target: env.Target, Probed: env.Probed()}).Bench()
}

// episodes returns how many a campaign that stops at its first finding may run. If the bug has just shown in only some runs, those that
// were asked for could all miss it, and the report would say that nothing was found.
func (s *saved) episodes(asked uint64) uint64 {
	r := s.replayed
	if asked == 0 || !r.Shows() || r.Hits == r.Runs {
		return asked
	}
	needed := (&bugs.Reproducer{Hits: r.Hits, Runs: r.Runs}).Attempts()
	return max(asked, uint64(needed))
}

// findSaved returns nil unless some arguments name a trace, a schedule, or a finding that has one and no case.
func findSaved(args []string, hasTarget bool) (s *saved, err error) {
	s = &saved{}
	if s.file, err = findSchedule(args, hasTarget); err != nil {
		return nil, err
	}
	simulated := s.file != ""
	switch {
	case simulated:
	case replay.IsEvidence(args[0]):
		record, _ := replay.Find(args[0], strings.Join(args[1:], "")) // replay reports the error
		var found bool
		if s.file, s.recorded, found = record.Schedule(replayFlags()); !found {
			s.file, s.recorded = record.Trace(replayFlags())
		}
	case len(args) == 1:
		s.file = args[0]
	}
	switch kind := bugs.KindOfFile(s.file); {
	case simulated:
		s.fuzzer = fuzzScheduleCommand()
	case kind == bugs.Schedule:
		s.fuzzer = fuzzClusterCommand()
	case kind == bugs.Trace:
		s.fuzzer = fuzzSwarmCommand()
	default:
		return nil, nil
	}
	if s.bug, err = bugs.ReadFile(s.file); err != nil {
		return nil, err
	}
	if fault := schedule.FaultOf(s.bug.Text); simulated && fault != "" {
		s.recorded = []replay.Flag{{Name: "fault", Value: string(fault)}}
	}
	return s, nil
}

// mixesBuilds matches the line of a trace that needs a reference.
var mixesBuilds = lazyre.New(`(?m)^\s*reference\s`)

// needsOnlyTarget reports whether the file's bug shows without a reference.
func (s *saved) needsOnlyTarget() bool {
	if s.fuzzer.Name() == "cluster" {
		return isOfBug(s.file) && cluster.NeedsOnlyTarget(s.bug.Text, s.bug.Signature)
	}
	return s.bug.Kind == bugs.Trace && !mixesBuilds.Match(s.bug.Text)
}

func (s *saved) asksOnlyTarget() bool { return s.first != nil && s.needsOnlyTarget() }

// serverFlags are those that say how the servers are started.
var serverFlags = []string{"oracle", "target", "new", "upgrade-from", "without", "topology-hook", "tls", "fault"}

// words returns the flags for the fuzzer: the recorded ones, and those of the user's that it is to get. With alone, a file that needs no
// reference gets none.
func (s *saved) words(from *cobra.Command, alone bool, passes func(*pflag.Flag) bool) []string {
	given, words := from.Flags(), []string{"--replay", s.file}
	alone = alone && s.needsOnlyTarget()
	add := func(name, value string) {
		if !alone || name != "oracle" && name != "new" {
			words = append(words, "--"+name+"="+value)
		}
	}
	for _, f := range s.recorded {
		if f.Name == "control" && !given.Changed("target") || slices.Contains(serverFlags, f.Name) && !given.Changed(f.Name) {
			add(f.Name, f.Value)
		}
	}
	given.Visit(func(f *pflag.Flag) {
		if !passes(f) || s.fuzzer.Name() == "schedule" && !slices.Contains([]string{"baseline", "out", "format", "verbose"}, f.Name) {
			return
		}
		values := []string{f.Value.String()}
		if list, ok := f.Value.(pflag.SliceValue); ok {
			values = list.GetSlice()
		}
		for _, value := range values {
			add(strings.Replace(f.Name, "times", "execs", 1), value)
		}
	})
	if alone {
		words = append(words, "--oracle="+noOracle)
	}
	return words
}

// run runs the fuzzer's command.
func (s *saved) run(from *cobra.Command, stdout io.Writer, words []string) error {
	cmd := s.fuzzer
	cmd.SetContext(context.WithValue(from.Context(), savedKey{}, s))
	cmd.SetOut(stdout)
	cmd.SetErr(from.ErrOrStderr())
	if err := cmd.ParseFlags(words); err != nil {
		return fmt.Errorf("%s: %w; this file is replayed by another command, so give only the flags in slotdiff help fuzz %s", from.Name(), err, cmd.Name())
	}
	return cmd.RunE(cmd, nil)
}

// runAside is run with the user's flags for servers and some more, without output, and in a directory that is removed after then.
func (s *saved) runAside(from *cobra.Command, alone bool, then func(error) error, more ...string) error {
	dir, err := os.MkdirTemp("", "slotdiff-saved-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	s.aside = true
	words := s.words(from, alone, func(f *pflag.Flag) bool {
		return slices.Contains(serverFlags, f.Name) || slices.Contains([]string{"allow-net", "slowdown", "baseline"}, f.Name)
	})
	return then(s.run(from, io.Discard, slices.Concat(words, more, []string{"--out", dir})))
}

// fileOf returns the file that an argument stands for: the reproducer in the folder of a bug or a finding, or a copy below dir of a case whose
// name does not say what it is. Any other argument is returned as it is.
func fileOf(arg, dir string) (string, error) {
	if file := bugs.ReproducerIn(arg); file != "" {
		return file, nil
	} else if bugs.IsFolder(arg) {
		return "", fmt.Errorf("%s has no reproducer; its %s says where the bug was seen", arg, bugs.PageFile)
	}
	if scenario.IsFile(arg) || bugs.KindOfFile(arg) != bugs.Case {
		return arg, nil
	}
	text, err := os.ReadFile(arg)
	copied := filepath.Join(dir, "inputs", oddInName.ReplaceAllString(filepath.Base(arg), "_")+scenario.Ext)
	return copied, errors.Join(err, os.MkdirAll(filepath.Dir(copied), 0o755), os.WriteFile(copied, text, 0o644))
}
