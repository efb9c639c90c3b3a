package packets

import (
	"regexp"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// found is what an episode showed.
type found struct {
	kind triage.Kind
	difference
	op int // the last op that had been done
}

// difference is what one side did and the other did not, or neither should have. The zero value is none.
type difference struct {
	// answers is the link on which other answers came; nil: it is about something else.
	answers *Link
	// view names the part of the state in which it was seen; "": in none.
	view string
	// about is what it is about, without what was seen: differences about one thing count as one fault.
	about string
	// standing is what the target says of itself in the header of a packet, unlike the oracle. It would differ in most packets.
	standing bus.Omit
	// text says all in words, for people.
	text string
}

func (d difference) none() bool { return d.text == "" }

// isAbout reports whether other answers came on a link.
func (f *found) isAbout(l Link) bool { return f != nil && f.answers != nil && *f.answers == l }

// shows reports whether the fault was seen in a part of the state.
func (f *found) shows(view string) bool { return f != nil && f.view == view }

// signature is equal for most hits of one fault: it has the kind, the text without its values, and the fields that differ.
func (f *found) signature() string {
	if f.kind != triage.Divergence {
		first, _, _ := strings.Cut(f.text, "\n")
		return string(f.kind) + " " + cause.Fold(first)
	}
	if !f.standing.IsZero() {
		return "a packet differs in " + f.standing.String()
	}
	var fields []string
	if want, got, ok := strings.Cut(f.text, `", not "`); ok {
		have := strings.Fields(got)
		for i, word := range strings.Fields(want[strings.IndexByte(want, '"')+1:] + `"`) {
			if i < len(have) && word == have[i] {
				continue
			}
			name, _, named := strings.Cut(word, "=")
			if !named {
				name = "word " + string(rune('a'+min(i, 25))) // Fold hides numbers
			}
			fields = append(fields, name)
		}
	}
	return strings.TrimSpace(cause.Fold(linkName.ReplaceAllString(f.text, "a link")) + " " + strings.Join(fields[:min(3, len(fields))], ","))
}

var linkName = regexp.MustCompile(`\b[pqru]/(out2?|in)\b`)

// sameFault reports whether two findings are of one kind of fault.
func sameFault(a, b *found) bool {
	if a.kind == triage.OracleCrash || a.kind == triage.TargetCrash {
		return a.kind == b.kind // the text has addresses and other things of chance
	}
	return a.kind == b.kind && a.standing.String() == b.standing.String() && (cause.Fold(a.text) == cause.Fold(b.text) || a.about == b.about)
}
