package main

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/app/replay"
	"github.com/slotdiff/slotdiff/app/running"
	"github.com/slotdiff/slotdiff/app/setup/exit"
	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// This file replays the folders that stand for several inputs: a run with its failures, a bug with its variants, and a campaign with its findings.

// replayEach replays what the arguments name, also if it has moved.
func replayEach(cmd *cobra.Command, opt *running.Options, args []string, bisect bool) (err error) {
	if len(args) > 1 {
		return replayOne(cmd, opt, replay.Part{Args: args}, bisect)
	}
	source, err := replay.Locate(args[0], notifier(cmd))
	if err != nil {
		return fmt.Errorf("replay: %w", err)
	}
	if inputs := inputsOf(cmd, source, bisect); inputs != nil {
		return replayUntilFailure(cmd, opt, inputs, bisect)
	}
	if !bisect { // a bisection follows one failure
		if parts := replay.PartsOfRun(source); parts != nil {
			return replayRun(cmd, opt, source, parts)
		}
	}
	return replayOne(cmd, opt, replay.Part{Args: []string{source}}, bisect)
}

// replayRun replays all failures of a run, and ends with the worst result. A failure that cannot be replayed makes the replay incomplete.
func replayRun(cmd *cobra.Command, opt *running.Options, source string, parts []replay.Part) error {
	failures := 0
	for _, p := range parts {
		failures += p.Failures()
	}
	if failures > 1 {
		notifier(cmd)("replaying %d failures of %s", failures, source)
	}
	if len(parts) == 1 {
		return replayOne(cmd, opt, parts[0], false)
	}
	var codes []int
	for _, p := range parts {
		err := replayOne(cmd, opt, p, false)
		if exit.IsOfRerun(err) {
			return err
		}
		printError(cmd.ErrOrStderr(), err)
		codes = append(codes, exit.Code(err))
		if err := cmd.Context().Err(); err != nil {
			return exit.With(outcome.Ending{Earlier: codes}, err)
		}
	}
	unpassed := slices.DeleteFunc(codes, func(code int) bool { return code == outcome.ExitOK })
	if len(unpassed) == 0 {
		notifier(cmd)("all %d replays passed", len(parts))
		return nil
	}
	return exit.With(outcome.Ending{Earlier: unpassed}, fmt.Errorf("%d of %d replays did not pass", len(unpassed), len(parts)))
}

// replayUntilFailure replays the inputs of a bug or a campaign, until one fails.
func replayUntilFailure(cmd *cobra.Command, opt *running.Options, inputs []string, bisect bool) (first error) {
	for _, input := range inputs {
		err := replayOne(cmd, opt, replay.Part{Args: []string{input}}, bisect)
		switch exit.Code(err) {
		case outcome.ExitOK:
		case exit.BisectSkip, outcome.ExitInconclusive: // a later input may still fail
			first = cmp.Or(first, err)
		default:
			return err
		}
	}
	return first
}

// inputsOf returns the inputs in the folder of a bug or a campaign, or nil if dir is neither. With --bisect it also returns nil for a
// campaign: a bisection follows one failure, so the user must choose among the findings.
func inputsOf(cmd *cobra.Command, dir string, bisect bool) []string {
	switch {
	case tracker.IsFolder(dir):
		return tracker.Reproducers(dir)
	case bisect:
		return nil
	}
	findings := replay.Findings(dir)
	if len(findings) > 1 {
		notifier(cmd)("replaying %d findings of %s, the worst first, until one fails", len(findings), dir)
	}
	return findings
}

// replayOne replays one part, and then forgets the flags that it has adopted, because the next part has its own.
func replayOne(cmd *cobra.Command, opt *running.Options, p replay.Part, bisect bool) error {
	ctx, given, changed := cmd.Context(), *opt, map[string]bool{}
	cmd.Flags().VisitAll(func(f *pflag.Flag) { changed[f.Name] = f.Changed })
	defer func() {
		*opt = given
		cmd.SetContext(ctx)
		cmd.Flags().VisitAll(func(f *pflag.Flag) { f.Changed = changed[f.Name] })
	}()
	r := replayer{cmd: cmd, opt: opt}
	err := r.replay(p, bisect)
	if bisect && !exit.IsOfRerun(err) {
		return r.seen.ForBisect(cmd.Context(), opt.Servers.Target, err)
	}
	return err
}
