package trace

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/textfile"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// Ext ends the name of a trace's file.
const Ext = ".trace"

// formatLine is the first line of a file that is not a comment.
const formatLine = "swarm 1"

// shortIO ends the clock's line of a set-up with [Setup].ShortIO.
const shortIO = " short-io"

// maxFileBytes limits the size of a file, and maxValueBytes the total size of its expanded placeholders, all of which a run may hold in memory. Drawn
// traces stay far below both.
const (
	maxFileBytes  = 16 << 20
	maxValueBytes = 1 << 30
)

// MaxSleep is the longest [Sleep], in milliseconds.
const MaxSleep = 60000

// syntax describes the actor and the number that a verb takes.
type syntax struct {
	node, conn bool
	// most is the largest number that it takes. It is zero if it takes none.
	most int
}

var syntaxes = map[Verb]syntax{
	Do: {true, true, 0}, Send: {true, true, 0}, Queue: {true, true, 0}, Call: {true, true, 0}, Mute: {true, true, 0}, Close: {true, true, 0},
	Tear: {true, true, 99}, Eval: {true, true, 2000}, Inline: {true, true, 0}, Garble: {true, true, 0}, Await: {true, true, 60000},
	Unmute: {true, true, 0}, Pause: {node: true}, Resume: {node: true}, Kill: {node: true}, Restart: {node: true}, Truncate: {node: true, most: maxBytes},
	Promote: {node: true}, Migrate: {},
	Load: {node: true, most: 60000}, Sleep: {most: MaxSleep}, Sync: {}, Open: {}, Handover: {}, Check: {}, Reset: {},
}

// String returns the lines of the set-up. Equal set-ups have equal lines.
func (s *Setup) String() string {
	b := appendLine(nil, "nodes", s.Nodes)
	for _, d := range s.Start {
		b = appendLine(b, "start", d[:])
	}
	if s.TLS {
		b = append(b, "tls\n"...)
	}
	if len(s.Reference) > 0 {
		b = appendLine(b, "reference", s.Reference)
	}
	if s.Virtual {
		b = fmt.Appendf(b, "clock virtual seed %d", s.Seed)
		if s.ShortIO {
			b = append(b, shortIO...)
		}
		b = append(b, '\n')
	}
	return string(b)
}

// Text returns the trace as a file.
func (t *Trace) Text() []byte {
	b := []byte(formatLine + "\n" + t.String() + "\n")
	for i := range t.Steps {
		s := &t.Steps[i]
		head := strings.TrimSpace(s.Actor() + " " + string(s.Verb))
		if syntaxes[s.Verb].most > 0 {
			head += " " + strconv.Itoa(s.N)
		}
		if s.Verb == Await {
			head += " " + Words(s.Until)
		}
		b = appendLine(b, head, s.Args)
	}
	return b
}

// Words joins words into a line, quoted as redis-cli expects.
func Words(words ...string) string { return strings.TrimSpace(string(appendLine(nil, "", words))) }

func appendLine[S ~string](b []byte, head string, words []S) []byte {
	b = append(b, head...)
	for _, w := range words {
		if w == "" || strings.ContainsFunc(string(w), needsQuotes) {
			w = S(resp.Quote([]byte(w)))
		}
		b = append(append(b, ' '), w...)
	}
	return append(b, '\n')
}

func needsQuotes(r rune) bool { return r <= ' ' || r > '~' || r == '"' || r == '\'' }

// Read reads the trace in a file.
func Read(file string) (*Trace, error) {
	raw, err := textfile.ReadAtMost(file, maxFileBytes)
	if err != nil {
		return nil, err
	}
	text, _, err := textfile.Decode(raw)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	return Parse(file, string(text))
}

// Parse reads what [Trace.Text] writes, with comments. An error names the file and the line.
func Parse(file, text string) (*Trace, error) {
	var t *parser
	for i, line := range strings.Split(text, "\n") {
		var err error
		switch line = strings.TrimSpace(line); {
		case line == "" || line[0] == '#':
		case t != nil:
			err = t.parseLine(line)
		case strings.Join(strings.Fields(line), " ") == formatLine:
			t = &parser{}
		default:
			err = fmt.Errorf("want %q: this is no trace of fuzz swarm, or one of a later release", formatLine)
		}
		if err != nil {
			return nil, fmt.Errorf("%s:%d: %w", file, i+1, err)
		}
	}
	if t == nil || t.Nodes == nil {
		return nil, fmt.Errorf("%s: a trace begins with the lines %q and \"nodes master ...\"", file, formatLine)
	}
	return &t.Trace, nil
}

// parser is a trace that is being read.
type parser struct {
	Trace
	// valueBytes is the sum of the operands of [Bytes] so far.
	valueBytes int
}

// setOff matches a # that is set off like a comment. After a single blank it is an argument, as [Trace.Text] writes SORT's pattern.
var setOff = lazyre.New(`(\s\s|\t)#`)

// quotation matches a quoted string in redis-cli's syntax.
var quotation = lazyre.New(`"(\\.|[^"\\])*"|'(\\'|[^'])*'`)

func endsInComment(line string) bool {
	return strings.Contains(line, "#") && setOff.MatchString(quotation.ReplaceAllString(line, "_"))
}

func convert[S ~string](words [][]byte) (out []S) {
	for _, w := range words {
		out = append(out, S(w))
	}
	return out
}

func (t *parser) parseLine(line string) error {
	if endsInComment(line) {
		return errors.New("a comment needs a line of its own; if the # is an argument, quote it")
	}
	split, ok := resp.SplitArgs([]byte(line))
	if !ok || strings.ContainsRune(line, 0) {
		return errors.New("a quotation is not closed, or the line has a NUL")
	}
	words := convert[string](split)
	if (words[0] == "nodes") != (t.Nodes == nil) {
		return errors.New("want one line \"nodes\", before all others")
	}
	if t.Steps != nil && slices.Contains([]string{"start", "tls", "reference", "clock"}, words[0]) {
		return fmt.Errorf("%s: this applies when the nodes start; move it before the first step", words[0])
	}
	switch words[0] {
	case "nodes":
		shapes := append(slices.Clip(Shapes), ThreeShards)
		if t.Nodes = convert[Role](split[1:]); !slices.ContainsFunc(shapes, func(shape []Role) bool { return slices.Equal(shape, t.Nodes) }) {
			return fmt.Errorf("nodes: want one of %v", shapes)
		}
	case "start":
		if len(words) != 3 {
			return errors.New("start: want a directive and its value")
		}
		t.Start = append(t.Start, [2]string(words[1:]))
	case "tls":
		if t.TLS = true; len(words) > 1 {
			return errors.New("tls takes no arguments")
		}
	case "reference":
		if t.Reference != nil || len(words) == 1 {
			return errors.New("reference: want one such line, with all the nodes that run the reference")
		}
		if t.Reference = convert[Role](split[1:]); slices.ContainsFunc(t.Reference, func(r Role) bool { return !t.Has(r) }) {
			return fmt.Errorf("reference: want some of %v", t.Nodes)
		}
	case "clock":
		return t.parseClock(words[1:])
	default:
		return t.parseStep(words)
	}
	return nil
}

func (t *parser) parseClock(words []string) (err error) {
	line := strings.Join(words, " ")
	if line == "real" {
		t.Virtual, t.Seed, t.ShortIO = false, 0, false
		return nil
	}
	line, t.ShortIO = strings.CutSuffix(line, shortIO)
	seed, virtual := strings.CutPrefix(line, "virtual seed ")
	if t.Seed, err = strconv.ParseUint(seed, 10, 64); err != nil || !virtual {
		return errors.New(`clock: want "real", or "virtual seed" and a number, which "short-io" may follow`)
	}
	t.Virtual = true
	return nil
}

func (t *parser) parseStep(words []string) (err error) {
	var s Step
	if _, isVerb := syntaxes[Verb(words[0])]; !isVerb {
		node, conn, _ := strings.Cut(words[0], "/")
		if s.Node, s.Conn, words = Role(node), conn, words[1:]; s.Node != All && !t.Has(s.Node) || len(words) == 0 {
			return fmt.Errorf("%s: want one of the nodes %v, and a verb", node, t.Nodes)
		}
	}
	s.Verb, words = Verb(words[0]), words[1:]
	form, known := syntaxes[s.Verb]
	switch {
	case !known:
		return fmt.Errorf("%s: there is no such verb; a command follows \"do\"", s.Verb)
	case form.conn && s.Conn == "":
		return fmt.Errorf("%s: want a connection before it, such as master/c1", s.Verb)
	case form.node && !form.conn && !s.isOfNode():
		return fmt.Errorf("%s: want a node before it, such as master", s.Verb)
	case !form.node && s.Node != "":
		return fmt.Errorf("%s: want nothing before it", s.Verb)
	}
	if form.most > 0 {
		if s.N, err = strconv.Atoi(strings.Join(words[:min(1, len(words))], "")); err != nil || s.N < 0 || s.N > form.most {
			return fmt.Errorf("%s: want a number from 0 to %d", s.Verb, form.most)
		}
		words = words[1:]
	}
	if s.Verb == Await && len(words) > 0 {
		s.Until, words = words[0], words[1:]
		if _, err := regexp.Compile(s.Until); err != nil {
			return fmt.Errorf("await: %w", err)
		}
	}
	s.Args = append(s.Args, words...)
	t.Steps = append(t.Steps, s)
	if err := s.checkArgs(); err != nil {
		return err
	}
	return t.countValues(&s)
}

func (t *parser) countValues(s *Step) error {
	for _, arg := range s.Args {
		if p, operand := Cut(arg); p == Bytes {
			length, _ := strconv.Atoi(operand) // checkArgs has read it
			t.valueBytes += length * len(t.NodesOf(s))
		}
	}
	if t.valueBytes > maxValueBytes {
		return fmt.Errorf("the values of @bytes add up to more than the limit of %d MiB", maxValueBytes>>20)
	}
	return nil
}

func (s *Step) isOfNode() bool { return s.Node != "" && s.Conn == "" }

func (s *Step) checkArgs() error {
	operations := []string{AfterReload, AfterRestart, AfterHandover, AfterMigration}
	switch {
	case s.Verb == Check && !slices.Contains(operations, strings.Join(s.Args, " ")):
		return fmt.Errorf("check: want one of %v", operations)
	case s.IsCommand() && s.Args == nil:
		return fmt.Errorf("%s: want a command", s.Verb)
	case s.Verb == Garble && Garbage[strings.Join(s.Args, " ")] == "":
		return fmt.Errorf("garble: want one of %v", slices.Sorted(maps.Keys(Garbage)))
	case !s.IsCommand() && !slices.Contains([]Verb{Check, Eval, Garble}, s.Verb) && s.Args != nil:
		return fmt.Errorf("%s: unexpected %q", s.Verb, s.Args[0])
	}
	for _, arg := range s.Args {
		if err := checkPlaceholder(arg); err != nil {
			return err
		}
	}
	return nil
}
