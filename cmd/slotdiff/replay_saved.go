package main

import (
	"context"
	"fmt"
	"slices"

	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/app/fuzzing"
	"github.com/slotdiff/slotdiff/app/replay"
	"github.com/slotdiff/slotdiff/app/setup/exit"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/campaign/bugs"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// replaySaved replays a trace or a schedule. If it was saved for a bug, it first says whether that very bug is still there.
func (r *replayer) replaySaved(s *replay.Saved, bisect bool) error {
	if bisect && s.IsOfPair() {
		return r.bisectPair(s)
	}
	flags := r.cmd.Flags()
	if s.Fuzzer == "schedule" {
		if err := r.opt.Servers.PrepareSimulator(r.cmd.Context(), s.File); err != nil {
			return fmt.Errorf("replay: %w", err)
		}
	}
	if s.Bug.Title != "" || bisect || r.opt.Times > 1 {
		s.First = func(ctx context.Context, target *bugs.Target) (done bool, _ error) {
			answer := r.seen.Ask(ctx, target, s.Bug)
			s.Replayed = r.seen.Replayed
			out := r.cmd.OutOrStdout()
			if r.opt.Output.Format != "text" {
				out = r.cmd.ErrOrStderr()
			}
			fmt.Fprintln(out, answer)
			return bisect, nil
		}
	}
	ofCollection := replay.IsOfBug(s.File) && !flags.Changed("oracle") && !flags.Changed("new")
	words := fuzzerFlags(r.cmd, s, bisect && !r.opt.Servers.NamesReference() || ofCollection, func(f *pflag.Flag) bool {
		comparesTraces := s.Fuzzer == "swarm" && !bisect
		ofCases := f.Name == "mode" && f.Value.String() == "strict" || f.Name == "allow-additions" && !comparesTraces // a run always adds these flags
		return !ofCases && f.Name != "bisect"
	})
	for _, f := range s.Recorded {
		if f.Name == "baseline" && !flags.Changed(f.Name) && r.canAdoptBaseline(f.Value) {
			words = append(words, "--baseline="+f.Value)
		}
	}
	r.note("running %s", evidence.CommandLine(append([]string{"fuzz", s.Fuzzer}, words...)...))
	f, err := fuzzerOf(r.cmd, s, words)
	if err != nil {
		return err
	}
	sum, err := f.run()
	err = fuzzing.ExitError(sum, err)
	hasFindings := sum != nil && len(sum.Findings)+len(sum.Withheld) > 0
	switch {
	case err != nil || bisect:
		return err
	case hasFindings: // they are excused, but may have ended each run before the step that matters
		return r.seen.Untested()
	case sum == nil && r.seen.Replayed.Shows():
		return exit.Failed(nil)
	}
	return r.seen.DespitePass(false)
}

// bisectPair replays a difference between two builds once, for git bisect. It leaves the baseline out, because the baseline could accept the
// difference.
func (r *replayer) bisectPair(s *replay.Saved) error {
	isReference := func(f replay.Flag) bool { return f.Name == "oracle" }
	if !r.cmd.Flags().Changed("oracle") && !slices.ContainsFunc(s.Recorded, isReference) {
		return fmt.Errorf("replay: %s shows a difference between two builds; name the good one with --oracle", s.File)
	}
	s.WithoutBaseline = true
	return runSavedQuietly(r.cmd, s, false, func(sum *campaign.Summary) error {
		code, line := s.BisectPair(sum)
		fmt.Fprintln(r.cmd.OutOrStdout(), safetext.Line(line))
		r.seen.Bisected = &code
		return nil
	}, "--new", "--execs=1")
}
