// Package importer makes a case from what a bug report comes with: a redis-cli transcript, a file of commands, a MONITOR log, an
// append-only file or a packet capture.
//
// A reader for each format produces a session. The builder infers the cluster that the session needs and writes the steps, with names in
// place of ids and addresses. Nothing is started here: Redis's answers are recorded later.
package importer

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/loopback"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/input/traffic"
	"github.com/slotdiff/slotdiff/node/command/table"
)

// Options select what is imported.
type Options struct {
	// Limit is the largest number of commands and packets; the rest is left out with a note. Zero means no limit.
	Limit int
	// Node selects the node of a capture that the case tests. By default it is the one that receives the most.
	Node string
	// NoBus ignores the bus packets of a capture, so that all nodes are real and get their clients' commands.
	NoBus bool
}

// Result is an imported case.
type Result struct {
	Text []byte
	// Summary says what the input was taken for, and what the case has.
	Summary string
	// Notes say what was left out, changed or guessed.
	Notes []string
}

// Import converts one input. The case never names an address beyond loopback.
func Import(in *io.SectionReader, opt Options) (*Result, error) {
	s := newSession(opt)
	if traffic.IsCapture(in) {
		return s.importCapture(in, opt)
	}
	data, err := traffic.ReadAll(in)
	switch {
	case err != nil:
	case isAOF(data):
		err = s.readAOF(data)
	case traffic.IsBinary(data):
		return s.importCapture(in, opt)
	default:
		if err = s.readText(data); err == nil && len(s.actions) == 0 && isHexDump(in) {
			return newSession(opt).importCapture(in, opt)
		}
	}
	if err != nil {
		return nil, err
	}
	if opt.Node != "" {
		return nil, fmt.Errorf("--node is for captures of the cluster bus, and this is %s", s.format)
	}
	return s.build()
}

func isHexDump(in *io.SectionReader) bool {
	t, err := traffic.Read(in)
	return err == nil && (t.HasPackets() || t.HasCommands())
}

func newSession(opt Options) *session { return &session{limit: opt.Limit, ids: map[string]string{}} }

// session is what an input says happened.
type session struct {
	format   string // with its article: "a MONITOR log"
	actions  []*action
	listings []*listing
	ids      map[string]string // the address of the node that an id belongs to
	limit    int
	dropped  int  // actions beyond the limit
	showKeys bool // the input has only writes, so the case ends with a look at the keys
	notes    []*note
}

// action is a command, or the start of a server.
type action struct {
	where string // "line 3"
	addr  string // the node's address as the input spells it; empty if it has none
	conn  string // distinguishes the connections of a node
	args  []string
	// reply is the reply as redis-cli prints it, and the prose that follows it.
	reply []string
	// blocked is set if the reply did not come at once, or is not known to.
	blocked bool
	// follows is set for redis-cli -c where it follows redirects without saying so.
	follows bool
	// redirected is set if the action repeats the previous one after a redirect.
	redirected bool
	// directives is not nil for the start of a server.
	directives [][2]string
}

// add reports whether the action is within the limit.
func (s *session) add(a *action) bool {
	if s.limit > 0 && len(s.actions) >= s.limit {
		s.dropped++
		return false
	}
	s.actions = append(s.actions, a)
	return true
}

// name is the command in upper case, with its subcommand if it is a container.
func (a *action) name() string {
	if len(a.args) == 0 {
		return ""
	}
	name := strings.ToUpper(a.args[0])
	if c := table.LookupName(strings.ToLower(name)); len(a.args) > 1 && (c != nil && c.Container() || name == "DEBUG") {
		name += " " + strings.ToUpper(a.args[1])
	}
	return name
}

func (a *action) is(names ...string) bool { return slices.Contains(names, a.name()) }

// arg is an argument in upper case, or "" if there are fewer.
func (a *action) arg(i int) string {
	if i >= len(a.args) {
		return ""
	}
	return strings.ToUpper(a.args[i])
}

// command returns the command's entry in Redis's table, or nil if it is unknown or has the wrong arity.
func (a *action) command() (*table.Command, [][]byte) {
	argv := make([][]byte, len(a.args))
	for i, arg := range a.args {
		argv[i] = []byte(arg)
	}
	if len(argv) == 0 {
		return nil, nil
	}
	if c := table.Lookup(argv); c != nil && c.ArityOK(len(argv)) {
		return c, argv
	}
	return nil, nil
}

// failure is the error that the input shows as the reply, or "".
func (a *action) failure() string {
	if len(a.reply) > 0 {
		if m := errorReply.FindStringSubmatch(a.reply[0]); m != nil {
			return m[1] + m[2]
		}
	}
	return ""
}

// note is a message about one or more places of the input.
type note struct {
	text  string
	first string
	count int
}

func (s *session) note(where, format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	i := slices.IndexFunc(s.notes, func(n *note) bool { return n.text == text })
	if i < 0 {
		i, s.notes = len(s.notes), append(s.notes, &note{text: text, first: where})
	}
	s.notes[i].count++
}

func (s *session) noteLines() (lines []string) {
	for _, n := range s.notes {
		switch {
		case n.first == "":
			lines = append(lines, n.text)
		case n.count == 1:
			lines = append(lines, n.first+": "+n.text)
		default:
			lines = append(lines, fmt.Sprintf("%s and %d more: %s", n.first, n.count-1, n.text))
		}
	}
	if s.dropped > 0 {
		lines = append(lines, fmt.Sprintf("only the first %d commands and packets were imported, and %d left out; raise --limit",
			s.limit, s.dropped))
	}
	return lines
}

// nothingFound is the error for an input without a command.
func (s *session) nothingFound() error {
	const text = "found no command to import; want a redis-cli transcript, one command per line, a MONITOR log, an append-only file or " +
		"a capture"
	return errors.New(strings.Join(append([]string{text}, s.noteLines()...), "\n  "))
}

// finish formats the case and checks it as record would.
func (b *builder) finish() (*Result, error) {
	if b.commands+b.packets == 0 {
		return nil, b.nothingFound()
	}
	c := &scenario.Case{Path: "imported case", Comments: []string{"Imported from " + b.format + "."}, Sections: b.sections}
	c.Keep(func(int, *scenario.Step) bool { return true }) // drops empty sections
	c.Header.ProbeAtEnd = b.probeAtEnd
	if b.slowSteps > 3 {
		c.Header.Deadline = scenario.DefaultDeadline + 3*time.Second*time.Duration(b.slowSteps)
	}
	text := scenario.Format(c)
	if len(text) > scenario.MaxSize {
		return nil, fmt.Errorf("the case would be larger than %d MiB; lower --limit", scenario.MaxSize>>20)
	}
	c, err := c.Reparse()
	if err == nil {
		err = errors.Join(runner.Check(c), runner.StaysLocal(c, loopback.Guard{}))
	}
	if err != nil {
		return nil, fmt.Errorf("the input does not make a valid case: %w", err)
	}
	return &Result{Text: text, Summary: b.summary(), Notes: b.noteLines()}, nil
}

func (b *builder) summary() string {
	puppets := 0
	for _, h := range b.hosts {
		if h.puppet {
			puppets++
		}
	}
	var parts []string
	for _, p := range []struct {
		n    int
		noun string
	}{{len(b.hosts) - puppets, "node"}, {puppets, "puppet"}, {b.commands, "command"}, {b.packets, "packet"}} {
		switch {
		case p.n == 1:
			parts = append(parts, "1 "+p.noun)
		case p.n > 1:
			parts = append(parts, fmt.Sprintf("%d %ss", p.n, p.noun))
		}
	}
	return b.format + ": " + strings.Join(parts, ", ")
}
