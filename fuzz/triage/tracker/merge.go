package tracker

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/internal/fileutil"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// Merge makes the collection the union of itself and those in other directories, and returns how many bugs were new to it. A record that
// cannot be read is left as it is, and [News] reports it.
func (c *Collection) Merge(dirs ...string) (added int, _ error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	defer c.lockDir()()
	now := read(c.dir) // another process may have changed it since it was loaded
	c.entries, c.checklist, c.problems = now.entries, now.checklist, now.problems
	before := len(Folders(c.dir))
	for _, dir := range dirs {
		from := read(dir)
		c.mergeUnclear(from)
		c.problems = append(c.problems, from.problems...)
		unannounced := c.hasNewsFor(from) || from.hasNewsFor(c)
		for _, other := range from.entries {
			c.mergeEntry(other, from.Folder(other.ID))
		}
		c.mergeChecklist(&from.checklist, unannounced)
	}
	c.link()
	c.readOthers() // it lists the waiting failures that cannot be read
	c.writeIndex()
	return len(Folders(c.dir)) - before, c.err
}

func (c *Collection) mergeEntry(other *entry, folder string) {
	e := c.find(other.ID)
	if e == nil {
		c.copyEntry(other.ID, other, folder)
		return
	}
	if e.damaged || other.damaged {
		return
	}
	dir := c.Folder(e.ID)
	switch {
	case other.Kind == "" || bytes.Equal(e.Text, other.Text) || exists(earlierDir(dir, other.Text)):
	case exists(earlierDir(folder, e.Text)):
		c.update(e, func(b *Bug) { b.adoptReduced(other.Bug) })
	case c.find(variantID(e.ID, other.Bug)) == nil:
		c.copyEntry(variantID(e.ID, other.Bug), other, folder)
	}
	c.update(e, func(b *Bug) { b.mergeRecord(other.Bug) })
	skipped := other.ownFiles() // they would describe another reproducer
	if bytes.Equal(e.Text, other.Text) {
		skipped = nil
	}
	c.err = cmp.Or(c.err, copyMissing(dir, folder, skipped), mergeComments(dir, folder))
}

func (c *Collection) copyEntry(id string, other *entry, folder string) {
	e := &entry{Bug: new(*other.Bug), damaged: other.damaged}
	e.ID = id
	c.entries = append(c.entries, e)
	c.err = cmp.Or(c.err, createFolder(c.Folder(id), func(to string) error { return copyMissing(to, folder, nil) }))
}

func (b *Bug) mergeRecord(other *Bug) {
	if other.overrules(b) {
		b.Status, b.FixedIn, b.BackIn = other.Status, other.FixedIn, other.BackIn
	}
	switch {
	case !bytes.Equal(b.Text, other.Text):
	case other.Last == b.Last:
		b.Passes = max(b.Passes, other.Passes)
	case other.Last > b.Last:
		b.Passes = other.Passes
	}
	if bytes.Equal(b.Text, other.Text) {
		b.identifyBy(other.Signature)
	}
	if bytes.Equal(b.Text, other.Text) && other.Runs > b.Runs {
		b.Hits, b.Runs = other.Hits, other.Runs
	}
	b.First, b.Last = cmp.Or(min(b.First, other.First), b.First, other.First), max(b.Last, other.Last)
	b.Note, b.Row, b.DuplicateOf = joinNotes(b.Note, other.Note), cmp.Or(b.Row, other.Row), cmp.Or(b.DuplicateOf, other.DuplicateOf)
}

func dayOf(sighting string) string { return safetext.Prefix(sighting, len(time.DateOnly)) }

// overrules reports whether the status in a merged record replaces that in the collection's own.
func (b *Bug) overrules(own *Bug) bool {
	switch {
	case own.Status == Intended || b.Status == Intended:
		return own.Status != Intended
	case b.BackIn != own.BackIn:
		return b.BackIn > own.BackIn
	case b.Status == Fixed:
		reopenedByHand := own.FixedIn != "" && own.FixedIn == b.FixedIn
		return own.Status != Fixed && !reopenedByHand && !own.refutes(b)
	case own.Status == Fixed:
		return b.refutes(own)
	}
	return own.Status.Fails() // one campaign that has reported it is enough
}

// refutes reports whether a bug was seen on the build that a campaign took for its fix, or after that day. Closing a bug by hand names no
// new build, so nothing refutes that.
func (b *Bug) refutes(fixed *Bug) bool {
	if fixed.FixedIn == "" || fixed.FixedIn == b.FixedIn {
		return false
	}
	return b.Last == fixed.FixedIn || dayOf(b.Last) > dayOf(fixed.FixedIn)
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

// mergeComments adds the comments of the record in one folder to that in another.
func mergeComments(to, from string) error {
	own, err := readText(filepath.Join(to, RecordFile))
	other, otherErr := readText(filepath.Join(from, RecordFile))
	has := map[string]bool{}
	for line := range bytes.Lines(own) {
		has[string(bytes.TrimSpace(line))] = true
	}
	var missing []byte
	for line := range bytes.Lines(other) {
		if line = bytes.TrimSpace(line); bytes.HasPrefix(line, []byte("#")) && !has[string(line)] {
			missing = fmt.Appendf(missing, "%s\n", line)
		}
	}
	if err = errors.Join(err, otherErr); err != nil || missing == nil {
		return err
	}
	return fileutil.Replace(filepath.Join(to, RecordFile), fmt.Appendf(nil, "%s\n%s", bytes.TrimSpace(own), missing))
}

// copyMissing copies the files that a bug's folder lacks, except for some. Variants are merged as records of their own.
func copyMissing(to, from string, skipped []string) error {
	var names []string
	err := fs.WalkDir(os.DirFS(from), ".", func(name string, d fs.DirEntry, err error) error {
		if err == nil && name == variantsDir && d.IsDir() {
			return fs.SkipDir
		}
		if err == nil && d.Type().IsRegular() && !slices.Contains(skipped, name) {
			names = append(names, name)
		}
		return err
	})
	for _, name := range names {
		if err == nil {
			err = copyIfMissing(to, from, name)
		}
	}
	return err
}

// copyIfMissing copies the file name from one folder to another.
func copyIfMissing(to, from, name string) error {
	data, err := fileutil.ReadIn(from, name)
	if err != nil {
		return err
	}
	return writeIfMissing(filepath.Join(to, name), data)
}
