package baseline

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/internal/suggest"
)

// Two kinds of entry name known bugs in place of a cause or a case:
//
//	ok | fixes=all | REASON            accepts the answers of a target that has fixed them
//	skip | bugs=valkey-9.1 | REASON    skips the cases in which they make a server fail
//
// Each takes names of bugs, releases, or all, separated by commas.
const (
	fixesKey = "fixes="
	bugsKey  = "bugs="
	allBugs  = "all"
)

// selects reports whether a word of such an entry stands for a bug.
func selects(word string, b *bugs.Bug) bool {
	if word == allBugs || word == b.Name {
		return true
	}
	return strings.Contains(word, "-") && b.Affects(bugs.Release(word).Identity()) // a release, such as valkey-9.1
}

// fixedBugs returns the words of an entry "ok | fixes=...", or nil for any other.
func (e *Difference) fixedBugs() []string { return wordsAfter(fixesKey, e.Cause) }

// skippedBugs returns the words of an entry "skip | bugs=...", or nil for any other. They stand where other such entries have their cases.
func (e *Difference) skippedBugs() []string {
	if !e.Skips {
		return nil
	}
	return wordsAfter(bugsKey, e.Case)
}

func wordsAfter(key, text string) []string {
	if words, ok := strings.CutPrefix(text, key); ok {
		return strings.Split(words, ",")
	}
	return nil
}

// namesBug reports whether one of the words stands for the bug.
func namesBug(words []string, b *bugs.Bug) bool {
	return slices.ContainsFunc(words, func(w string) bool { return selects(w, b) })
}

// checkBugs returns an error if an entry names a bug or a release that the table does not have.
func (e *Difference) checkBugs() error {
	for _, word := range slices.Concat(e.fixedBugs(), e.skippedBugs()) {
		if slices.ContainsFunc(bugs.All(), func(b *bugs.Bug) bool { return selects(word, b) }) {
			continue
		}
		var names []string
		for _, b := range bugs.All() {
			names = append(names, b.Name)
		}
		hint := cmp.Or(suggest.DidYouMean(word, names), "see docs/generated/findings.md")
		return fmt.Errorf("%q is not all, a known bug or a release that has one (%s)", word, hint)
	}
	return nil
}

// aboutBugs reports whether an entry names bugs. Such an entry is neither wide nor stale: the table limits it, and may grow.
func (e *Difference) aboutBugs() bool {
	return e.fixedBugs() != nil || e.skippedBugs() != nil
}

// AcceptFix returns why the lists accept the fix of a bug, or "".
func (s *Set) AcceptFix(b *bugs.Bug) string {
	return s.forBug(func(e *Difference) bool { return namesBug(e.fixedBugs(), b) })
}

// skipForBug returns why a case is skipped as one in which a known bug makes a server fail, or "".
func (s *Set) skipForBug(name string) string {
	skipsBugs := func(e Difference) bool { return e.skippedBugs() != nil }
	if !slices.ContainsFunc(s.lists, func(d *Differences) bool { return slices.ContainsFunc(d.Entries, skipsBugs) }) {
		return "" // a short run then does not have to parse the table of bugs
	}
	for _, b := range bugs.InCase(name) {
		if why := s.forBug(func(e *Difference) bool { return b.Effect != bugs.Wrong && namesBug(e.skippedBugs(), b) }); why != "" {
			return "bug " + b.Name + ": " + why
		}
	}
	return ""
}

func (s *Set) forBug(matches func(*Difference) bool) string {
	for _, d := range s.lists {
		for i := range d.Entries {
			if e := &d.Entries[i]; matches(e) && s.about(e) && !e.Expired(s.now) {
				return s.use(d, use{entry: e})
			}
		}
	}
	return ""
}
