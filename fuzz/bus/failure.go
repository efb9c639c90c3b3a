package bus

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/bus/busgen"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	failures "github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/safetext"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// failure is a difference, crash, hang or broken invariant in an episode.
type failure struct {
	kind cause.Kind
	difference
	op int // the last op that was performed
}

// difference describes what only one side did, or what neither should do. The zero value means no difference.
type difference struct {
	// answers is the link on which the answers differ, or nil.
	answers *busgen.Link
	// view names the part of the state that differs, or is empty.
	view string
	// about names the subject without the values. Differences with the same subject count as one bug.
	about string
	// persistent is the part of the target's header that would differ in most packets.
	persistent bus.Omit
	// lines is where the two sides differ. It is zero unless both gave a text.
	lines contrast
	// place names the view, the packet or the window that differs, and whole is its full text on each side. They are empty for other differences.
	place string
	whole [2]string
	// text is the description for the user.
	text string
	// failed is zero unless a server has crashed, hung or broken an invariant. log is that server's.
	failed record.Violation
	log    string
	// overdue is set if the target is alive, and has not answered a query in time.
	overdue bool
	// ofOracle is how the oracle has failed in the same run as the target, if it has.
	ofOracle failures.Signature
	// bothHang is set for a hang of the oracle if the target hangs too.
	bothHang bool
}

func (d difference) none() bool { return d.text == "" }

// onBoth reports whether both sides have failed in the same way.
func (d difference) onBoth() bool { return d.ofOracle != "" && d.ofOracle == d.failed.Signature() }

// ofBoth returns the failure to report, given those of the oracle and of the target in one run. Either may be nil. The target's takes precedence,
// so that the oracle's hides nothing. A busy machine can make both sides hang, so that is left to triage.
func ofBoth(f [2]*failure) *failure {
	oracle, target := f[0], f[1]
	if oracle == nil || target == nil {
		return cmp.Or(oracle, target)
	}
	if oracle.kind == causekey.OracleHang && target.kind == causekey.TargetHang {
		oracle.bothHang = true
		return oracle
	}
	target.ofOracle = oracle.failed.Signature()
	return target
}

// ofBoth is [ofBoth] for the lane's own servers. If the oracle has failed, neither server is used again.
func (ln *lane) ofBoth(failed [2]*failure) *failure {
	if f := failed[0]; f != nil {
		ln.oracleFailed = true
		if f.failed.Signature().OfMemory() {
			ln.corrupts.Store(true)
		}
	}
	return ofBoth(failed)
}

// broke describes an invariant that a side has broken. sep joins the side's name to the message.
func (s *side) broke(sep, message string) difference {
	first, _, _ := strings.Cut(message, "\n") // the rest is a file
	return difference{text: s.name + sep + message, failed: record.Broke(first)}
}

// inheritedKey is the key of an inherited failure: its text without its side and its values.
func (f *failure) inheritedKey() string {
	if f.failed.Check == record.Crash {
		return f.failed.Cause
	}
	first, _, _ := strings.Cut(f.text, "\n")
	_, text, _ := strings.Cut(first, " ")
	text, _, _ = strings.Cut(safetext.Fold(text), ` "`) // Fold leaves only an unclosed quotation
	return text
}

// signature is equal for most hits of one bug. It consists of the kind, the text without values, and the fields that differ.
func (f *failure) signature() string {
	if f.kind != causekey.Divergence {
		first, _, _ := strings.Cut(f.text, "\n")
		return string(f.kind) + " " + safetext.Fold(first)
	}
	if !f.persistent.IsZero() {
		return "a packet differs in " + f.persistent.String()
	}
	fields := f.lines.fields()
	return strings.TrimSpace(safetext.Fold(linkName.ReplaceAllString(f.text, "a link")) + " " + strings.Join(fields[:min(3, len(fields))],
		","))
}

// contrast is a line of the oracle and the line that the target has in its place.
type contrast struct{ want, got string }

func (c contrast) String() string {
	if c.want == c.got {
		return "the same"
	}
	return fmt.Sprintf("%q, not %q", c.want, c.got)
}

// fields names the words that differ: by their key if they have one, and otherwise by their position.
func (c contrast) fields() (names []string) {
	words := func(line string) []string { return strings.Fields(strconv.Quote(line)[1:]) } // an escaped line break separates no words
	have := words(c.got)
	for i, word := range words(c.want) {
		if i < len(have) && word == have[i] {
			continue
		}
		name, _, named := strings.Cut(word, "=")
		if !named {
			name = "word " + string(rune('a'+min(i, 25))) // Fold hides numbers
		}
		names = append(names, name)
	}
	return names
}

var linkName = lazyre.New(`\b[pqru]/(out2?|in)\b`)

// sameFailure reports whether two failures probably have the same cause.
func sameFailure(a, b *failure) bool {
	if !sameSymptom(a, b) {
		return false
	}
	return a.failed.Check != "" || sameSubject(a, b) // equal signatures are enough
}

// sameSymptom reports whether the same sides have failed in the same way, or differ in the same part of most packets.
func sameSymptom(a, b *failure) bool {
	sameSides := a.kind == b.kind && a.onBoth() == b.onBoth()
	return sameSides && a.failed.Signature() == b.failed.Signature() && a.persistent.String() == b.persistent.String()
}

// sameSubject reports whether two differences are about the same thing, whatever their values.
func sameSubject(a, b *failure) bool {
	return a.about == b.about || safetext.Fold(a.text) == safetext.Fold(b.text)
}
