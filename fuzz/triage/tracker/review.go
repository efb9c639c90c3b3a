package tracker

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/subject"
	"github.com/slotdiff/slotdiff/internal/parallel"
)

// This file has what a campaign does with the stored bugs: it replays them, reduces the long ones, and joins duplicates.

// claim returns the entries of a replayer for which take is true. take marks them, because several fuzzers run cases.
func (c *Collection) claim(replayer Replayer, take func(*entry) bool) []*entry {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.where(func(e *entry) bool { return replayer.Takes(e.Bug) && take(e) })
}

func (c *Collection) current(e *entry) *Bug {
	c.mu.Lock()
	defer c.mu.Unlock()
	return e.Bug
}

// isFollowed reports whether campaigns replay an entry.
func (c *Collection) isFollowed(e *entry) bool {
	return e.main().Status != Intended && !(c.FailuresOnly && e.IsAnswer())
}

// reviewedAtOnce is how many reproducers are replayed at once.
const reviewedAtOnce = 6

// Review replays the reproducers that a replayer can run, and notes which bugs are fixed and which are back. A bug whose replay is inconclusive keeps
// its status.
func (c *Collection) Review(ctx context.Context, replayer Replayer) {
	due := c.claim(replayer, func(e *entry) (free bool) {
		free, e.claimed = !e.claimed, true
		return free && c.prepare(ctx, replayer, e) && c.isFollowed(e)
	})
	parallel.Repeat(ctx, len(due), reviewedAtOnce, func(i int) bool {
		b := c.current(due[i])
		c.note(due[i], Replay(ctx, replayer, b, Effort{passed: b.Passes, most: campaignRuns}))
		return true
	})
	c.reviewRows(ctx, replayer, due)
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, e := range due {
		e.claimed = e.present != Unknown || ctx.Err() == nil // a later turn may have the time
		c.closeIfFixed(e.main())
	}
	c.joinDuplicates() // shards, or people, may have added one bug twice
}

// prepare reports whether a reproducer can be run. It adds the trigger to a record of format 1.
func (c *Collection) prepare(ctx context.Context, replayer Replayer, e *entry) bool {
	b, err := replayer.Read(ctx, filepath.Join(c.Folder(e.ID), e.Kind.File()), e.Bug)
	if err != nil {
		c.noteProblem(err)
		return false
	}
	e.Bug = b
	return true
}

func (c *Collection) note(e *entry, r Result) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case r.Shows():
		c.update(e, func(b *Bug) {
			b.Page, b.Script, b.Timeline = r.Shown.Page, r.Shown.Script, r.Shown.Timeline
			b.Cause = cmp.Or(b.Cause, r.Shown.Cause)
			b.identifyBy(r.Shown.Signature)
			b.lowerRate(r, c.build)
			if r.Shown.Inherited == Yes && !b.isRace() { // it has shipped since, or was found without a reference
				b.Inherited = Yes
			}
		})
		c.seen(e)
	case e.present == Yes: // the search has met it meanwhile
	case e.main().Status == Fixed:
		e.present = r.Present
	case !e.isRaceOf(c.build):
		if !isSameProgram(e.Last, c.build) { // a bug that fails in every run on a busy machine may never fail on an idle one
			e.present = r.Present
		}
		c.update(e, func(b *Bug) { b.Passes = min(b.Passes+r.Runs, b.passesNeeded()) })
	}
}

// lowerRate adds a replay to the rate if the bug took clearly longer to reproduce than the recorded rate predicts. Otherwise the record stays as it
// is.
func (b *Bug) lowerRate(r Result, build string) {
	misses := r.Runs - r.Hits
	if !b.mayHavePassedOnFix(build) {
		misses += b.Passes
	}
	if misses > 0 && (!b.isRace() || float64(misses)*b.rate() > rateMargin) {
		b.Hits, b.Runs = b.Hits+r.Hits, b.Runs+r.Hits+misses
	}
}

// mayHavePassedOnFix reports whether the passes of a bug that now shows on a build may be those of a fixed build, which say nothing about its rate.
func (b *Bug) mayHavePassedOnFix(build string) bool {
	passedOnThisBuild := isSameProgram(b.Last, build) && b.FixedIn == "" || isSameProgram(b.FixedIn, build)
	return b.Passes >= b.passesNeeded() && !passedOnThisBuild
}

// isRaceOf reports whether b is a race that was last seen on this same build, which therefore cannot contain a fix.
func (b *Bug) isRaceOf(build string) bool {
	return b.isRace() && isSameBuild(b.Last, build)
}

// closeIfFixed marks a bug as fixed once all its reproducers have passed often enough, and those of its row too.
func (c *Collection) closeIfFixed(main *entry) {
	if c.passesItsOwn(main) && (main.rowPasses || c.ofRow(main) == nil) {
		c.update(main, func(b *Bug) { b.Status, b.FixedIn = Fixed, c.build })
	}
}

// passesItsOwn reports whether a bug is not yet marked as fixed, although all reproducers in its folder have passed often enough.
func (c *Collection) passesItsOwn(main *entry) bool {
	mayFail := func(e *entry) bool {
		if e.damaged { // a reproducer that cannot be read proves nothing
			return true
		}
		undecided := e.hasInput() && e.present != No
		return e.present == Yes || undecided
	}
	return main.Status != Fixed && !slices.ContainsFunc(c.family(main), mayFail) && !c.isRaceWithLiveStack(main)
}

// isRaceWithLiveStack reports whether another bug still shows the stack of a race. The race's own passes may then only mean that it has become rarer.
func (c *Collection) isRaceWithLiveStack(e *entry) bool {
	showsIt := func(other *entry) bool { return other.present == Yes && e.HasStackOf(other.Signature) }
	return e.isRace() && e.Signature.HasStack() && c.first(showsIt) != nil
}

// Reduce shrinks the stored reproducers that are still long, until ctx ends: first those of the bugs that this campaign announces, then
// crashes, then the shortest. budget limits each reduction.
func (c *Collection) Reduce(ctx context.Context, replayer Replayer, budget time.Duration) {
	const atOnce = 2
	due := c.claim(replayer, func(e *entry) bool {
		take := !e.reducing && c.isWorthReducing(e)
		e.reducing = e.reducing || take
		return take
	})
	slices.SortStableFunc(due, func(x, y *entry) int {
		a, b := c.current(x), c.current(y)
		return cmp.Or(a.Status.order()-b.Status.order(), a.effect()-b.effect(), a.Steps-b.Steps)
	})
	parallel.Repeat(ctx, len(due), atOnce, func(i int) bool {
		limited, cancel := context.WithTimeout(ctx, budget)
		defer cancel()
		if small := replayer.Shrink(limited, c.current(due[i])); small != nil {
			c.shrunk(due[i], small)
		}
		return true
	})
}

// isWorthReducing reports whether a reduction could give a bug a better reproducer. It needs an intact one that still fails, and one that this
// campaign has found has just had its reduction.
func (c *Collection) isWorthReducing(e *entry) bool {
	storedAndFailing := e.wasStored() && !e.damaged && e.present == Yes
	return storedAndFailing && e.mayShrink() && !c.hasSmallerStandIn(e)
}

// mayShrink is also true for a long reproducer whose reduction has ended, because how far a race can be reduced depends on luck.
func (r *Reproducer) mayShrink() bool { return !r.Reduced || r.Steps > subject.FewSteps && r.isRace() }

// hasSmallerStandIn reports whether a long reproducer belongs to a bug that a short one shows too. Once that passes, the long one is reduced.
func (c *Collection) hasSmallerStandIn(e *entry) bool {
	isShort := func(other *entry) bool {
		return other.present == Yes && other.hasInput() && other.Steps <= subject.FewSteps
	}
	return !isShort(e) && slices.ContainsFunc(c.family(e), isShort)
}

func (c *Collection) shrunk(e *entry, small *Bug) {
	c.mu.Lock()
	defer c.mu.Unlock()
	provedMinimal := small.Steps == e.Steps && small.Reduced && !e.Reduced
	gains := small.Steps < e.Steps || provedMinimal
	if gains && (e.IsShownBy(small) || e.check() == small.check()) {
		c.update(e, func(b *Bug) { b.adoptReduced(small) })
		c.joinDuplicates()
	}
}

// joinDuplicates joins each bug that is the [Same] as an older one. One that has been announced keeps its folder, because an issue may link
// to that. The folders of known bad packets stay as they are, because the checklist stands for them.
func (c *Collection) joinDuplicates() {
	unfixed := c.where(func(e *entry) bool {
		if e.duplicateOf != nil || e.isCatalogedPacket() {
			return false
		}
		identified := e.Signature.HasStack() || e.IsSmall()
		stillFails := (e.Status == Open || e.Status == New) && e.present == Yes
		return stillFails && identified
	})
	slices.SortStableFunc(unfixed, func(a, b *entry) int { return b.Status.order() - a.Status.order() }) // the announced ones first
	for i, e := range unfixed {
		at := slices.IndexFunc(unfixed[:i], func(older *entry) bool { return Same(older.Bug, e.Bug) })
		switch {
		case at < 0:
		case e.DuplicateOf != "": // its record already names another bug
		case !e.wasStored() && e.Status == New: // the finding of this campaign names its folder
		case e.Status == New && c.moveToVariants(e, unfixed[at].main()):
		default:
			c.update(e, func(b *Bug) { b.Status, b.DuplicateOf = Open, unfixed[at].ID })
			c.joined = append(c.joined, fmt.Sprintf("%s is a duplicate of %s", e.ID, unfixed[at].ID))
			c.link()
		}
	}
}

// moveToVariants makes a bug that has never been announced a variant of another, and reports whether that was possible.
func (c *Collection) moveToVariants(e, main *entry) bool {
	defer c.lockDir()()
	id := variantID(main.ID, e.Bug)
	if len(c.family(e)) > 1 || os.MkdirAll(filepath.Dir(c.Folder(id)), 0o755) != nil || os.Rename(c.Folder(e.ID), c.Folder(id)) != nil {
		return false
	}
	e.Bug = new(*e.Bug)
	e.ID, e.duplicateOf = id, main
	c.update(e, func(b *Bug) { b.Status = Open })
	c.noteVariant(e, main)
	return true
}
