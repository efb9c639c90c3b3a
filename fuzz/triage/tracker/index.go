package tracker

import (
	"bytes"
	"cmp"
	"fmt"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/internal/fileutil"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// IndexFile lists the bugs of a collection. GitHub shows it as the front page of a repository, and DIR/* still matches only bugs.
const IndexFile = ".github/README.md"

// indexMark begins an index. A file without it is the user's.
const indexMark = "<!-- slotdiff rewrites this file for as long as it begins with this line. -->\n"

var sections = []struct {
	status  Status
	heading string
}{{New, "New"}, {Back, "Back"}, {Fixed, "Fixed"}, {Open, "Open"}, {Intended, "Intended"}}

func (c *Collection) writeIndex() {
	if c.dir == "" {
		return
	}
	defer c.lockDir()()
	own := c.entries
	c.entries = slices.Concat(own, slices.DeleteFunc(c.addedByOthers(), func(e *entry) bool { return e.parent() != "" }))
	file, text := filepath.Join(c.dir, IndexFile), c.index()
	c.entries = own
	old, err := readText(file)
	if err == nil && (bytes.Equal(old, text) || !bytes.HasPrefix(old, []byte(indexMark))) {
		return
	}
	c.err = cmp.Or(c.err, os.MkdirAll(filepath.Dir(file), 0o755), fileutil.Replace(file, text))
}

// index renders the index. It counts days up to the latest campaign, so that another one on that day without news leaves the file unchanged.
func (c *Collection) index() []byte {
	latest := cmp.Or(c.build, time.Now().UTC().Format(time.DateOnly)) // a merge has no build
	text := []byte(indexMark + "# Bugs\n\nThis is the result of the latest campaign")
	if _, err := time.Parse(time.DateOnly, dayOf(latest)); err == nil {
		text = append(text, ", on "+dayOf(latest)...)
	}
	text = append(text, ". Each bug links to its steps and its reproducer.\n"...)
	listed := c.listed()
	for _, s := range sections {
		entries := slices.DeleteFunc(slices.Clone(listed), func(e *entry) bool { return c.section(e) != s.status })
		if len(entries) > 0 {
			text = fmt.Appendf(text, "\n## %s (%d)\n\n%s", s.heading, len(entries), table(entries, latest))
		}
	}
	if waiting := c.waiting(); len(waiting) > 0 {
		text = fmt.Appendf(text, "\n## Not confirmed (%d)\n\nThe next campaign tries these first.\n\n", len(waiting))
		for _, folder := range waiting {
			run, name := filepath.Base(filepath.Dir(folder)), filepath.Base(folder)
			text = fmt.Appendf(text, "- %s\n", link(name, path.Join(unclearDir, run, name)))
		}
	}
	if old := c.where(func(e *entry) bool { return e.duplicateOf == nil && e.wasFixedEarlier() }); len(old) > 0 {
		text = fmt.Appendf(text, "\n<details><summary>Fixed earlier (%d)</summary>\n\n%s\n</details>\n", len(old), table(old, latest))
	}
	if c.problems != nil {
		text = append(text, "\n## Files that cannot be read\n\n"...)
	}
	for _, problem := range c.problems {
		text = fmt.Appendf(text, "- %s\n", cell(problem))
	}
	return text
}

// section returns the status under which a bug is listed. In a merge, new and regressed bugs are already marked open, because their shards have
// reported them.
func (c *Collection) section(e *entry) Status {
	isNewInTarget := !e.wasStored() && e.Inherited != Yes
	switch merged := c.build == ""; {
	case merged && e.Status == Open && e.was == Fixed:
		return Back
	case merged && e.Status == Open && isNewInTarget:
		return New
	}
	return e.Status
}

func (e *entry) wasFixedEarlier() bool { return e.was == Fixed && e.Status == Fixed }

// listed returns the bugs that a result names, the worst first.
func (c *Collection) listed() []*entry {
	list := c.where(func(e *entry) bool { return e.duplicateOf == nil && !e.wasFixedEarlier() })
	slices.SortFunc(list, func(a, b *entry) int {
		return cmp.Or(cmp.Compare(a.rank(), b.rank()), cmp.Compare(causekey.SeverityOf(a.Cause), causekey.SeverityOf(b.Cause)), cmp.Compare(a.ID, b.ID))
	})
	return list
}

// effects are what a bug can do, the worst first.
var effects = []string{"crash", "hang", "broken check", "wrong answer"}

// effect returns an index of effects.
func (b *Bug) effect() int {
	return slices.Index([]bool{b.Signature.Crashed(), IsFatal(b.Signature), !b.IsAnswer(), true}, true)
}

func (b *Bug) rank() int {
	if b.isCatalogedPacket() || b.ID == ChecklistID {
		return len(effects)
	}
	return b.effect()
}

// table lists bugs with one status. today begins with a date.
func table(entries []*entry, today string) string {
	heading, last := "open for", func(e *entry) string { return daysBetween(cmp.Or(e.BackIn, e.First), today) }
	if entries[0].Status == Fixed {
		heading, last = "fixed in", func(e *entry) string { return cell(withoutBuildID(e.FixedIn)) }
	}
	rows := fmt.Appendf(nil, "| bug | effect | first seen | %s | note |\n|---|---|---|---|---|\n", heading)
	var packets []string
	for _, e := range entries {
		if e.isCatalogedPacket() && e.Status != Fixed {
			packets = append(packets, link(e.Row, e.ID))
			continue
		}
		effect := effects[e.effect()]
		if e.ID == ChecklistID {
			effect = "checklist"
		}
		if e.Inherited == Yes {
			effect += ", also in the reference"
		}
		rows = fmt.Appendf(rows, "| %s | %s | %s | %s | %s |\n", link(e.Title, e.ID), effect, cell(withoutBuildID(e.First)), last(e), noteCell(e.Note))
	}
	if packets != nil {
		rows = fmt.Appendf(rows, "| <details><summary>Known bad packets with folders of their own (%d)</summary>%s</details> | | | | |\n", len(packets), strings.Join(packets, ", "))
	}
	return string(rows)
}

// withoutBuildID shortens a [Sighting].
func withoutBuildID(sighting string) string {
	short, _, _ := strings.Cut(sighting, buildWord)
	return short
}

// daysBetween is empty unless both texts begin with a date.
func daysBetween(from, to string) string {
	first, err := time.Parse(time.DateOnly, dayOf(from))
	last, lastErr := time.Parse(time.DateOnly, dayOf(to))
	switch days := max(0, int(last.Sub(first).Hours()/24)); {
	case err != nil || lastErr != nil:
		return ""
	case days == 1:
		return "1 day"
	default:
		return fmt.Sprint(days, " days")
	}
}

// link points to a folder below the collection's.
func link(text, folder string) string {
	return fmt.Sprintf("[%s](../%s)", cell(text), (&url.URL{Path: folder}).EscapedPath())
}

var markup = lazyre.New("[\\\\`*_\\[\\]<>|&~$@#]")

// cell escapes text, which may come from a server.
func cell(text string) string { return markup.ReplaceAllString(safetext.Line(text), `\$0`) }

// noteCell keeps the user's own Markdown, such as a link.
func noteCell(note string) string { return strings.ReplaceAll(safetext.Line(note), "|", `\|`) }
