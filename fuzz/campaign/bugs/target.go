package bugs

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/input/subject"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/internal/fileutil"
)

// Target runs reproducers on the server under test.
type Target struct {
	replayer tracker.Replayer
	// bugs is the collection of the campaign that follows a replay. It may be nil.
	bugs *tracker.Collection
}

// TargetForCases returns a target that runs cases on the servers of opts.
func TargetForCases(opts triage.Options) *Target { return &Target{replayer: triage.New(opts).Bench()} }

// TargetOf returns a target that runs the traces or schedules of an engine until ctx ends. It is nil for an engine that reports cases.
func TargetOf(ctx context.Context, eng campaign.Engine, opts triage.Options) *Target {
	if opts.Engine, _ = eng.(subject.Engine); opts.Engine == nil {
		return nil
	}
	t := triage.New(opts)
	context.AfterFunc(ctx, t.Stop)
	return &Target{t.Bench(), opts.Bugs}
}

// Validate returns an error if a reproducer cannot be parsed.
func (t *Target) Validate(ctx context.Context, b *Bug) error {
	if _, err := t.replayer.Read(ctx, b.file, b.record); err != nil {
		return unreadable([]string{err.Error()})
	}
	return nil
}

// Replay finds out whether the target has a bug. It makes as many runs as that takes if times is zero. A bug that shows
// also fails a later campaign with the options that were given to [TargetOf].
func (t *Target) Replay(ctx context.Context, b *Bug, times int) *Result {
	b.record.Seed = b.Seed
	seen := tracker.Replay(ctx, t.replayer, b.record, tracker.Effort{Times: times})
	if seen.Shows() {
		shown := *seen.Shown
		shown.Hits, shown.Runs = seen.Hits, seen.Runs
		t.bugs.NoteReproduced(&shown)
	}
	return &Result{b, seen}
}

// Reduce writes a smaller trace or schedule with the same failure to output, and its script next to that. It returns a report of a few lines.
func (t *Target) Reduce(ctx context.Context, b *Bug, budget time.Duration, output string) (report string, _ error) {
	seen := t.Replay(ctx, b, 0).seen
	if !seen.Shows() {
		return "", fmt.Errorf("the target passes this %s in %d runs, so there is nothing to reduce", b.Kind[1:], seen.Runs)
	}
	seen.Shown.Hits, seen.Shown.Runs = b.record.Hits+seen.Hits, b.record.Runs+seen.Runs
	limited, cancel := context.WithTimeout(ctx, budget)
	defer cancel()
	small := t.replayer.Shrink(limited, seen.Shown)
	if small == nil {
		return "", errors.Join(ctx.Err(), fmt.Errorf("nothing smaller fails reliably with %q; try a longer --max-time", seen.Shown.Title))
	}
	written, err := writeReduced(output, small.Text, small.Script)
	if err != nil {
		return "", err
	}
	ending := ""
	if !small.Reduced {
		ending = "; not fully reduced, so try again on the result"
	}
	return fmt.Sprintf("reduced from %d steps to %d%s\n%s\nreproduced in %d of %d runs\nwritten to %s",
		b.record.Steps, small.Steps, ending, small.Title, small.Hits, small.Runs, written), nil
}

// writeReduced writes a reduced input and its script, which may be nil, and returns their names. The user has named only the input's file, so the script
// takes the place of nothing but an earlier script.
func writeReduced(output string, text, script []byte) (written string, err error) {
	if err := fileutil.Rewrite(output, text); err != nil || script == nil {
		return output, err
	}
	file := output + ".py"
	if old, _ := os.ReadFile(file); bytes.HasPrefix(old, usageOf(script)) { // it is mostly missing
		err = fileutil.Replace(file, script)
	} else {
		file, err = fileutil.Add(output, ".py", script)
	}
	return output + " and " + file, err
}

// usageOf returns the first two lines of a script, which are the same in all that slotdiff writes.
func usageOf(script []byte) []byte {
	lines := bytes.SplitAfterN(script, []byte("\n"), 3)
	return bytes.Join(lines[:min(2, len(lines))], nil)
}
