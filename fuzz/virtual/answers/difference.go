package answers

import (
	"fmt"
	"strings"

	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// Difference is one part of an answer in which two runs differ.
type Difference struct {
	Place Place
	// Kind may be narrower than that of the place, and Part says where in the answer it is.
	Kind Kind
	Part string
	// Symptom is the same wherever answers differ in this way. Joined, if not empty, is the key under which cases report it.
	Symptom causekey.Key
	Joined  string
	// About names the part for a reader. Want is its value on the reference, and Got on the target.
	About, Want, Got string
	// Rough, if not empty, is compared instead of values that are inexact. It gives only the direction, such as "more: true".
	Rough string
	// NewCommand, if not empty, is a command of the target that the reference lacks. The difference shows nothing else.
	NewCommand string
	// Until is the step that a run must reach to show the difference. It is zero if that takes the complete run.
	Until int
	// Since is the step during which a reply has first arrived on either side, and so the first in which the runs are known to differ. It is zero for
	// any other answer.
	Since int
	// Leads is set for a reply that only arrives at another time, but does so before any reply differs. Its client's next requests then run at
	// another time too, which may be why the later replies differ.
	Leads bool
}

// Values returns Want and Got for display. Long values start shortly before the first byte that differs.
func (d *Difference) Values() (want, got string) {
	const context, most = 60, 200
	want, got = d.Want, d.Got
	if from := commonPrefix(want, got) - context; from > 0 && max(len(want), len(got)) > most {
		want, got = "..."+want[from:], "..."+got[from:]
	}
	return safetext.Line(safetext.Ellipsis(want, most)), safetext.Line(safetext.Ellipsis(got, most))
}

// Title is one line with both values.
func (d *Difference) Title() string {
	if d.NewCommand != "" {
		return d.NewCommand + " is a new command; --allow-additions lets it pass"
	}
	want, got := d.Values()
	return cause.Title(d.About, got, want)
}

// MayChangeReplies reports whether the difference is one that can make the replies to later requests differ.
func (d *Difference) MayChangeReplies() bool { return d.Kind == Reply || d.Leads }

func isError(line string) bool { return strings.HasPrefix(line, "-") }

// IsSpecific reports whether the symptom alone identifies a change, because it has the name of a field or the text of an error.
func (d *Difference) IsSpecific() bool {
	return d.NewCommand != "" || d.Kind == Field || isError(d.Symptom.Got) || isError(d.Symptom.Want)
}

// Entries returns the keys with which a baseline accepts the change in any other episode. The keys use wildcards, because an added or removed error
// check overrides any other reply of the command, and a reworded error appears in every command that returns it.
func (d *Difference) Entries() []string {
	const anything = "*"
	key := d.Symptom
	switch {
	case d.NewCommand != "":
		key = symptom(d.NewCommand, "a new command")
	case isError(key.Got) && isError(key.Want): // the new words must not take the place of any other reply
		key.Subject = anything
	case isError(key.Got):
		key.Want = anything
	case isError(key.Want):
		key.Got = anything
	}
	return []string{cause.Stable(key.String())}
}

func symptom(subject, format string, args ...any) causekey.Key {
	return causekey.Key{Kind: causekey.Divergence, Subject: subject, Got: fmt.Sprintf(format, args...)}
}
