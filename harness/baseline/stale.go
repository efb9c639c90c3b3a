package baseline

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
)

// fix is what a run did not need of an entry.
type fix struct {
	entry *Difference
	whole bool
	// left has what is still needed of each listed case that is fixed in part, and nil for one that is fixed.
	left map[*Listed][]Step
}

// fixes returns the entries of a list that accept differences which the run would have shown, and did not. It requires s.mu.
func (s *Set) fixes(d *Differences, fullRun bool) (out []fix) {
	for i := range d.Entries {
		e := &d.Entries[i]
		f := fix{entry: e}
		switch {
		case e.Spent:
			f.whole = true
		case !s.about(e) || s.void(e) != "" || e.aboutBugs():
		case e.Listing != nil:
			f = s.fixOfListing(d, e, fullRun)
		case !s.used[use{entry: e}]:
			f.whole = s.wouldShow(d, e.Case, fullRun) || slices.Contains(s.disproved, e.Cause)
		}
		if f.whole || len(f.left) > 0 {
			out = append(out, f)
		}
	}
	return out
}

func (s *Set) fixOfListing(d *Differences, e *Difference, fullRun bool) fix {
	f, gone := fix{entry: e, left: map[*Listed][]Step{}}, 0
	for i := range e.Listing.Cases {
		l := &e.Listing.Cases[i]
		var needed []Step
		for j, step := range l.Steps {
			if s.used[use{e, l, j}] {
				needed = append(needed, step)
			}
		}
		switch {
		case !s.wouldShow(d, l.Case, fullRun):
		case needed == nil && !s.used[use{e, l, 0}]:
			f.left[l] = nil
			gone++
		case len(needed) < len(l.Steps):
			f.left[l] = needed
		}
	}
	f.whole = gone == len(e.Listing.Cases)
	return f
}

// void returns why an entry accepts nothing whatever the server does, or "".
func (s *Set) void(e *Difference) string {
	switch {
	case fatal(e.Cause):
		return "a crash or a hang of the server under test cannot be accepted"
	case e.Expired(s.now):
		return "expired on " + e.Expires.Format(time.DateOnly)
	case e.Listing != nil && len(e.Listing.Cases) == 0:
		return "it lists no case: delete it"
	}
	return ""
}

// wouldShow reports whether the run would have shown a difference in a case, in those of a pattern, or in any if name is empty.
func (s *Set) wouldShow(d *Differences, name string, fullRun bool) bool {
	for _, id := range d.caseIDs(name) {
		if complete, ran := s.complete[id]; ran {
			return complete
		}
	}
	return fullRun && name != Fuzzing && !strings.HasSuffix(name, ".case") // a run of all cases has none of the user's files
}

// Stale describes the entries of a list that accept nothing: expired, for a crash or a hang, or unused. fullRun means that all cases ran.
func (s *Set) Stale(d *Differences, fullRun bool) []string {
	void, fixed := s.Unneeded(d, fullRun)
	return append(void, fixed...)
}

// Unneeded is [Set.Stale] in two parts: the entries that cannot accept anything, and those whose differences are gone, wholly or in part.
func (s *Set) Unneeded(d *Differences, fullRun bool) (void, fixed []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	describe := func(e *Difference, why string) string {
		what := e.Cause
		if what == anything || e.Skips {
			what = e.Case
		}
		return fmt.Sprintf("%s:%d: %s: %s", d.File, e.Line, what, why)
	}
	for i := range d.Entries {
		if e := &d.Entries[i]; s.about(e) && s.void(e) != "" {
			void = append(void, describe(e, s.void(e)))
		}
	}
	for _, f := range s.fixes(d, fullRun) {
		if f.entry.Once == "" { // it was meant to be needed only once
			fixed = append(fixed, describe(f.entry, f.String()))
		}
	}
	return void, fixed
}

func (f fix) String() string {
	switch {
	case f.entry.Skips:
		return "there is no such case"
	case f.entry.Listing == nil:
		return "unused in this run"
	}
	var names []string
	for i := range f.entry.Listing.Cases {
		l := &f.entry.Listing.Cases[i]
		if left, changed := f.left[l]; changed && left != nil {
			names = append(names, fmt.Sprintf("%d of %d steps of %s", len(l.Steps)-len(left), len(l.Steps), l.Case))
		} else if changed {
			names = append(names, l.Case)
		}
	}
	text := "unused in " + names[0]
	if len(names) > 1 {
		text += fmt.Sprintf(" and %d more", len(names)-1)
	}
	if !f.whole {
		text += ", and still needed elsewhere"
	}
	return text
}

// Prune removes from a list's file what [Set.Unneeded] calls fixed, and the listings of entries that the user has deleted. It returns how
// many entries it has removed, and how many it has narrowed. Comments stay, and so does whatever was added to the file since d was read.
func (s *Set) Prune(d *Differences, fullRun bool) (removed, narrowed int, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	changes, _, _ := s.pruning(d, d, fullRun)
	if len(changes) == 0 {
		return 0, 0, nil
	}
	err = edit(d.File, "", func(now *Differences, t *layout) {
		changes, removed, narrowed = s.pruning(d, now, fullRun)
		t.apply(changes)
	})
	return removed, narrowed, err
}

// pruning returns the changes that take what the run did not need of d out of now, which is a later text of the same file. They are by line, and ""
// deletes a line.
func (s *Set) pruning(d, now *Differences, fullRun bool) (changes map[int]string, removed, narrowed int) {
	changes = map[int]string{}
	needed := map[*Listing]bool{}
	for i := range now.Entries {
		needed[now.Entries[i].Listing] = true
	}
	for _, old := range s.fixes(d, fullRun) {
		f := old.movedTo(now.successor(d, old.entry))
		if !f.whole && len(f.left) == 0 {
			continue
		}
		for l, left := range f.left {
			changes[l.Line] = ""
			if left != nil {
				changes[l.Line] = Listed{Case: l.Case, Steps: left}.String()
			}
		}
		if f.whole {
			changes[f.entry.Line], needed[f.entry.Listing] = "", false
			removed++
			continue
		}
		if e := s.withoutFixedMembers(d, *f.entry, s.members[old.entry], fullRun); e.Cause != f.entry.Cause {
			changes[e.Line] = e.String()
		}
		narrowed++
	}
	for _, block := range now.blocks {
		if !needed[block] && block.line != 0 {
			changes[block.line] = ""
			for _, l := range block.Cases {
				changes[l.Line] = ""
			}
		}
	}
	return changes, removed, narrowed
}

// successor returns the entry of d that stands for e, which is in an earlier text of the same file. It is nil if e is gone.
func (d *Differences) successor(earlier *Differences, e *Difference) *Difference {
	before, now := earlier.entriesLike(e), d.entriesLike(e)
	if at := slices.Index(before, e); at < len(now) {
		return now[at]
	}
	return nil
}

// entriesLike returns the entries that a review or a pruning could have made of e.
func (d *Differences) entriesLike(e *Difference) (like []*Difference) {
	name := func(e *Difference) string {
		if e.Listing == nil {
			return e.limitsAndCause()
		}
		return cmp.Or(e.Listing.ID, listedBelow+" "+e.limitsAndCause()) // pruning narrows the cause only if there is an id
	}
	want := name(e)
	for i := range d.Entries {
		if name(&d.Entries[i]) == want {
			like = append(like, &d.Entries[i])
		}
	}
	return like
}

// movedTo returns the part of a fix that holds for the successor of its entry, which may be nil. A listed case that has changed stays.
func (f fix) movedTo(e *Difference) fix {
	if e == nil {
		return fix{}
	}
	if f.left == nil {
		return fix{entry: e, whole: f.whole}
	}
	byText := map[string][]Step{}
	for l, left := range f.left {
		byText[l.String()] = left
	}
	moved, gone := fix{entry: e, left: map[*Listed][]Step{}}, 0
	for i := range e.Listing.Cases {
		l := &e.Listing.Cases[i]
		left, isFixed := byText[l.String()]
		if isFixed {
			moved.left[l] = left
		}
		if isFixed && left == nil {
			gone++
		}
	}
	moved.whole = gone == len(e.Listing.Cases)
	return moved
}

// withoutFixedMembers leaves only the used members in the group of an entry, if the run has covered all its cases.
func (s *Set) withoutFixedMembers(d *Differences, e Difference, used []string, fullRun bool) Difference {
	theme, members := causekey.ParseList(e.Cause)
	members = slices.DeleteFunc(members, func(m string) bool { return !slices.Contains(used, m) })
	isGroup := len(members) > 0 && e.Listing.ID != "" && !strings.HasPrefix(theme, causekey.Divergence)
	isUncovered := func(l Listed) bool { return !s.wouldShow(d, l.Case, fullRun) }
	if isGroup && !slices.ContainsFunc(e.Listing.Cases, isUncovered) {
		e.Cause = causekey.List(theme, members)
	}
	return e
}

// apply replaces lines by their numbers, and deletes those whose new text is empty. A deletion leaves no two blank lines together.
func (t *layout) apply(changes map[int]string) {
	var out []string
	deleted := false
	for i, line := range t.lines {
		text, changed := changes[i+1]
		afterBlank := len(out) == 0 || strings.TrimSpace(out[len(out)-1]) == ""
		switch {
		case changed && text == "", deleted && strings.HasPrefix(line, alsoMark):
			deleted = true
			continue
		case changed:
			line = text
		case deleted && t.blank(i) && afterBlank:
			continue
		}
		out, deleted = append(out, line), false
	}
	t.lines = out
}
