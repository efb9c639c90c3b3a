package trace

import (
	"bytes"

	"github.com/slotdiff/slotdiff/internal/textfile"
)

// ChangedMark begins a trace that was saved for an answer in which two builds differ.
const ChangedMark = "# two builds differ in "

// IsOfChange reports whether a file begins with [ChangedMark]. Such a trace passes when run on a single build.
func IsOfChange(file string) bool {
	raw, _ := textfile.ReadAtMost(file, maxFileBytes) // [Read] reports both errors
	text, _, _ := textfile.Decode(raw)
	return bytes.HasPrefix(text, []byte(ChangedMark))
}
