package tracker

import (
	"context"
	"slices"
	"sync"

	"github.com/slotdiff/slotdiff/fuzz/hazard/quirks"
	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/parallel"
)

// This file replays the reproducers in the table of known bugs before a bug counts as fixed. A fuzzer's reproducer may have a second flaw, such as a
// bad host name, for which a later build refuses the input although the bug is still there. The table's reproducers have only the trigger.

// packetCases returns the case of each known bad packet.
var packetCases = sync.OnceValue(func() (all []*Bug) {
	list, err := quirks.Load()
	if err != nil {
		panic(err) // the table is embedded, and a test reads it
	}
	cases, err := list.Cases()
	if err != nil {
		panic(err) // the cases are embedded too
	}
	for _, c := range cases {
		b := OfText(scenario.Format(c))
		b.Row = c.Header.RedisBug.Name
		all = append(all, b)
	}
	return all
})

// ofRow returns the reproducers that the table of known bugs has for a bug. It leaves out any kind of reproducer, such as a case or a trace,
// that the bug does not have itself, because the fuzzer that follows the bug cannot run other kinds.
func (c *Collection) ofRow(main *entry) (found []*Bug) {
	if main.Row == "" {
		return nil
	}
	for _, b := range slices.Concat(Table(), packetCases()) {
		if b.Row == main.Row && slices.ContainsFunc(c.family(main), func(e *entry) bool { return e.Kind == b.Kind }) {
			found = append(found, b)
		}
	}
	return found
}

// reviewRows is the last check before a replayed bug counts as fixed. If all of the bug's own reproducers pass, it also replays those that the table
// of known bugs has for it.
func (c *Collection) reviewRows(ctx context.Context, replayer Replayer, replayed []*entry) {
	c.mu.Lock()
	due := c.where(func(main *entry) bool {
		return slices.ContainsFunc(replayed, func(e *entry) bool { return e.main() == main }) && c.passesItsOwn(main)
	})
	rows := make([][]*Bug, len(due))
	for i, main := range due {
		rows[i] = slices.DeleteFunc(c.ofRow(main), func(b *Bug) bool { return !replayer.Takes(b) })
	}
	c.mu.Unlock()
	parallel.Repeat(ctx, len(due), reviewedAtOnce, func(i int) bool {
		c.noteRow(due[i], replayRow(ctx, replayer, rows[i]))
		return true
	})
}

// replayRow replays the reproducers of one row in the table of known bugs, and returns the first result that speaks against a fix. A server may lack
// what some of the reproducers need, so the bug counts as fixed if at least one reproducer passes and none fails.
func replayRow(ctx context.Context, replayer Replayer, reproducers []*Bug) (result Result) {
	for _, b := range reproducers {
		switch r := Replay(ctx, replayer, b, Effort{Times: judge.OftenEnough}); {
		case r.Shows() || r.Other != nil || ctx.Err() != nil:
			return Result{Shown: r.Shown, Hits: r.Hits, Runs: r.Runs}
		case r.Present == No:
			result = r
		}
	}
	return result
}

// noteRow records the result of a bug's reproducers in the table of known bugs. It keeps one that still fails, so that the bug's folder shows why
// the bug is open.
func (c *Collection) noteRow(main *entry, r Result) {
	c.mu.Lock()
	defer c.mu.Unlock()
	main.rowPasses = r.Present == No
	if r.Shown != nil {
		found := *r.Shown
		found.Row, found.Fuzzer, found.Inherited, found.Reduced = main.Row, main.Fuzzer, main.Inherited, true
		found.Hits, found.Runs = r.Hits, r.Runs
		c.seen(c.addVariant(main, &found))
	}
}
