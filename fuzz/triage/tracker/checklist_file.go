package tracker

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strings"
)

// This file reads, writes and merges the lines of a checklist.

// checklistFile begins with checklistFormat, and has a line "ROW: EFFECT | BUILD" for each packet. Lines that begin with # are comments.
const (
	checklistFile   = "checklist.txt"
	checklistFormat = "checklist 1"
)

func (l *checklist) text() []byte {
	text := []byte(checklistFormat + "\n# slotdiff rewrites this file. Write your notes in " + RecordFile + ".\n")
	for _, row := range slices.Sorted(maps.Keys(l.lines)) {
		text = fmt.Appendf(text, "%s: %s | %s\n", row, harmWords[l.lines[row].harm], l.lines[row].since)
	}
	return text
}

// parse reads a checklist file, and keeps the valid lines. The error names the file and the first invalid line.
func (l *checklist) parse(file string, text []byte) (first error) {
	l.lines = map[string]line{}
	begun := false
	for i, raw := range strings.Split(string(text), "\n") {
		raw = strings.TrimSpace(raw)
		row, value := cutField(raw)
		word, since, _ := strings.Cut(value, "|")
		var err error
		switch h := slices.Index(harmWords, asWord(word)); {
		case raw == "" || raw[0] == '#':
		case !begun && strings.EqualFold(strings.Join(strings.Fields(raw), " "), checklistFormat):
			begun = true
		case !begun:
			err = fmt.Errorf("want %q; this is no checklist, or one of a later release", checklistFormat)
		case h < 0:
			err = fmt.Errorf("want a packet's name, a colon and one of %q", harmWords)
		default:
			l.lines[row] = line{harm(h), strings.TrimSpace(since)}
		}
		if err != nil && first == nil {
			first = fmt.Errorf("%s:%d: %.40q: %w", file, i+1, raw, err)
		}
	}
	if !begun && first == nil {
		return fmt.Errorf("%s: the checklist is empty; restore it, or delete it to begin a new one", file)
	}
	return first
}

func (c *Collection) readChecklist() {
	e := c.find(ChecklistID)
	if e == nil {
		return
	}
	if err := c.checklist.read(c.Folder(ChecklistID)); err != nil {
		c.noteProblem(err)
		e.damaged = true
	}
	e.Page = c.checklist.page()
}

// read reads the checklist in a folder. A killed campaign may have written only the record. No packet is listed then, so each that fails is new.
func (l *checklist) read(folder string) error {
	file := filepath.Join(folder, checklistFile)
	text, err := readText(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err == nil {
		err = l.parse(file, text)
	}
	l.stored = maps.Clone(l.lines)
	return err
}

// catchUp takes over the lines that another process has written to a folder meanwhile. If both have changed a line, the worse one stays.
func (l *checklist) catchUp(folder string) error {
	var now checklist
	if err := now.read(folder); err != nil {
		return err
	}
	for row, theirs := range now.lines {
		own, before := l.lines[row], l.stored[row]
		if theirs != before && (own == before || theirs.harm > own.harm) {
			l.lines[row] = theirs
		}
	}
	return nil
}

// isWorseThan reports whether a packet does more harm than on another checklist.
func (l *checklist) isWorseThan(other *checklist) bool {
	return slices.ContainsFunc(l.failing(), func(row string) bool { return l.lines[row].harm > other.lines[row].harm })
}

// hasNewsFor reports whether the collection's checklist has a line that no campaign has announced, and that another collection lacks. Only a
// stopped campaign leaves such a line, and another shard that has announced its own lines has said nothing about it.
func (c *Collection) hasNewsFor(other *Collection) bool {
	e := c.find(ChecklistID)
	return e != nil && e.Status.Fails() && c.checklist.isWorseThan(&other.checklist)
}

// mergeChecklist merges another checklist into the collection's. For each packet the later line wins, or the worse line if both are from the same
// day. unannounced makes the checklist's bug new.
func (c *Collection) mergeChecklist(other *checklist, unannounced bool) {
	if c.checklist.lines == nil {
		c.checklist.lines = map[string]line{}
	}
	for row, theirs := range other.lines {
		own, isListed := c.checklist.lines[row]
		isLater := dayOf(theirs.since) > dayOf(own.since)
		isWorseThatDay := dayOf(theirs.since) == dayOf(own.since) && theirs.harm > own.harm
		if !isListed || isLater || isWorseThatDay {
			c.checklist.lines[row] = theirs
		}
	}
	if e := c.find(ChecklistID); unannounced && e.Status != Intended {
		c.update(e, func(b *Bug) { b.Status = New })
	}
	c.storeChecklist()
}
