package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/base/safetext"
	"github.com/slotdiff/slotdiff/internal/fuzz/tracker"
)

// replaySaved replays a trace or a schedule. If it was saved for a bug, it first says whether that very bug is still there.
func (r *replayer) replaySaved(s *saved, bisect bool) error {
	flags, times := r.cmd.Flags(), 0
	if flags.Changed("times") {
		times = r.opt.times
	}
	if name := cmp.Or(s.bug.Title, s.bug.Cause, s.bug.Heading(), string(s.bug.Signature)); name != "" || bisect || times > 1 {
		s.first = func(ctx context.Context, bench tracker.Bench) (done bool, _ error) {
			r.replayed = new(tracker.Replay(ctx, bench, s.bug, times))
			s.replayed = r.replayed
			out := r.cmd.OutOrStdout()
			if r.opt.format != "text" {
				out = r.cmd.ErrOrStderr()
			}
			fmt.Fprintln(out, safetext.Line(describeReplay(r.replayed, name)))
			return bisect, nil
		}
	}
	ofCollection := tracker.IsFolder(filepath.Dir(s.file)) && !flags.Changed("oracle") && !flags.Changed("new")
	words := s.words(r.cmd, bisect || ofCollection, func(f *pflag.Flag) bool {
		ofCases := f.Name == "mode" && f.Value.String() == "strict" || f.Name == "allow-additions" // a run repeats these in every replay command
		return !ofCases && f.Name != "bisect"
	})
	r.note("running %s", evidence.CommandLine(append([]string{"fuzz", s.fuzzer.Name()}, words...)...))
	err := s.run(r.cmd, r.cmd.OutOrStdout(), words)
	if passed := err == nil && s.summary != nil && len(s.summary.Findings)+len(s.summary.Withheld) == 0; passed && r.replayed.Shows() {
		return &exitError{verdict.ExitDivergence, errors.New("the finding reproduced at first, so the exit code is 1, although the runs in the report passed")}
	}
	return err
}

func describeReplay(r *tracker.Result, name string) (text string) {
	switch {
	case r.Shows():
		text, name = fmt.Sprintf("the finding reproduces in %d of %d runs", r.Hits, r.Runs), cmp.Or(name, r.Shown.Title)
	case r.Gone:
		text = fmt.Sprintf("the finding does not reproduce in %d runs", r.Runs)
	case r.Runs > 0:
		text = fmt.Sprintf("the finding has not shown in %d runs, which are too few for its rate; try --times", r.Runs)
	default:
		text = "the finding could not be tested, because its runs end early or lack a directive"
	}
	if name == "" || evidence.OmitsShipped() {
		return text
	}
	return text + ": " + name
}
