package baseline

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// A file has a section for each severity, and one for the listings. Headings are comments, so they mean nothing to [Read], and the user
// may move entries freely.

// Section is the entries of one severity.
type Section struct {
	Severity causekey.Severity
	Entries  []Difference
}

const (
	headingMark = "## "
	alsoMark    = "#   also "
	blocksTitle = "Fingerprints: the cases, steps and values that each entry accepts. Nothing below needs a review."
)

// hints are the comments below the headings.
var hints = map[string]string{
	causekey.Crash.Title():   "# No entry accepts these. To leave a case out until it is fixed, remove the # from its line.",
	causekey.Wording.Title(): "# To accept any wording of an error that has the right code, add:  ok | " + causekey.AnyWording + " | REASON",
}

// Add is [Update] for a file with sections. It puts each entry at the end of its section and each listing at the end of the file, which
// then states its format.
func Add(file, head string, sections []Section, now time.Time) error {
	return edit(file, head, func(d *Differences, t *layout) {
		sections = slices.Clone(sections)
		for i := range sections {
			sections[i].Entries = d.unwritten(t, sections[i].Entries, now)
		}
		for _, s := range sections {
			for _, e := range s.Entries {
				if e.Listing != nil {
					e.Listing = d.newBlock(&e)
					t.add(blocksTitle, "\n"+e.Listing.block())
				}
				t.add(s.Severity.Title(), e.String())
				for line := range strings.Lines(e.Also) {
					t.add(s.Severity.Title(), alsoMark+safetext.Line(strings.TrimSpace(line)))
				}
			}
		}
		if d.Format < Format {
			t.stateFormat()
		}
	})
}

// Paragraph is an entry with its listing, as lines that can be added to the end of any file.
func (e Difference) Paragraph() string {
	if e.Listing == nil {
		return e.String()
	}
	e.Listing = &Listing{ID: shortHash(e.String() + e.Listing.block()), Cases: e.Listing.Cases}
	return e.String() + "\n" + e.Listing.block()
}

// newBlock returns the listing of an entry with an id that the file does not have.
func (d *Differences) newBlock(e *Difference) *Listing {
	id := shortHash(e.Cause)
	for d.blocks[id] != nil {
		id = shortHash(id)
	}
	d.blocks[id] = &Listing{ID: id, Cases: e.Listing.Cases}
	return d.blocks[id]
}

// layout is the lines of a file that is being changed.
type layout struct{ lines []string }

func newLayout(text string) *layout {
	if text == "" {
		return new(layout)
	}
	return &layout{strings.Split(strings.TrimSuffix(text, "\n"), "\n")}
}

func (t *layout) String() string {
	if len(t.lines) == 0 {
		return ""
	}
	return strings.Join(t.lines, "\n") + "\n"
}

func (t *layout) blank(i int) bool { return strings.TrimSpace(t.lines[i]) == "" }

// gap makes sure that a blank line precedes a position, and returns where that position then is.
func (t *layout) gap(at int) int {
	if at == 0 || t.blank(at-1) {
		return at
	}
	t.lines = slices.Insert(t.lines, at, "")
	return at + 1
}

// titles lists the headings in their order.
func titles() (out []string) {
	for _, s := range causekey.Severities() {
		out = append(out, s.Title())
	}
	return append(out, blocksTitle)
}

// heading returns the index of the first line from a position on that is one of these headings, or the number of lines.
func (t *layout) heading(from int, titles ...string) int {
	for ; from < len(t.lines); from++ {
		if title, ok := strings.CutPrefix(strings.TrimSpace(t.lines[from]), headingMark); ok && slices.Contains(titles, title) {
			break
		}
	}
	return from
}

// add puts text at the end of a section, which it begins if there is none.
func (t *layout) add(title, text string) {
	all := titles()
	at := t.heading(0, title)
	if at == len(t.lines) {
		at = t.gap(t.heading(0, all[slices.Index(all, title):]...))
		head := []string{headingMark + title}
		if hint := hints[title]; hint != "" {
			head = append(head, hint)
		}
		if at < len(t.lines) {
			head = append(head, "")
		}
		t.lines = slices.Insert(t.lines, at, head...)
	}
	end := t.heading(at+1, all...)
	for t.blank(end - 1) {
		end--
	}
	t.lines = slices.Insert(t.lines, end, strings.Split(text, "\n")...)
}

// stateFormat replaces the format line, or adds one below the first comment.
func (t *layout) stateFormat() {
	line := fmt.Sprint(formatWord, " ", Format)
	if i := slices.IndexFunc(t.lines, func(l string) bool { return strings.HasPrefix(strings.TrimSpace(l), formatWord) }); i >= 0 {
		t.lines[i] = line
		return
	}
	at := 0
	for at < len(t.lines) && strings.HasPrefix(t.lines[at], "#") && !strings.HasPrefix(t.lines[at], headingMark) {
		at++
	}
	if at < len(t.lines) && !t.blank(at) { // the comment is about the entry below it
		at = 0
	}
	at = t.gap(at)
	t.lines = slices.Insert(t.lines, at, line)
	if at+1 < len(t.lines) && !t.blank(at+1) {
		t.gap(at + 1)
	}
}
