package causekey

import "strings"

// Part is one of the differences that an occurrence of a cause stands for: a cell, a field or a value.
type Part struct {
	// Place is a fingerprint of the reply that it is in, and Value one of what differs.
	Place, Value string
	Size         Size
}

// Size says how much of a reply a part makes wrong.
type Size string

// The sizes.
const (
	Whole  Size = "w" // it is another reply from its first line on
	Inner  Size = "i" // a value in it is wrong
	Slight Size = "s" // only a sentence differs, or the presence of a field
)

// Absent is the value of a part that refuses a command or an option as unknown, in whatever words.
const Absent = "ffffffff"

// String is the part as a word of what [ParseParts] reads.
func (p Part) String() string { return p.Place + "/" + string(p.Size) + "/" + p.Value }

// ParseParts reads parts that blanks separate.
func ParseParts(text string) (out []Part) {
	for word := range strings.FieldsSeq(text) {
		place, rest, _ := strings.Cut(word, "/")
		size, value, _ := strings.Cut(rest, "/")
		out = append(out, Part{place, value, Size(size)})
	}
	return out
}

// These begin the lines of a cell that follow its reply, and show what else the call has done.
const (
	Counted    = "counted: "
	Replicated = "replicated: "
	Afterwards = "afterwards: "
)
