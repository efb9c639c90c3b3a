package baseline

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// Listing is the evidence to which an entry is limited. With cases=ID it is a block at the end of the file, and with cases=below the
// lines that follow the entry.
//
//	new cases=5c01d2 | divergence any redirect: slot | GET: -MOVED 362 $p.addr, not -MOVED 866 $p.addr
//
//	cases 5c01d2
//	  in redirect/moved_after_claim 3fa2c1=9b0e77d4 77aa01
type Listing struct {
	// ID names the block. It is empty for cases=below.
	ID    string
	Cases []Listed

	line int // of the block's first line; zero if there is no block
}

// Listed is one case of a [Listing].
type Listed struct {
	Line int    // in the file
	Case string // its name, not a pattern
	// Steps are the steps in which the cause is accepted. If there are none, it is accepted in every step.
	Steps []Step

	ids []string // see [Differences.caseIDs]
}

// Step is a step of a listed case. Both fields are fingerprints from package cause.
type Step struct {
	ID    string
	Value string // empty if any value is accepted
}

const (
	listedWord  = "in"
	listedBelow = "below"
	blockWord   = "cases"
)

var blockID = lazyre.New(`^[0-9a-f]{6}$`)

var stepWord = lazyre.New(`^([0-9a-f]{6})(?:=([0-9a-f]{8}))?$`)

// listedName makes "./a.case" and "a.case" one name.
func listedName(name string) string { return strings.TrimPrefix(name, "./") }

// parseListed reads what follows the word "in".
func parseListed(text string) (l Listed, err error) {
	if quoted, err := strconv.QuotedPrefix(text); err == nil && text[0] == '"' {
		l.Case, _ = strconv.Unquote(quoted) // QuotedPrefix has checked it
		text = text[len(quoted):]
	} else if words := strings.Fields(text); len(words) > 0 && text[0] != '"' {
		l.Case, text = words[0], text[len(words[0]):]
	}
	if l.Case == "" {
		return l, errors.New("want in CASE [STEP[=VALUE]...], but the case name is missing or badly quoted")
	}
	l.Case = listedName(l.Case)
	for word := range strings.FieldsSeq(text) {
		m := stepWord.FindStringSubmatch(word)
		if m == nil {
			return l, fmt.Errorf("%.40q: want STEP or STEP=VALUE, both hashes, such as 3fa2c1=9b0e77d4; --update-baseline writes them", word)
		}
		l.Steps = append(l.Steps, Step{m[1], m[2]})
	}
	return l, nil
}

// String is the line as the file has it.
func (l Listed) String() string {
	name := l.Case
	if quoted := strconv.Quote(name); quoted != `"`+name+`"` || strings.Contains(name, " ") || safetext.Line(name) != name {
		name = strings.ReplaceAll(quoted, "#", `\x23`)
	}
	words := []string{listedWord, name}
	for _, s := range l.Steps {
		words = append(words, s.String())
	}
	return "  " + strings.Join(words, " ")
}

func (l Listed) equal(other Listed) bool { return l.String() == other.String() }

func (s Step) String() string {
	if s.Value == "" {
		return s.ID
	}
	return s.ID + "=" + s.Value
}

// accepts returns the index of the step that accepts a hit, or 0 if every step does. cause is that of the entry.
func (l *Listed) accepts(cause string, h *Hit) (step int, ok bool) {
	if len(l.Steps) == 0 {
		return 0, h.isNamedBy(cause)
	}
	id := h.StepUnder(cause)
	step = slices.IndexFunc(l.Steps, func(s Step) bool {
		anyValue := s.Value == "" || h.lacksCommand()
		return s.ID == id && (anyValue || s.Value == h.Value)
	})
	return step, step >= 0
}

// StepID returns the fingerprint under which an entry lists a step. An entry that stands for several differences includes the exact key of
// each, so that it accepts no more than an entry for each of them would.
func StepID(cause, exact, step string) string {
	if cause == exact {
		return step
	}
	return shortHash(step + " " + exact)
}

func shortHash(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:3])
}

// block is the listing as the end of a file has it.
func (l *Listing) block() string {
	lines := []string{blockWord + " " + l.ID}
	for _, c := range l.Cases {
		lines = append(lines, c.String())
	}
	return strings.Join(lines, "\n")
}

// Pattern returns a pattern that matches the case with this name and survives a round trip through a file.
func Pattern(name string) string {
	var b strings.Builder
	for _, r := range name {
		switch {
		case strings.ContainsRune(`*?[\`, r):
			b.WriteString(`\` + string(r))
		case r <= ' ' || r > '~', strings.ContainsRune("|#", r):
			b.WriteByte('?')
		default:
			b.WriteRune(r)
		}
	}
	return b.String()
}
