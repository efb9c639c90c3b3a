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
		switch h := slices.Index(harmWords, strings.ToLower(strings.TrimSpace(word))); {
		case raw == "" || raw[0] == '#':
		case !begun && strings.Join(strings.Fields(raw), " ") == checklistFormat:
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
	return first
}

func (c *Collection) readChecklist() {
	e := c.find(ChecklistID)
	if e == nil {
		return
	}
	file := filepath.Join(c.Folder(ChecklistID), checklistFile)
	text, err := readText(file)
	if err == nil {
		err = c.checklist.parse(file, text)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) { // a killed campaign may have written only the record
		c.problems, e.damaged = append(c.problems, err.Error()), true
	}
	e.Page = c.checklist.page()
}

// mergeChecklist merges another checklist into the collection's. For each packet the later line wins, or the worse line if both are from the same
// day.
func (c *Collection) mergeChecklist(other *checklist) {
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
	c.storeChecklist()
}
