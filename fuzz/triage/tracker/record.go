package tracker

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/internal/fileutil"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// formatLine is the first line of a record that is not a comment. Format 1 has fewer fields, and becomes format 2 when it is next changed.
const formatLine = "bug 2"

var knownFormat = lazyre.New(`(?i)^\s*bug\s+[12]\s*$`)

// field is a line of a record, "name: value".
type field struct {
	name, value string
	set         func(string) error
}

func textField[S ~string](name string, to *S, allowed ...S) field {
	return field{name, safetext.Line(string(*to)), func(value string) error {
		if allowed != nil {
			value = asWord(value)
		}
		if allowed != nil && !slices.Contains(allowed, S(value)) {
			return fmt.Errorf("want one of %q", allowed)
		}
		*to = S(value)
		return nil
	}}
}

// asWord returns a value that is one of a few words, without the capitals, the quotes or the full stop that a person may have typed.
func asWord(value string) string { return strings.ToLower(strings.Trim(value, "\"'`. \t")) }

func (b *Bug) fields() []field {
	reduced := AnswerOf(b.Reduced)
	return []field{
		textField("title", &b.Title),
		b.statusField(),
		{"duplicate of", safetext.Line(b.DuplicateOf), b.setDuplicateOf},
		textField("note", &b.Note),
		textField("known as", &b.Row),
		{"rate", fmt.Sprintf("%d of %d", b.Hits, b.Runs), b.setRate},
		countField("passes", b.Passes, &b.Passes),
		countField("lines", linesIn(b.Text), &b.statedLines),
		{"reduced", string(reduced), func(value string) error {
			b.Reduced = Answer(asWord(value)) == Yes
			return textField("", &reduced, Yes, No).set(value)
		}},
		textField("inherited", &b.Inherited, Yes, No, Unknown),
		textField("first seen", &b.First),
		textField("last seen", &b.Last),
		textField("fixed in", &b.FixedIn),
		textField("back in", &b.BackIn),
		textField("fuzzer", &b.Fuzzer),
		{"seed", strconv.FormatUint(b.Seed, 10), func(value string) (err error) {
			if b.Seed, err = strconv.ParseUint(value, 10, 64); err != nil {
				return errors.New("want a number")
			}
			return nil
		}},
		textField("cause", &b.Cause),
		textField("signature", &b.Signature),
		{"trigger", safetext.Line(strings.Join(b.Trigger, ", ")), func(value string) error {
			if value != "" {
				b.Trigger = strings.Split(value, ", ")
			}
			return nil
		}},
	}
}

// statusField shows a duplicate as such, because only the status of its bug counts.
func (b *Bug) statusField() field {
	shown := b.Status
	if shown == Open && b.parent() != "" {
		shown = duplicate
	}
	return field{"status", string(shown), func(value string) error {
		err := textField("", &b.Status, New, Back, Open, Fixed, Intended, duplicate).set(value)
		if b.Status == duplicate {
			b.Status = Open
		}
		return err
	}}
}

func (b *Bug) setDuplicateOf(value string) error {
	b.DuplicateOf = strings.TrimSuffix(value, "/") // a shell completes the name of a folder that way
	if asWord(value) == keptApart {
		b.DuplicateOf = keptApart
	}
	return nil
}

// countField is a number that has no line in the record while it is zero.
func countField(name string, shown int, to *int) field {
	f := field{name: name, set: func(value string) error {
		n, err := strconv.ParseUint(cmp.Or(value, "0"), 10, 31)
		if err != nil {
			return errors.New("want a number")
		}
		*to = int(n)
		return nil
	}}
	if shown > 0 {
		f.value = strconv.Itoa(shown)
	}
	return f
}

func (b *Bug) setRate(value string) error {
	var hits, runs uint16
	if _, err := fmt.Sscanf(value, "%d of %d", &hits, &runs); err != nil || hits > runs {
		return errors.New(`want hits and runs, such as "3 of 4"`)
	}
	b.Hits, b.Runs = int(hits), int(runs)
	return nil
}

func cutField(line string) (name, value string) {
	name, value, _ = strings.Cut(line, ":")
	return strings.ToLower(strings.TrimSpace(name)), strings.TrimSpace(value)
}

// parseRecord sets the fields that a record has, also those after a bad line. The error names the file and the first such line.
func (b *Bug) parseRecord(file string, text []byte) (first error) {
	fields, seen, begun := b.fields(), map[string]bool{}, false
	for i, line := range strings.Split(string(text), "\n") {
		line = strings.TrimSpace(line)
		name, value := cutField(line)
		var err error
		switch at := slices.IndexFunc(fields, func(f field) bool { return f.name == name }); {
		case line == "" || line[0] == '#':
		case !begun && knownFormat.MatchString(line):
			begun = true
		case !begun:
			err = fmt.Errorf("want %q; this is no record of a bug, or one of a later release", formatLine)
		case at < 0:
			err = errors.New(`there is no such field; write your own text after "note:", or on lines that begin with #`)
		case seen[name]:
			err = errors.New("the field is given twice")
		default:
			seen[name], err = true, fields[at].set(value)
		}
		if err != nil && first == nil {
			first = fmt.Errorf("%s:%d: %.40q: %w", file, i+1, line, err)
		}
	}
	b.upgrade()
	b.lacksStatus = !seen["status"]
	if !begun && first == nil {
		return fmt.Errorf("%s: the record is empty; it begins with the line %q", file, formatLine)
	}
	return first
}

// writeRecord rewrites only the fields that differ from those of an earlier state, which is nil for a new record. A field that the user
// has edited meanwhile stays, and so do comments.
func (b *Bug) writeRecord(file string, earlier *Bug) error {
	text, changed := []byte(formatLine), b.fields()
	if earlier != nil {
		var err error
		if text, err = readText(file); err != nil {
			return err
		}
		changed = b.changedFields(earlier, text)
	}
	if changed == nil {
		return nil
	}
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	if at := slices.IndexFunc(lines, knownFormat.MatchString); at >= 0 {
		lines[at] = formatLine
	}
	for _, f := range changed {
		lines = f.writeTo(lines)
	}
	return fileutil.Replace(file, []byte(strings.Join(lines, "\n")+"\n"))
}

// changedFields returns the fields that differ from an earlier state, and still have their earlier value in the text of the record.
func (b *Bug) changedFields(earlier *Bug, text []byte) (changed []field) {
	stored := *earlier
	_ = stored.parseRecord("", text) // the next campaign reports a bad line
	before, onDisk := earlier.fields(), stored.fields()
	for i, f := range b.fields() {
		if f.value != before[i].value && strings.TrimSpace(onDisk[i].value) == strings.TrimSpace(before[i].value) {
			changed = append(changed, f)
		}
	}
	return changed
}

// writeTo sets the field's line. An empty field has none, except for the note, which stays as a prompt for the user.
func (f field) writeTo(lines []string) []string {
	var own []string
	if f.value != "" || f.name == "note" {
		own = []string{strings.TrimSpace(f.name + ": " + f.value)}
	}
	at := slices.IndexFunc(lines, func(line string) bool {
		name, _ := cutField(line)
		return name == f.name
	})
	if at < 0 {
		return append(lines, own...)
	}
	return slices.Replace(lines, at, at+1, own...)
}
