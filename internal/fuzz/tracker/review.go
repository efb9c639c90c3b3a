package tracker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/internal/harness/judge"
)

// claim returns the entries of a bench for which take is true. take marks them, because several fuzzers run cases.
func (c *Collection) claim(bench Bench, take func(*entry) bool) (list []*entry) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, e := range c.entries {
		if bench.Takes(e.Bug) && take(e) {
			list = append(list, e)
		}
	}
	return list
}

func (c *Collection) current(e *entry) *Bug {
	c.mu.Lock()
	defer c.mu.Unlock()
	return e.Bug
}

// reviewedAtOnce is how many bugs are replayed at once.
const reviewedAtOnce = 6

// Review replays the bugs that a bench can run, and notes which are fixed and which are back. One without a result keeps its status. The
// error is about a reproducer that cannot be read.
func (c *Collection) Review(ctx context.Context, bench Bench) (err error) {
	due := c.claim(bench, func(e *entry) (free bool) {
		free, e.claimed = !e.claimed, true
		return free
	})
	for _, e := range due {
		b := c.current(e)
		err = errors.Join(err, bench.Check(ctx, filepath.Join(c.Folder(b.ID), b.Kind.File()), b))
	}
	if err != nil || due == nil {
		return err
	}
	judge.Repeat(ctx, len(due), reviewedAtOnce, func(i int) bool {
		c.note(due[i], Replay(ctx, bench, c.current(due[i]), 0))
		return true
	})
	if ctx.Err() != nil { // a later turn may have the time
		c.claim(bench, func(e *entry) bool {
			e.claimed = e.replayed || e.was == ""
			return false
		})
	}
	c.joinDuplicates(ctx, bench) // shards, or people, may have added one bug twice
	return nil
}

// maxCounted is the number of runs from which a rate is halved, so that it follows the recent builds.
const maxCounted = 100

func (c *Collection) note(e *entry, r Result) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case r.Shown != nil:
		c.update(e, func(b *Bug) {
			c.seen(e, b)
			b.Steps, b.Trigger, b.Page, b.Script = r.Shown.Steps, r.Shown.Trigger, r.Shown.Page, r.Shown.Script
			b.Cause, b.Signature = r.Shown.Cause, r.Shown.Signature // a function may have been renamed
			b.Hits, b.Runs = b.Hits+r.Hits, b.Runs+r.Runs
			if b.Runs >= maxCounted {
				b.Hits, b.Runs = (b.Hits+1)/2, (b.Runs+1)/2
			}
		})
	case r.Gone && e.isRaceOf(c.build): // it is rarer than it seemed
		c.update(e, func(b *Bug) { b.Runs += r.Runs })
	case r.Gone && !e.replayed:
		e.replayed = true
		c.update(e, func(b *Bug) { b.Status, b.FixedIn = Fixed, cmp.Or(b.FixedIn, c.build) })
	}
}

// isRaceOf reports whether a bug that does not always show was last seen on a build, which therefore has no fix.
func (b *Bug) isRaceOf(build string) bool {
	_, last, _ := strings.Cut(b.Last, buildWord)
	return b.Hits < b.Runs && last != "" && strings.HasSuffix(build, buildWord+last)
}

// Tend reduces the bugs of earlier campaigns that are still long, the shortest first, until ctx ends. Each gets at most a budget.
func (c *Collection) Tend(ctx context.Context, bench Bench, budget time.Duration) {
	const atOnce = 2
	due := c.claim(bench, func(e *entry) (long bool) {
		long = e.Page != nil && e.replayed && !e.reducing && e.mayShrink()
		e.reducing = e.reducing || long
		return long
	})
	slices.SortStableFunc(due, func(a, b *entry) int { return c.current(a).Steps - c.current(b).Steps })
	judge.Repeat(ctx, len(due), atOnce, func(i int) bool {
		limited, cancel := context.WithTimeout(ctx, budget)
		defer cancel()
		if small := bench.Shrink(limited, c.current(due[i])); small != nil {
			c.shrunk(due[i], small)
			c.joinDuplicates(ctx, bench)
		}
		return true
	})
}

// mayShrink is also true for a long reproducer whose reduction has ended, because luck decides how far that of a race gets.
func (r *Reproducer) mayShrink() bool { return !r.Reduced || r.Steps > FewSteps && r.Hits < r.Runs }

func (c *Collection) shrunk(e *entry, small *Bug) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if small.Steps <= e.Steps { // the search may have found a smaller one meanwhile
		c.update(e, func(b *Bug) {
			b.adopt(small)
			b.Row = cmp.Or(b.Row, small.Row)
		})
	}
}

func (c *Collection) joinDuplicates(ctx context.Context, bench Bench) {
	for _, e := range slices.Backward(c.claim(bench, func(e *entry) bool { return e.replayed })) {
		c.joinWithKnown(ctx, bench, e)
	}
}

// joinWithKnown tests whether a bug of an earlier campaign is another open one. The older folder stays, with the better reproducer and both
// notes.
func (c *Collection) joinWithKnown(ctx context.Context, bench Bench, e *entry) {
	c.filing.Lock()
	defer c.filing.Unlock()
	b := c.current(e)
	if b.Status != Open || b.Page == nil {
		return
	}
	isOther := func(other *entry) bool { return other != e && other.Status == Open && other.replayed }
	known, _ := Explain(ctx, bench, c.where(isOther), b)
	c.mu.Lock()
	defer c.mu.Unlock()
	if known == nil || c.find(b.ID) == nil {
		return
	}
	kept, gone := c.find(known.ID), e
	if slices.Index(c.entries, gone) < slices.Index(c.entries, kept) {
		kept, gone = gone, kept
	}
	c.update(kept, func(b *Bug) {
		if b.Note, b.Row = joinNotes(b.Note, gone.Note), cmp.Or(b.Row, gone.Row); gone.replaces(b) {
			b.adopt(gone.Bug)
		}
	})
	if c.err == nil {
		c.err = gone.remove(c.Folder(gone.ID))
	}
	c.entries = slices.DeleteFunc(c.entries, func(other *entry) bool { return other == gone })
	c.joined = append(c.joined, fmt.Sprintf("%s is the same bug as %s, which replaces it", gone.ID, kept.ID))
}

func joinNotes(a, b string) string {
	switch {
	case strings.Contains(a, b):
		return a
	case strings.Contains(b, a):
		return b
	}
	return a + "; " + b
}
