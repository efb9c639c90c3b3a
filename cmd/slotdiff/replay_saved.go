package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/fuzz/bugs"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/app/replay"
	"github.com/slotdiff/slotdiff/internal/base/safetext"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
	"github.com/slotdiff/slotdiff/oracle/bundled"
)

// replaySaved replays a trace or a schedule. If it was saved for a bug, it first says whether that very bug is still there.
func (r *replayer) replaySaved(s *saved, bisect bool) error {
	flags := r.cmd.Flags()
	if nameOfBug(s.Bug) != "" || bisect || r.opt.times > 1 {
		s.first = func(ctx context.Context, target bugs.Replayer) (done bool, _ error) {
			answer := r.ask(ctx, target, s.Bug)
			s.replayed = r.replayed
			out := r.cmd.OutOrStdout()
			if r.opt.format != "text" {
				out = r.cmd.ErrOrStderr()
			}
			fmt.Fprintln(out, answer)
			return bisect, nil
		}
	}
	ofCollection := replay.IsOfBug(s.File) && !flags.Changed("oracle") && !flags.Changed("new")
	words := s.words(r.cmd, bisect || ofCollection, func(f *pflag.Flag) bool {
		ofCases := f.Name == "mode" && f.Value.String() == "strict" || f.Name == "allow-additions" // a run repeats these in every replay command
		return !ofCases && f.Name != "bisect"
	})
	r.note("running %s", evidence.CommandLine(append([]string{"fuzz", s.fuzzer.Name()}, words...)...))
	err := s.run(r.cmd, r.cmd.OutOrStdout(), words)
	switch {
	case err != nil || bisect || s.summary != nil && len(s.summary.Findings)+len(s.summary.Withheld) > 0:
		return err
	case s.summary == nil && r.replayed.Shows():
		return exitWith(verdict.ExitDivergence, nil)
	}
	return r.despitePass(s.File)
}

// despitePass returns the error for a replay whose report has passed, although the bug is not known to be gone.
func (r *replayer) despitePass(file string) error {
	switch {
	case r.replayed.Shows():
		return &exitError{verdict.ExitDivergence, errors.New("the finding reproduced at first, so the exit code is 1, although the runs in the report passed")}
	case r.replayed != nil && r.replayed.Runs == 0 && replay.IsOfBug(file):
		return &exitError{outcome.ExitInconclusive, errors.New(replay.Sentence(r.replayed))}
	}
	return nil
}

func nameOfBug(b *bugs.Bug) string {
	return cmp.Or(b.Title, b.Cause, b.Heading(), string(b.Signature))
}

// ask finds out whether the target has a bug, and returns a line that says so.
func (r *replayer) ask(ctx context.Context, target bugs.Replayer, b *bugs.Bug) string {
	var effort bugs.Effort
	if r.cmd.Flags().Changed("times") {
		effort.Times = r.opt.times
	}
	r.replayed = new(bugs.Replay(ctx, target, b, effort))
	name := nameOfBug(b)
	switch {
	case r.replayed.Shows():
		name = cmp.Or(name, r.replayed.Shown.Title)
	case r.replayed.Present == bugs.Unknown && r.replayed.Other != nil:
		name = r.replayed.Other.Title
	}
	if name == "" || evidence.OmitsShipped() {
		return replay.Sentence(r.replayed)
	}
	return safetext.Line(replay.Sentence(r.replayed) + ": " + name)
}

// replayEach replays every reproducer of a bug's folder until one fails. Any other arguments are replayed as they are.
func replayEach(args []string, one func(args []string) error) (first error) {
	if len(args) > 1 || !bugs.IsFolder(args[0]) {
		return one(args)
	}
	files := bugs.Reproducers(args[0])
	if files == nil {
		return one(args)
	}
	for _, file := range files {
		err := one([]string{file})
		exit, judged := errors.AsType[*exitError](err)
		switch {
		case err == nil || judged && exit.code == verdict.ExitOK:
		case judged && (exit.code == replay.BisectSkip || exit.code == outcome.ExitInconclusive): // another may yet show the bug
			first = cmp.Or(first, err)
		default:
			return err
		}
	}
	return first
}

// demandTarget returns an error if the bug of another server would be tested on the bundled node. A record has no command to take
// instead, because anyone who can edit it could then run a program.
func (r *replayer) demandTarget(file string) error {
	if !replay.IsOfBug(file) || r.cmd.Flags().Changed("target") {
		return nil
	}
	b, err := bugs.ReadFile(file)
	if err != nil || b.First == "" || strings.Contains(b.First, ", "+bundled.Product) {
		return err
	}
	return fmt.Errorf("name the server to test, as in --target cmd:./my-server; this bug was found on %s", b.First)
}
