package baseline

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/internal/fileutil"
	"github.com/slotdiff/slotdiff/internal/textfile"
)

// Update adds entries to a file, or creates it with head. The user's comments, reasons, order and line endings are kept. An expired entry
// without a listing is renewed in place. The file is replaced atomically.
func Update(file, head string, entries []Difference, now time.Time) error {
	return edit(file, head, func(d *Differences, t *layout) { d.append(t, entries, now) })
}

// edit changes the lines of a file, which is created with head if it does not exist. Other processes may edit the file too, so change gets the
// entries that it has now.
func edit(file, head string, change func(*Differences, *layout)) error {
	unlock, err := fileutil.LockFile(file)
	if err != nil {
		return err
	}
	defer unlock()
	saved, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		saved = []byte(head)
	} else if err != nil {
		return err
	}
	text, form, err := textfile.Decode(saved)
	if err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	list, err := Read(file, text)
	if err != nil {
		return err
	}
	t := newLayout(string(text))
	change(list, t)
	text = []byte(t.String())
	if _, err := Read(file, text); err != nil {
		return fmt.Errorf("the new entries would not load, so the file is unchanged: %w", err)
	}
	return fileutil.Rewrite(file, form.Encode(text))
}

// append adds entries at the end of the text.
func (d *Differences) append(t *layout, entries []Difference, now time.Time) {
	for _, e := range d.unwritten(t, entries, now) {
		if e.Listing != nil { // blank lines keep its cases apart from those of other entries
			t.gap(len(t.lines))
		}
		t.lines = append(t.lines, e.String())
	}
}

// unwritten returns the entries that the text does not have. One that it has, but expired, is renewed. No line is added or removed.
func (d *Differences) unwritten(t *layout, entries []Difference, now time.Time) (out []Difference) {
	for _, e := range entries {
		i := slices.IndexFunc(d.Entries, func(old Difference) bool {
			isSame := old.Cause == e.Cause && old.Case == e.Case
			listsCases := old.Listing != nil || e.Listing != nil
			return isSame && !listsCases && old.Expired(now)
		})
		switch {
		case e.Offered && offered(t.lines, e):
		case slices.ContainsFunc(d.Entries, e.repeats): // another run has added it
		case i < 0:
			out = append(out, e)
		default:
			renewed := d.Entries[i]
			renewed.Reviewed, renewed.Expires = false, time.Time{}
			t.lines[renewed.Line-1] = renewed.String()
		}
	}
	return out
}

// repeats reports whether a new entry accepts exactly what an old one does.
func (e Difference) repeats(old Difference) bool {
	if e.limitsAndCause() != old.limitsAndCause() || (e.Listing == nil) != (old.Listing == nil) {
		return false
	}
	return e.Listing == nil || slices.EqualFunc(e.Listing.Cases, old.Listing.Cases, Listed.equal)
}

// limitsAndCause is the entry's line without its listing, and without what a review changes.
func (e Difference) limitsAndCause() string {
	e.Reviewed, e.Reason, e.Listing = false, "", nil
	return e.String()
}

// offered reports whether the lines have the entry, with any reason, even as a comment.
func offered(lines []string, e Difference) bool {
	e.Offered, e.Reason = false, ""
	return slices.ContainsFunc(lines, func(l string) bool {
		return strings.HasPrefix(strings.TrimLeft(l, "# \t"), e.String())
	})
}
