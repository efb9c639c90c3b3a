package main

import (
	"cmp"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/app/replay"
	"github.com/slotdiff/slotdiff/app/running"
	"github.com/slotdiff/slotdiff/app/setup/exit"
	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// This file replays the folders that stand for several inputs: a bug with its variants, and a campaign with its findings.

// replayEach replays the inputs in the folder of a bug or a campaign, until one fails. Any other arguments are replayed as one input.
func replayEach(cmd *cobra.Command, opt *running.Options, args []string, bisect bool) (first error) {
	inputs := inputsOf(cmd, args, bisect)
	if inputs == nil {
		return replayOne(cmd, opt, args, bisect)
	}
	for _, input := range inputs {
		err := replayOne(cmd, opt, []string{input}, bisect)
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

// inputsOf returns the inputs in the folder of a bug or a campaign, or nil if the arguments name neither. With --bisect it also returns nil for a
// campaign: a bisection follows one failure, so the user must choose among the findings.
func inputsOf(cmd *cobra.Command, args []string, bisect bool) []string {
	switch {
	case len(args) > 1:
		return nil
	case tracker.IsFolder(args[0]):
		return tracker.Reproducers(args[0])
	case bisect:
		return nil
	}
	findings := replay.Findings(args[0])
	if len(findings) > 1 {
		fmt.Fprintf(cmd.ErrOrStderr(), "replaying %d findings of %s, the worst first, until one fails\n", len(findings), safetext.Line(args[0]))
	}
	return findings
}

// replayOne replays one input, and then forgets the flags that it has adopted, because the next input has its own.
func replayOne(cmd *cobra.Command, opt *running.Options, args []string, bisect bool) error {
	ctx, given, changed := cmd.Context(), *opt, map[string]bool{}
	cmd.Flags().VisitAll(func(f *pflag.Flag) { changed[f.Name] = f.Changed })
	defer func() {
		*opt = given
		cmd.SetContext(ctx)
		cmd.Flags().VisitAll(func(f *pflag.Flag) { f.Changed = changed[f.Name] })
	}()
	r := replayer{cmd: cmd, opt: opt}
	err := r.replay(args, bisect)
	if bisect && !exit.IsOfRerun(err) {
		return r.seen.ForBisect(cmd.Context(), opt.Servers.Target, err)
	}
	return err
}
