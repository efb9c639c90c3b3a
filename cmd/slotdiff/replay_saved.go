package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/fuzz/bugs"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/app/replay"
	"github.com/slotdiff/slotdiff/internal/base/safetext"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
	"github.com/slotdiff/slotdiff/oracle/bundled"
)

// replaySaved replays a trace or a schedule. If it was saved for a bug, it first says whether that very bug is still there.
func (r *replayer) replaySaved(s *replay.Saved, bisect bool) error {
	if bisect && s.IsOfPair() {
		return r.bisectPair(s)
	}
	flags := r.cmd.Flags()
	if s.Fuzzer == "schedule" {
		if err := refuseServers(flags, s.File); err != nil {
			return fmt.Errorf("replay: %w", err)
		}
	}
	if s.Bug.Title != "" || bisect || r.opt.times > 1 {
		s.First = func(ctx context.Context, target *bugs.Target) (done bool, _ error) {
			answer := r.ask(ctx, target, s.Bug)
			s.Replayed = r.replayed
			out := r.cmd.OutOrStdout()
			if r.opt.format != "text" {
				out = r.cmd.ErrOrStderr()
			}
			fmt.Fprintln(out, answer)
			return bisect, nil
		}
	}
	ofCollection := replay.IsOfBug(s.File) && !flags.Changed("oracle") && !flags.Changed("new")
	words := fuzzerFlags(r.cmd, s, bisect && !namesReference(r.opt.oracle) || ofCollection, func(f *pflag.Flag) bool {
		comparesTraces := s.Fuzzer == "swarm" && !bisect
		ofCases := f.Name == "mode" && f.Value.String() == "strict" || f.Name == "allow-additions" && !comparesTraces // a run repeats these in every replay command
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
	err = exitOf(sum, err)
	hasFindings := sum != nil && len(sum.Findings)+len(sum.Withheld) > 0
	switch {
	case err != nil || bisect || hasFindings:
		return err
	case sum == nil && r.replayed.Shows():
		return exitWith(verdict.ExitDivergence, nil)
	}
	return r.despitePass(s.File)
}

// bisectPair runs a finding once on two builds. It leaves the baseline out, which could accept the finding.
func (r *replayer) bisectPair(s *replay.Saved) error {
	isReference := func(f replay.Flag) bool { return f.Name == "oracle" }
	if !r.cmd.Flags().Changed("oracle") && !slices.ContainsFunc(s.Recorded, isReference) {
		return fmt.Errorf("replay: %s shows a difference between two builds; name the good one with --oracle", s.File)
	}
	s.WithoutBaseline = true
	return runSavedQuietly(r.cmd, s, false, func(sum *campaign.Summary) error {
		code, line := s.BisectPair(sum)
		fmt.Fprintln(r.cmd.OutOrStdout(), safetext.Line(line))
		r.bisected = &code
		return nil
	}, "--new", "--execs=1")
}

// despitePass returns the error for a replay whose report has passed, although the bug is not known to be gone.
func (r *replayer) despitePass(file string) error {
	switch {
	case r.replayed.Shows():
		return &exitError{verdict.ExitDivergence, errors.New("the finding reproduced at first, so the exit code is 1, although the runs in the report passed")}
	case r.replayed.IsUntested() && replay.IsOfBug(file):
		return &exitError{outcome.ExitInconclusive, errors.New(r.replayed.Sentence())}
	}
	return nil
}

// ask finds out whether the target has a bug, and returns a line that says so.
func (r *replayer) ask(ctx context.Context, target *bugs.Target, b *bugs.Bug) string {
	times := 0
	if r.cmd.Flags().Changed("times") {
		times = r.opt.times
	}
	r.replayed = target.Replay(ctx, b, times)
	return r.replayed.Line()
}

// demandTarget returns an error if the bug of another server would be tested on the bundled node. A record has no command to take
// instead, because anyone who can edit it could then run a program.
func (r *replayer) demandTarget(file string) error {
	if !replay.IsOfBug(file) || r.cmd.Flags().Changed("target") {
		return nil
	}
	b, err := bugs.ReadFile(file)
	if err != nil || b.FirstSeen == "" || strings.Contains(b.FirstSeen, ", "+bundled.Product) {
		return err
	}
	return fmt.Errorf("name the server to test, as in --target cmd:./my-server; this bug was found on %s", b.FirstSeen)
}
