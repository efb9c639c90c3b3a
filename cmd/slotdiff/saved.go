package main

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/app/fuzzing"
	"github.com/slotdiff/slotdiff/app/replay"
	"github.com/slotdiff/slotdiff/app/setup/servers"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// This file translates the flags of replay, reduce and run into those of the fuzzer that runs a saved trace or schedule.

// serverFlags are the flags that say how the servers are started.
var serverFlags = []string{"oracle", "target", "new", "upgrade-from", "without", "topology-hook", "tls", "fault"}

// findSaved returns the trace or the schedule that the arguments of a command name, or nil. It fails if a server or a hook that was recorded with it
// may not be started, unless the user has given that flag.
func findSaved(from *cobra.Command, args ...string) (*replay.Saved, error) {
	s, err := replay.FindSaved(args, from.Flags().Changed("target"), replayFlags)
	if s == nil || err != nil {
		return nil, err
	}
	return s, replay.CheckAdoptable(notGiven(from.Flags(), s.Recorded), s.Seal)
}

// notGiven returns the recorded flags that the user has not given.
func notGiven(given *pflag.FlagSet, recorded []replay.Flag) []replay.Flag {
	return slices.DeleteFunc(slices.Clone(recorded), func(f replay.Flag) bool { return given.Changed(f.Name) })
}

// fuzzerFlags returns the flags for the fuzzer that replays s: the server flags that were recorded with s, and the user's flags for which the
// function passes returns true. If alone is set and s needs only the target, the fuzzer gets --oracle none.
func fuzzerFlags(from *cobra.Command, s *replay.Saved, alone bool, passes func(*pflag.Flag) bool) []string {
	given, words := from.Flags(), []string{"--replay", s.File}
	alone = alone && s.NeedsOnlyTarget()
	add := func(name, value string) {
		if !alone || name != "oracle" && name != "new" {
			words = append(words, "--"+name+"="+value)
		}
	}
	for _, f := range s.Recorded {
		keepsControl := f.Name == "control" && !given.Changed("target")
		if keepsControl || slices.Contains(serverFlags, f.Name) && !given.Changed(f.Name) {
			add(f.Name, f.Value)
		}
	}
	given.VisitAll(func(f *pflag.Flag) { // Visit would include the flags that replayOne has reset
		if !f.Changed || !passes(f) || s.Fuzzer == "schedule" && !slices.Contains([]string{"baseline", "out", "format", "verbose"}, f.Name) {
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
		words = append(words, "--oracle="+servers.None)
	}
	return words
}

// fuzzerOf returns the fuzzer that replays the saved file s, with the given flags parsed.
func fuzzerOf(from *cobra.Command, s *replay.Saved, flags []string) (*fuzzer, error) {
	f := newFuzzer(s.Fuzzer, from)
	f.opt.Saved = s
	if err := f.ParseFlags(flags); err != nil {
		return nil, fmt.Errorf("%s: %w; this file is replayed by another command, so give only the flags in slotdiff help fuzz %s", from.Name(), err, s.Fuzzer)
	}
	return f, nil
}

// runSavedQuietly runs a saved trace or schedule on the user's servers, with the further flags in more. It prints nothing and keeps no files. If the
// campaign has a result, collect, which may be nil, gets its summary while the files still exist.
func runSavedQuietly(from *cobra.Command, s *replay.Saved, alone bool, collect func(*campaign.Summary) error, more ...string) error {
	dir, err := os.MkdirTemp("", "slotdiff-saved-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	flags := fuzzerFlags(from, s, alone, func(f *pflag.Flag) bool {
		isBaseline := f.Name == "baseline" && !s.WithoutBaseline
		return isBaseline || slices.Contains(serverFlags, f.Name) || slices.Contains([]string{"allow-net", "slowdown", "clock"}, f.Name)
	})
	f, err := fuzzerOf(from, s, slices.Concat(flags, more, []string{"--out", dir}))
	if err != nil {
		return err
	}
	f.SetOut(io.Discard)
	f.opt.Quiet = true
	sum, err := f.run()
	if collect != nil && sum != nil && sum.ExitCode != outcome.ExitNothing {
		return collect(sum)
	}
	return fuzzing.ExitError(sum, err)
}
