package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/fuzz/bugs"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/internal/app/replay"
)

// This file lets replay, reduce and run take whatever a fuzzer has saved. They run a case themselves, and hand a trace or a schedule to the
// command of its fuzzer.

// saved is a trace, a schedule, or the case of a bug, which has no fuzzer. While its fuzzer runs, it is in the context.
type saved struct {
	replay.Saved
	fuzzer *cobra.Command
	// first, if not nil, is called once the servers are open. If it returns true, the fuzzer runs no campaign.
	first func(context.Context, bugs.Replayer) (done bool, err error)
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
	target := bugs.ReplayerOf(ctx, eng, opts)
	if target == nil {
		return false, nil
	}
	done, err = s.first(ctx, target)
	return done || opts.Oracle == nil && s.fuzzer.Name() == "cluster", err // its episodes need a reference
}

// findSaved is [replay.FindSaved] with the fuzzer's command.
func findSaved(args []string, hasTarget bool) (*saved, error) {
	found, err := replay.FindSaved(args, hasTarget, replayFlags)
	if found == nil {
		return nil, err
	}
	commands := map[string]func() *cobra.Command{"schedule": fuzzScheduleCommand, "cluster": fuzzClusterCommand, "swarm": fuzzSwarmCommand}
	return &saved{Saved: *found, fuzzer: commands[found.Fuzzer]()}, nil
}

func (s *saved) asksOnlyTarget() bool { return s.first != nil && s.NeedsOnlyTarget() }

// serverFlags are those that say how the servers are started.
var serverFlags = []string{"oracle", "target", "new", "upgrade-from", "without", "topology-hook", "tls", "fault"}

// words returns the flags for the fuzzer: the recorded ones, and those of the user's that it is to get. With alone, a file that needs no
// reference gets none.
func (s *saved) words(from *cobra.Command, alone bool, passes func(*pflag.Flag) bool) []string {
	given, words := from.Flags(), []string{"--replay", s.File}
	alone = alone && s.NeedsOnlyTarget()
	add := func(name, value string) {
		if !alone || name != "oracle" && name != "new" {
			words = append(words, "--"+name+"="+value)
		}
	}
	for _, f := range s.Recorded {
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
