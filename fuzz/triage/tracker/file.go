package tracker

import (
	"bytes"
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"
)

// This file adds the failures that a search has found to a collection.

// maxReproducers bounds the failing reproducers of one bug, because each is replayed every night.
const maxReproducers = 8

// File returns the bug that a confirmed failure belongs to, which it adds unless it is a known one. The failure's status is [New] if it
// fails the campaign, and otherwise [Open].
func (c *Collection) File(found *Bug) *Bug {
	c.mu.Lock()
	defer c.mu.Unlock()
	defer c.lockDir()()
	if e := c.first(found.isReductionOf); e != nil {
		c.update(e, func(b *Bug) { b.adoptReduced(found) })
		return e.main().Bug
	}
	if c.match(found) == nil {
		c.adoptSame(found)
	}
	e := c.match(found)
	if c.belongsOnChecklist(found, e) {
		return c.checkOff(found, e)
	}
	switch {
	case e == nil:
		e = c.add(found)
	case c.isWorthKeeping(found, e):
		e = c.addVariant(e.main(), found)
	}
	c.seen(e)
	return e.main().Bug
}

func (b *Bug) isReductionOf(e *entry) bool {
	return b.ReducedFrom != nil && bytes.Equal(b.ReducedFrom, e.Text) && b.Inherited == e.Inherited
}

// match returns the entry that is the [Same] as a failure, or nil. It prefers a reproducer that still fails, and then one with the same symptom and
// trigger.
func (c *Collection) match(found *Bug) *entry {
	return cmp.Or(
		c.first(func(e *entry) bool { return e.isSame(found) && e.reproduces() && e.standsFor(found) }),
		c.first(func(e *entry) bool { return e.isSame(found) && e.reproduces() }),
		c.first(func(e *entry) bool { return e.isSame(found) && e.main().Status != Fixed }),
		c.first(func(e *entry) bool { return e.isSame(found) }),
	)
}

// isSame is [Same], with the row of the entry's bug if its own reproducer has none.
func (e *entry) isSame(found *Bug) bool {
	known := *e.Bug
	known.Row = cmp.Or(e.Row, e.main().Row)
	return Same(&known, found)
}

func (e *entry) standsFor(found *Bug) bool {
	return e.Kind == found.Kind && e.symptom() == found.symptom() && slices.Equal(e.Trigger, found.Trigger)
}

// isWorthKeeping reports whether a failure is a new way to trigger the bug that it matches. The bug then counts as fixed only when this reproducer
// passes too.
func (c *Collection) isWorthKeeping(found *Bug, matched *entry) bool {
	switch {
	case !found.hasInput() || bytes.Equal(found.Text, matched.Text):
		return false
	case !matched.reproduces():
		return true
	}
	failing := slices.DeleteFunc(c.family(matched), func(e *entry) bool { return !e.reproduces() })
	return found.IsSmall() && !matched.standsFor(found) && len(failing) < maxReproducers
}

// Met notes that the search has run into the symptom and the trigger of a known reproducer. Only a stack proves that it was that bug.
func (c *Collection) Met(b *Bug) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if b.Signature.HasStack() {
		c.seen(c.find(b.ID))
	}
}

// Match returns the unfixed bug that a failure would be filed under, or nil.
func (c *Collection) Match(found *Bug) *Bug {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch e := c.match(found); {
	case c.belongsOnChecklist(found, e):
		return c.listing(found)
	case e != nil && e.reproduces():
		return e.main().Bug
	}
	return nil
}

// seen notes that the target has the failure of an entry. That changes no file of a bug which was open and failing.
func (c *Collection) seen(e *entry) {
	e.present, e.claimed = Yes, true
	if e.Passes > 0 {
		c.update(e, func(b *Bug) { b.Passes, b.Last = 0, c.build })
	}
	switch main := e.main(); {
	case main.Status != Fixed:
	case main.was == Fixed:
		c.update(main, func(b *Bug) { b.Status, b.BackIn, b.Last = Back, c.build, c.build })
	default: // this campaign has called it fixed too soon
		c.update(main, func(b *Bug) { b.Status, b.FixedIn, b.Last = main.was, "", c.build })
	}
}

func (c *Collection) add(found *Bug) *entry {
	var salt []byte
	if !found.IsSmall() { // its trigger is not known, so two shards may mean different bugs
		salt = found.Text
	}
	id := cmp.Or(found.ID, found.Row, found.newID(salt))
	for c.isTaken(id) {
		id = found.newID(append([]byte(id), found.Text...))
	}
	return c.insert(id, *found)
}

// addVariant keeps another reproducer of a bug, in a folder below that of the bug, and notes that for the campaign's summary.
func (c *Collection) addVariant(main *entry, found *Bug) *entry {
	variant := *found
	variant.Status = Open
	e := c.find(variantID(main.ID, found))
	if e == nil {
		e = c.insert(variantID(main.ID, found), variant)
		c.noteVariant(e, main)
	}
	e.duplicateOf = main
	c.update(main, func(b *Bug) { b.Last, b.Row = c.build, cmp.Or(b.Row, found.Row) })
	return e
}

func (c *Collection) noteVariant(e, main *entry) {
	c.joined = append(c.joined, fmt.Sprintf("new variant of %s: %s", main.ID, e.Title))
}

func variantID(of string, variant *Bug) string {
	folder, _, _ := strings.Cut(of, "/")
	return path.Join(folder, variantsDir, digestOf(variant.Text))
}

func (c *Collection) insert(id string, b Bug) *entry {
	b.ID, b.First, b.Last = id, c.build, c.build
	e := &entry{Bug: &b, claimed: true, present: Yes}
	c.entries = append(c.entries, e)
	c.store(&b, nil)
	return e
}

// adoptReduced gives a bug a smaller form of its own reproducer. It keeps a title that the user may have edited.
func (b *Bug) adoptReduced(small *Bug) {
	title := b.Title
	if b.Status == New || strings.HasSuffix(small.Title, strings.TrimPrefix(title, Title(b.Trigger, ""))) {
		title = small.Title
	}
	b.Reproducer, b.Cause, b.Row = small.Reproducer, small.Cause, cmp.Or(b.Row, small.Row)
	b.Title, b.Signature, b.onPage = title, small.Signature, ""
}

// Resume adds a bug that the campaign had found before it was resumed. If it failed the campaign then, it still does.
func (c *Collection) Resume(found *Bug) {
	c.mu.Lock()
	defer c.mu.Unlock()
	defer c.lockDir()()
	c.adoptSame(found)
	e := c.first(func(e *entry) bool { return e.ID == found.ID || bytes.Equal(e.Text, found.Text) })
	if e == nil {
		c.add(found)
	} else if found.Status.Fails() && e.Status == Open && e.duplicateOf == nil {
		c.update(e, func(b *Bug) { b.Status = found.Status })
	}
}
