package tracker

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/internal/base/safetext"
)

// formatLine is the first line of a record that is not a comment.
const formatLine = "bug 1"

// field is a line of a record, "name: value".
type field struct {
	name, value string
	set         func(string) error
}

func textField[S ~string](name string, to *S, allowed ...S) field {
	return field{name, safetext.Line(string(*to)), func(value string) error {
		if allowed != nil && !slices.Contains(allowed, S(value)) {
			return fmt.Errorf("want one of %q", allowed)
		}
		*to = S(value)
		return nil
	}}
}

func (b *Bug) fields() []field {
	reduced := AnswerOf(b.Reduced)
	return []field{
		textField("title", &b.Title),
		textField("status", &b.Status, New, Back, Open, Fixed),
		textField("note", &b.Note),
		textField("known as", &b.Row),
		{"rate", fmt.Sprintf("%d of %d", b.Hits, b.Runs), b.setRate},
		{"reduced", string(reduced), func(value string) error {
			b.Reduced = Answer(value) == Yes
			return textField("", &reduced, Yes, No).set(value)
		}},
		textField("inherited", &b.Inherited, Yes, No, ""),
		textField("first seen", &b.First),
		textField("last seen", &b.Last),
		textField("fixed in", &b.FixedIn),
		textField("fuzzer", &b.Fuzzer),
		{"seed", strconv.FormatUint(b.Seed, 10), func(value string) (err error) {
			if b.Seed, err = strconv.ParseUint(value, 10, 64); err != nil {
				return errors.New("want a number")
			}
			return nil
		}},
		textField("cause", &b.Cause),
		textField("signature", &b.Signature),
	}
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

// parseRecord sets the fields that a record has. An error names the file and the line.
func (b *Bug) parseRecord(file string, text []byte) error {
	fields, seen, begun := b.fields(), map[string]bool{}, false
	for i, line := range strings.Split(string(text), "\n") {
		line = strings.TrimSpace(line)
		name, value := cutField(line)
		var err error
		switch at := slices.IndexFunc(fields, func(f field) bool { return f.name == name }); {
		case line == "" || line[0] == '#':
		case !begun && strings.Join(strings.Fields(line), " ") == formatLine:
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
		if err != nil {
			return fmt.Errorf("%s:%d: %.40q: %w", file, i+1, line, err)
		}
	}
	if !begun {
		return fmt.Errorf("%s: the record is empty; it begins with the line %q", file, formatLine)
	}
	return nil
}

// record returns the text of a record, in which only the fields that differ from those of an earlier state are rewritten. So comments stay,
// and so does what the user has edited during a campaign. Both text and earlier are nil for a new record.
func (b *Bug) record(text []byte, earlier *Bug) []byte {
	lines := strings.Split(strings.TrimSpace(cmp.Or(string(text), formatLine)), "\n")
	for i, f := range b.fields() {
		if earlier != nil && earlier.fields()[i].value == f.value {
			continue
		}
		line := strings.TrimSpace(f.name + ": " + f.value)
		at := slices.IndexFunc(lines, func(line string) bool {
			name, _ := cutField(line)
			return name == f.name
		})
		if at >= 0 {
			lines[at] = line
		} else if f.value != "" || f.name == "note" {
			lines = append(lines, line)
		}
	}
	return []byte(strings.Join(lines, "\n") + "\n")
}
