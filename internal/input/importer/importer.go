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
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/loopback"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/input/reported"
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
	// Topology is the cluster that the case starts with. If it is nil, the cluster is inferred.
	Topology *Topology
}

// Result is an imported case.
type Result struct {
	Text []byte
	// Summary says what the input was taken for, and what the case has.
	Summary string
	// Notes say what was left out, changed or guessed.
	Notes []string
	// Reference is the product that the case must be recorded from. It is empty for Redis.
	Reference string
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

func newSession(opt Options) *session {
	s := &session{limit: opt.Limit, ids: map[string]string{}, noted: map[string]*note{}, hinted: map[hint]string{}}
	if t := opt.Topology; t != nil {
		s.standalone = t.standalone
		if !t.standalone {
			s.listings = []*listing{{where: "--topology", members: t.members, source: stated}}
		}
	}
	return s
}

// session is what an input says happened.
type session struct {
	format   string // with its article: "a MONITOR log"
	actions  []*action
	listings []*listing
	ids      map[string]string // the address of the node that an id belongs to
	limit    int
	dropped  int  // actions beyond the limit
	showKeys bool // the input has only writes, so the case ends with a look at the keys
	size     int  // a lower bound of the size of the case
	notes    []*note
	noted    map[string]*note // by text

	// hints are what the prose since the last action or listing speaks of, and hinted where it first did so.
	hints  hint
	hinted map[hint]string
	// aboutReplica is set if the prose speaks of a replica, and aboutCluster if a program was started for a cluster.
	aboutReplica, aboutCluster bool
	// standalone is set if the nodes are not in cluster mode.
	standalone bool
}

// add reports whether the action is within the limit, and within what a case can hold.
func (s *session) add(a *action) bool {
	if s.limit > 0 && len(s.actions) >= s.limit || s.size > scenario.MaxSize {
		s.dropped++
		return false
	}
	s.size += len("a\n----\n\n")
	for _, words := range [][]string{a.args, a.reply} {
		for _, w := range words {
			s.size += len(w) + 1
		}
	}
	a.hints, s.hints = a.hints|s.hints, 0
	s.actions = append(s.actions, a)
	return true
}

// note is a message about one or more places of the input.
type note struct {
	text  string
	first string
	count int
}

func (s *session) note(where, format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	n := s.noted[text]
	if n == nil {
		n = &note{text: text, first: where}
		s.noted[text], s.notes = n, append(s.notes, n)
	}
	n.count++
}

// maxNotes is how many different notes are shown.
const maxNotes = 50

func (s *session) noteLines() (lines []string) {
	for _, n := range s.notes[:min(maxNotes, len(s.notes))] {
		switch {
		case n.first == "":
			lines = append(lines, n.text)
		case n.count == 1:
			lines = append(lines, n.first+": "+n.text)
		default:
			lines = append(lines, fmt.Sprintf("%s and %d more: %s", n.first, n.count-1, n.text))
		}
	}
	if more := len(s.notes) - maxNotes; more > 0 {
		lines = append(lines, fmt.Sprintf("%d more notes are not shown", more))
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

var errTooLarge = fmt.Errorf("the case would be larger than %d MiB; lower --limit", scenario.MaxSize>>20)

// maxChecked is the number of steps after which commands on keys are not read back. That would double the memory for a long input.
const maxChecked = 5000

func onlyTouchesKeys(s *scenario.Step) bool {
	if len(s.Words) == 0 || s.Input != nil {
		return false
	}
	c := table.LookupName(strings.ToLower(s.Words[0].String()))
	return c != nil && c.HasKeys() && !c.Has(table.MovableKeys) // scripts and MIGRATE have movable keys
}

// finish formats the case and checks it as record would.
func (b *builder) finish() (*Result, error) {
	if b.commands+b.packets == 0 {
		return nil, b.nothingFound()
	}
	res := &Result{Summary: b.summary(), Notes: b.noteLines()}
	c := &scenario.Case{Path: "imported case", Comments: []string{reported.Origin + b.format + "."}, Sections: b.sections}
	for _, note := range res.Notes {
		c.Comments = append(c.Comments, commentText("Note: "+note))
	}
	c.Keep(func(int, *scenario.Step) bool { return true }) // drops empty sections
	c.Header.ProbeAtEnd = b.probeAtEnd
	if needsValkey(c) {
		c.Header.Reference, res.Reference = "valkey", "valkey"
	}
	if b.slowSteps > 3 {
		c.Header.Deadline = scenario.DefaultDeadline + 3*time.Second*time.Duration(b.slowSteps)
	}
	res.Text = scenario.Format(c)
	if len(res.Text) > scenario.MaxSize {
		return nil, errTooLarge
	}
	c.Keep(func(i int, s *scenario.Step) bool { return i < maxChecked || !onlyTouchesKeys(s) })
	c, err := c.Reparse()
	if err == nil {
		err = errors.Join(runner.Check(c), runner.StaysLocal(c, loopback.Guard{}))
	}
	if err != nil {
		return nil, fmt.Errorf("the input does not make a valid case: %w", err)
	}
	return res, nil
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
