package matrix

import (
	_ "embed" // the rows
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/harness/scenario"
)

// Row is a command or a directive with its calls.
type Row struct {
	// Name is "GET", "CLIENT KILL" or "maxmemory".
	Name string
	// Calls begins with the plain call, which has no options. A word that begins with [Key] stands for a key.
	Calls [][]string
	// Options is how many of the first calls are complete and have at most one option.
	Options int
	// WrongCounts are further calls in which a count, such as numkeys, does not match the arguments that follow it. They are not among Calls,
	// because only a comparison of two builds sends them.
	WrongCounts [][]string
	// Type names the value that its keys get where they exist; see [Cell.Fill].
	Type string
	// Held is why the row is not sent. It then has no calls.
	Held string
	Traits
}

// Traits say how the calls of a row are sent and compared.
type Traits uint16

// The traits, in the order of traitNames.
const (
	// Writes gives each cell keys of its own. Other cells share them.
	Writes Traits = 1 << iota
	// Varies compares only the type of a reply that is no error.
	Varies
	// Alone gives each cell a connection of its own, whose state it may change.
	Alone
	// Kills sends the calls only while other clients are connected for that purpose.
	Kills
	// Specified holds the target to the expected block, which follows from its key specification. The reference's answer is not used.
	Specified
	// Live marks a row that is made for two builds. Its calls may have the words of argument.go, and its columns may compare effects.
	Live
	// Disrupts marks a call that may change the situation, close its connection or get no reply. Only its first reply is read.
	Disrupts
	// Measures compares a reply without its numbers, which depend on the build or the clock.
	Measures
	// Unordered sorts the lists in a reply, which come out of hash tables.
	Unordered
	// Harmless marks a row that stands in for a held one, with calls that leave the situation as it is. Its step lists them.
	Harmless
	// ReadsBack reads, dumps and deletes what each call has stored; see payload.go.
	ReadsBack
	// Unsafe marks a row with calls that a correct server need not survive. A run tries them on the reference first.
	Unsafe
	// directive marks a row of [Directive].
	directive
)

var traitNames = []string{
	"writes", "varies", "alone", "kills", "specified", "live", "disrupts", "measures", "unordered", "harmless",
	"reads-back", "unsafe", "directive",
}

// Has reports whether t has any of the other traits.
func (t Traits) Has(other Traits) bool { return t&other != 0 }

// Key is the word of a call that stands for a key. Any bytes after it become part of the key's name.
const Key = "@k"

// CountKeys returns how many keys a call has.
func CountKeys(call []string) (n int) {
	for _, word := range call {
		if strings.HasPrefix(word, Key) {
			n++
		}
	}
	return n
}

// MostKeys returns how many keys the call with the most has.
func (r *Row) MostKeys() (most int) {
	for _, call := range r.Calls {
		most = max(most, CountKeys(call))
	}
	return most
}

// Command returns the name of the command that the row sends.
func (r *Row) Command() string {
	if r.Has(directive) {
		return "CONFIG SET"
	}
	return r.Name
}

const heldWord = "held "

// Lines returns the text of a row without its name: its traits, and then a line for each call.
func (r *Row) Lines() []string {
	if r.Held != "" {
		return []string{heldWord + r.Held}
	}
	head := []string{fmt.Sprintf("options=%d type=%s", r.Options, r.Type)}
	for i, name := range traitNames {
		if r.Has(1 << i) {
			head = append(head, name)
		}
	}
	lines := []string{strings.Join(head, " ")}
	for _, call := range r.Calls {
		lines = append(lines, Spell(call))
	}
	return lines
}

// Spell returns a command as a case has it.
func Spell(command []string) string {
	words := make([]string, len(command))
	for i, word := range command {
		words[i] = scenario.Lit(word).String()
	}
	return strings.Join(words, " ")
}

// Find returns the row with a name. lines are those of [Row.Lines], or empty for a directive and for a command of the recorded table.
func Find(name string, lines []string) (*Row, error) {
	switch r := recorded()[name]; {
	case len(lines) > 0:
		return parseRow(name, lines)
	case r != nil:
		return r, nil
	case name != strings.ToUpper(name) && !strings.Contains(name, " "):
		return Directive(name), nil
	}
	return nil, fmt.Errorf("%q is no command of the recorded table in upper case, and no directive in lower case", name)
}

func parseRow(name string, lines []string) (*Row, error) {
	r := &Row{Name: name}
	if why, held := strings.CutPrefix(lines[0], heldWord); held {
		r.Held = why
		return r, nil
	}
	for word := range strings.FieldsSeq(lines[0]) {
		switch key, value, _ := strings.Cut(word, "="); {
		case key == "options":
			r.Options, _ = strconv.Atoi(value) // zero is refused below
		case key == "type":
			r.Type = value
		case slices.Contains(traitNames, word):
			r.Traits |= 1 << slices.Index(traitNames, word)
		default:
			return nil, fmt.Errorf("unknown trait %q; want options=N, type=TYPE or one of: %s", word, strings.Join(traitNames, " "))
		}
	}
	for _, line := range lines[1:] {
		words, _, err := scenario.ParseWords(line)
		if err != nil {
			return nil, err
		}
		call := make([]string, len(words))
		for i, w := range words {
			var literal bool
			if call[i], literal = w.Literal(); !literal {
				return nil, fmt.Errorf("%s: a call has no references and no pipe", line)
			}
		}
		if len(call) > 0 {
			r.Calls = append(r.Calls, call)
		}
	}
	if r.Options < 1 || r.Options > len(r.Calls) {
		return nil, errors.New("options=N counts some of the calls that follow, and at least one")
	}
	return r, nil
}

// rowsText is written by tools/gencases, in the form of [Format].
//
//go:embed rows.txt
var rowsText string

// Format returns the text of rows, with an empty line after each.
func Format(rows []*Row) string {
	var b strings.Builder
	for _, r := range rows {
		b.WriteString(r.Name + "\n" + strings.Join(r.Lines(), "\n") + "\n\n")
	}
	return b.String()
}

// ParseRows is the reverse of [Format]. It skips paragraphs that are comments.
func ParseRows(text string) (rows []*Row, err error) {
	for paragraph := range strings.SplitSeq(strings.TrimSpace(text), "\n\n") {
		lines := strings.Split(paragraph, "\n")
		if len(lines) < 2 || strings.HasPrefix(paragraph, "#") {
			continue
		}
		r, err := parseRow(lines[0], lines[1:])
		if err != nil {
			return nil, fmt.Errorf("%s: %w", lines[0], err)
		}
		rows = append(rows, r)
	}
	return rows, nil
}

var recorded = sync.OnceValue(func() map[string]*Row {
	rows, err := ParseRows(rowsText)
	if err != nil {
		panic("matrix: rows.txt: " + err.Error()) // it is embedded
	}
	byName := map[string]*Row{}
	for _, r := range rows {
		byName[r.Name] = r
	}
	return byName
})
