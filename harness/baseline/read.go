package baseline

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/internal/safetext"
	"github.com/slotdiff/slotdiff/internal/textfile"
)

// Read reads a list. An entry is one line,
//
//	STATUS | CAUSE | REASON
//
// where STATUS is ok for a reviewed entry, new for an unreviewed one, or end for one that stops the case. Qualifiers may follow it:
//
//	ok expires=2027-01-31 for=valkey-9.1 case=redirect/* | CAUSE | REASON
//
// docs/reference/baseline.md describes the other statuses, the wildcards and the [Listing] of cases=. Lines in the form of a [caseEntry] are
// accepted too. Every error is reported with its line.
func Read(file string, text []byte) (*Differences, error) {
	text, _, err := textfile.Decode(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	if len(text) > MaxSize {
		return nil, fmt.Errorf("%s: the file is larger than the limit of %d MiB", file, MaxSize>>20)
	}
	d := &reader{Differences: &Differences{File: file, blocks: map[string]*Listing{}}, lines: map[string]int{}}
	var errs []error
	n := 0
	for line := range strings.Lines(string(text)) {
		n++
		if line = strings.TrimSpace(line); line == "" {
			d.listing = nil
		} else if line[0] != '#' {
			if err := d.read(n, line); err != nil {
				errs = append(errs, fmt.Errorf("%s:%d: %w", file, n, err))
			}
		}
		if len(errs) == maxErrors {
			errs = append(errs, fmt.Errorf("%s: too many errors; the rest of the file was not checked", file))
			break
		}
	}
	return d.Differences, errors.Join(errs...)
}

// Format is the number that a changed file states on a line of its own. A file with a lower number, or with none, is read in the same way. A higher
// number is refused, because its entries may mean something that this release does not know.
const Format = 9

const formatWord = "format"

// MaxSize is the size of the largest list, in bytes.
const MaxSize = 16 << 20

const maxErrors = 20

// reader is a list that is being read.
type reader struct {
	*Differences
	lines   map[string]int // the line of each entry, by cause and qualifiers
	listing *Listing       // of the entry above, until a blank line
}

// columns splits an entry at the first two bars that have a blank on each side.
func columns(line string) []string {
	blank := func(i int) bool { return line[i] == ' ' || line[i] == '\t' }
	out, start := make([]string, 0, 3), 0
	for i := 1; i+1 < len(line) && len(out) < 2; i++ {
		standsAlone := blank(i-1) && blank(i+1)
		if line[i] == '|' && i > start && standsAlone {
			out, start = append(out, line[start:i-1]), i+2
		}
	}
	return append(out, line[start:])
}

func (d *reader) read(n int, line string) error {
	words := strings.Fields(line)
	continuesListing := words[0] == listedWord && d.listing != nil
	if !slices.Contains(statuses, words[0]) && !continuesListing && len(words) > 4 { // a date in the fifth field marks a [caseEntry]
		if _, err := time.Parse(time.DateOnly, words[4]); err == nil {
			old, err := parseEntry(line)
			if err != nil {
				return err
			}
			return d.add(n, old.difference())
		}
	}
	switch words[0] {
	case formatWord:
		return d.readFormat(words[1:])
	case blockWord:
		return d.beginBlock(n, words[1:])
	}
	if words[0] == listedWord {
		if d.listing == nil {
			return errors.New("a line that begins with in must follow cases ID or an entry with cases=below, with no blank line between them")
		}
		l, err := parseListed(strings.TrimSpace(line[len(listedWord):]))
		l.Line, l.ids = n, d.caseIDs(l.Case)
		d.listing.Cases = append(d.listing.Cases, l)
		return err
	}
	d.listing = nil
	f := columns(line)
	if len(f) != 3 {
		return fmt.Errorf("want STATUS | CAUSE | REASON, got %.200q", line)
	}
	status, limits, _ := strings.Cut(strings.Join(strings.Fields(f[0]), " "), " ")
	what := unescape(strings.Join(strings.Fields(f[1]), " "))
	switch status {
	case statusOmit:
		o, err := parseOmit(what)
		o.Line, o.Reason = n, strings.TrimSpace(f[2])
		d.Omits = append(d.Omits, o)
		return err
	case statusHold:
		d.Holds = append(d.Holds, Hold{n, what, strings.TrimSpace(f[2])})
		return nil
	}
	if !slices.Contains(statuses, status) {
		return fmt.Errorf("status %q: want %s", status, strings.Join(statuses, ", "))
	}
	e := Difference{Reviewed: status != statusNew, Ends: status == statusEnd, Skips: status == statusSkip, Cause: causekey.Stored(what), Reason: strings.TrimSpace(f[2])}
	err := e.limit(limits)
	if e.Listing != nil && e.Listing.ID != "" {
		e.Listing = d.block(e.Listing.ID)
	} else {
		d.listing = e.Listing
	}
	if err != nil {
		return fmt.Errorf("%s: %w", what, err)
	}
	if e.Skips {
		if _, err := path.Match(what, ""); err != nil || e.Case != "" || e.Listing != nil {
			return fmt.Errorf("%q: want a pattern of cases, such as redirect/*", what)
		}
		e.Case, e.Cause = what, ""
	}
	if err := e.checkBugs(); err != nil {
		return err
	}
	if e.Cause == anything && e.Case == "" {
		return errors.New("* accepts any difference, so it must name its cases, as in ok case=redirect/* | * | REASON")
	}
	return d.add(n, e)
}

func (d *reader) readFormat(words []string) (err error) {
	if d.Format, err = strconv.Atoi(strings.Join(words, " ")); err != nil || d.Format < 1 {
		return fmt.Errorf("want %s %d", formatWord, Format)
	}
	if d.Format > Format {
		return fmt.Errorf("the file has format %d, and this slotdiff reads formats up to %d; use a later release", d.Format, Format)
	}
	return nil
}

// block returns the listing with an id. Its entry and its lines may come in either order.
func (d *reader) block(id string) *Listing {
	if d.blocks[id] == nil {
		d.blocks[id] = &Listing{ID: id}
	}
	return d.blocks[id]
}

func (d *reader) beginBlock(n int, words []string) error {
	d.listing = new(Listing) // so that an error here is not repeated for each of its lines
	if len(words) != 1 || !blockID.MatchString(words[0]) {
		return errors.New("want cases ID, with the six digits of an entry's cases=ID")
	}
	if twin := d.block(words[0]).line; twin != 0 {
		return fmt.Errorf("cases %s is already on line %d", words[0], twin)
	}
	d.listing = d.block(words[0])
	d.listing.line = n
	return nil
}

func (d *reader) add(n int, e Difference) error {
	e.Line = n
	if e.Listing == nil { // a cause may be listed again, with other cases and another reason
		key := e.Cause + "\n" + e.limits()
		if twin := d.lines[key]; twin != 0 {
			return fmt.Errorf("%q is already on line %d", e.Cause, twin)
		}
		d.lines[key] = n
	}
	d.Entries = append(d.Entries, e)
	return nil
}

// limit parses the qualifiers after the status.
func (e *Difference) limit(words string) error {
	for word := range strings.FieldsSeq(words) {
		key, value, _ := strings.Cut(word, "=")
		switch key {
		case "expires":
			t, err := time.Parse(time.DateOnly, value)
			if err != nil {
				return fmt.Errorf("%s: want a date such as expires=2027-01-31", word)
			}
			e.Expires = t
		case "for":
			e.Product, e.Version, _ = strings.Cut(value, "-")
		case "case":
			if _, err := path.Match(value, ""); err != nil {
				return fmt.Errorf("%s: %w", word, err)
			}
			e.Case = value
		case "cases":
			if value != listedBelow && !blockID.MatchString(value) {
				return fmt.Errorf("%s: want cases=below or cases=ID, with one line for each case, or case=PATTERN", word)
			}
			e.Listing = &Listing{ID: strings.TrimPrefix(value, listedBelow)}
		case "mode":
			e.Mode = value
		case "once":
			if value == "" {
				return fmt.Errorf("%s: want the commit that the change was made against", word)
			}
			e.Once = value
		case "with":
			if slices.Contains(strings.Split(value, ","), "") {
				return fmt.Errorf("%s: want words that the command must contain, such as with=IFEQ,IFNE", word)
			}
			e.With = value
		default:
			return fmt.Errorf("%q: want expires=DATE, for=PRODUCT-VERSION, case=PATTERN, cases=below, mode=MODE, once=COMMIT or with=WORDS", word)
		}
	}
	return nil
}

// limits formats the qualifiers, each after a space.
func (e *Difference) limits() string {
	var b strings.Builder
	add := func(key, value string) {
		if value != "" {
			b.WriteString(" " + key + "=" + value)
		}
	}
	if !e.Expires.IsZero() {
		add("expires", e.Expires.Format(time.DateOnly))
	}
	server := e.Product
	if e.Version != "" {
		server += "-" + e.Version
	}
	add("for", server)
	add("case", e.Case)
	add("mode", e.Mode)
	add("with", e.With)
	add("once", e.Once)
	if e.Listing != nil {
		add("cases", cmp.Or(e.Listing.ID, listedBelow))
	}
	return b.String()
}

// String is an entry as the file has it, without the block that it refers to. The reason is one line.
func (e Difference) String() string {
	status, what := statusNew, e.Cause
	switch {
	case e.Skips:
		status, what, e.Case = statusSkip, e.Case, ""
	case e.Ends:
		status = statusEnd
	case e.Reviewed:
		status = statusReviewed
	}
	if e.Offered {
		status = "# " + status
	}
	lines := []string{fmt.Sprintf("%s%s | %s | %s", status, e.limits(), escape(what), safetext.Line(strings.Join(strings.Fields(e.Reason), " ")))}
	if e.Listing != nil && e.Listing.ID == "" {
		for _, l := range e.Listing.Cases {
			lines = append(lines, l.String())
		}
	}
	return strings.Join(lines, "\n")
}

// A cause may contain the field separator.
func escape(cause string) string   { return strings.ReplaceAll(cause, " | ", ` \| `) }
func unescape(cause string) string { return strings.ReplaceAll(cause, ` \| `, " | ") }
