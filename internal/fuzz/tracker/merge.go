package tracker

import (
	"cmp"
	"os"
	"path/filepath"
	"time"

	"github.com/slotdiff/slotdiff/internal/base/fileutil"
	"github.com/slotdiff/slotdiff/internal/base/safetext"
)

// Merge adds the bugs of the collections in other directories, such as those of shards, and returns how many were new to it. Of two folders
// with one id, it keeps the shorter reproducer, both notes and the later status. Whether two ids are one bug is for the next campaign to test.
func (c *Collection) Merge(dirs ...string) (added int, _ error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, dir := range dirs {
		for _, folder := range Folders(dir) {
			other, err := readFolder(folder)
			if err != nil {
				return added, err
			}
			e := c.find(other.ID)
			if e == nil {
				added++
				c.entries = append(c.entries, &entry{Bug: other, was: other.Status})
				err = copyFiles(c.Folder(other.ID), folder, func(string) bool { return true })
			} else {
				err = c.mergeInto(e, other, folder)
			}
			if err = cmp.Or(err, c.err); err != nil {
				return added, err
			}
		}
	}
	return added, nil
}

// mergeInto requires c.mu.
func (c *Collection) mergeInto(e *entry, other *Bug, folder string) error {
	shorter := other.Kind == e.Kind && other.replaces(e.Bug)
	c.update(e, func(b *Bug) {
		if shorter {
			b.adopt(other)
		}
		if other.isLaterThan(b) {
			b.Status, b.FixedIn = other.Status, other.FixedIn
		}
		b.First, b.Last = min(b.First, other.First), max(b.Last, other.Last)
		b.Note, b.Row = joinNotes(b.Note, other.Note), cmp.Or(b.Row, other.Row)
	})
	return copyFiles(c.Folder(e.ID), folder, func(name string) bool {
		if name == PageFile || name == ScriptFile {
			return shorter
		}
		return !exists(filepath.Join(c.Folder(e.ID), name))
	})
}

// isLaterThan reports whether a record has the later word on its bug. A fix counts unless the bug was seen on that build, or after that day.
func (b *Bug) isLaterThan(other *Bug) bool {
	day := func(sighting string) string { return safetext.Prefix(sighting, len(time.DateOnly)) }
	refutes := func(seen, fixed *Bug) bool { return seen.Last == fixed.FixedIn || day(seen.Last) > day(fixed.FixedIn) }
	switch {
	case b.Status == Fixed:
		return other.Status != Fixed && !refutes(other, b)
	case other.Status == Fixed:
		return refutes(b, other)
	}
	return other.Status.Fails() // one campaign that has reported it is enough
}

// copyFiles copies some files of a folder, the record last.
func copyFiles(to, from string, chosen func(name string) bool) error {
	entries, err := os.ReadDir(from)
	err = cmp.Or(err, os.MkdirAll(to, 0o755))
	var names []string
	for _, e := range entries {
		if e.Type().IsRegular() && e.Name() != RecordFile {
			names = append(names, e.Name())
		}
	}
	for _, name := range append(names, RecordFile) {
		if err != nil || !chosen(name) {
			continue
		}
		var data []byte
		if data, err = os.ReadFile(filepath.Join(from, name)); err == nil {
			err = fileutil.Replace(filepath.Join(to, name), data)
		}
	}
	return err
}
