// Package scenario parses, formats and edits .case files.
//
// It checks what it can without running anything: the grammar, the header keys, the ids of contract FR-P2C-007, and that every actor is
// declared. It does not interpret verbs or expand references.
package scenario

import (
	"cmp"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/scenario/contract"
)

// Ext is the file name extension of a case, with its dot.
const Ext = ".case"

// DefaultDeadline is the time limit of a case whose header sets none.
const DefaultDeadline = 30 * time.Second

// Case is one scenario file.
type Case struct {
	// Path is the slash-separated path the case was loaded from, relative to
	// the case root ("redirect/moved_after_claim.case"). It is not part of the
	// text.
	Path string
	// Loose is set for a file outside the case root. Its name is then its full path with the extension, so that it can be found again.
	Loose bool
	// Err is the parse error of a case returned by [LoadAll]. Such a case holds what could be parsed; it can be listed but not run.
	Err error
	// Comments holds the lines of the comment before the header, without "# ".
	// An empty element separates paragraphs.
	Comments []string
	Header   Header
	// Mix names the nodes that run the oracle's server on the target side too, if [Case.Variants] made this case. It is not part of the
	// text, where the steps that start those nodes carry make=oracle.
	Mix []string
	// Unrecorded says why the expected blocks cannot replace a live oracle, or is empty if they can. It is not part of the text.
	Unrecorded string
	// UnrecordedFrom is the number of the first step that Unrecorded is about. Zero means the whole case.
	UnrecordedFrom int
	// Inconsistent is set if the answers were not recorded because two nodes of the server gave different ones.
	Inconsistent bool
	// Overrides has the reason for each step, by its number from 1, whose answer is not compared. It is not part of the text.
	Overrides map[int]string
	file      *Case // for a variant, the case it was made from
	// Sections are in file order. Only the first may have an empty title: it holds the steps before the first title.
	Sections []Section
}

// Header is the key: value block of a case. Every key is optional, and so is the block.
type Header struct {
	// Scenario is the full scenario id, "FR-P2C-007-E003".
	Scenario string
	// Contract is the row, "B03". Empty for scenarios that no row owns (E013 and up).
	Contract string
	// Anchors are legacy anchors, "A03".
	Anchors []string
	Class   contract.Class
	// Reason is the reason code that the header names; see [Case.Reason].
	Reason string
	// Source is free text that says where in Redis's source the behavior comes from.
	Source string
	// Needs are what a server or a machine must have for the case to run ("debug", "sim"). An unmet need skips the case.
	Needs []string
	// Rules names the reject rules of wire/bus that the case hits.
	Rules []string
	// Mixes are the mixed clusters that the case runs in. Each lists, in start order, the nodes that run the oracle's server on the target
	// side too. If it is empty, every node runs the target unless its step says otherwise.
	Mixes [][]string
	// Omit lists what is removed from the packets that puppets receive: "flags=0x1800 mflags=ext ext=shardid". It is for fields that one
	// version sends in nearly every packet and another never does, so that a case can check the rest.
	Omit string
	// NativeConf ("conf: native") adds shard ids to each nodes.conf of the case that has none, for a server that writes them itself.
	// Without it every server gets the files as they are written.
	NativeConf bool
	// NoConf ("conf: none") starts a node for which the case has no nodes.conf without that file, so that it draws its own id. Otherwise
	// such a node gets a file with an id from the seed.
	NoConf bool
	// BothLinks ("links: both") makes each wait also wait until its node has a link to and from every other node of the case. Unlike a
	// step, it leaves the stored answers to a case valid.
	BothLinks bool
	// Login is the user and the password with which every connection to a node authenticates first, the harness's own too. It may be nil.
	Login []string
	// SmallBuffers ("buffers: small") makes a node's links to puppets fill up after a few packets.
	SmallBuffers bool
	// ProbeAtEnd ("probe: end") keeps the harness from sending commands of its own between steps. It is for cases that stall a
	// node on purpose, or that would see those commands.
	ProbeAtEnd bool
	// TargetOnly ("compare: none") runs the case on the target alone, because its input is unsafe for the reference. No answer is
	// compared: the target must survive, keep answering and restart from its own state.
	TargetOnly bool
	// OwnAnswers ("compare: recording") compares the target with the expected blocks, whatever the oracle is. It is for behavior that the
	// oracle may have wrong.
	OwnAnswers bool
	// Reference ("reference: valkey-9") is the product, and its lowest version, that has the behavior under test. The case is recorded
	// from it, and skipped with any other reference. It is empty for the behavior of Redis 8.6.
	Reference string
	// RedisBug ("redis-bug: own-master hang 8.6.3") is the known bug of Redis that the case triggers. The zero value is none.
	RedisBug RedisBug
	// Recorded is the server that the expected blocks come from, such as "redis 8.6.3". It is empty until the case is recorded.
	Recorded string
	// Deadline is zero if the header sets none; see [Case.Deadline].
	Deadline time.Duration
}

// Section is a phase of a case.
type Section struct {
	Title string
	// Notes are comment lines that follow the title directly, without "# ".
	Notes []string
	Steps []Step
}

// Step is one thing to do and the answer it must give.
type Step struct {
	// Line is the 1-based line of the first line of the step in its file; zero
	// for a step that was not parsed.
	Line int
	// Conds must all hold for the step to run.
	Conds []Cond
	// Actor is the first word: a node ("a"), a named connection of a node
	// ("a/x"), a puppet, or a keyword ("wait", see [Keywords]).
	Actor string
	// Words are the words after the actor.
	Words []Word
	// Comment is the trailing comment of the first line, without "# ".
	Comment string
	// Input holds the lines between the first line and "----", as written.
	Input []string
	// Expect holds the lines after "----", without trailing blanks; an answer that ends in a blank is written in quotes. It is nil if the
	// block is empty.
	Expect []string
	// Replaced is the block in the file, if Expect holds another server's answer. It is not part of the text.
	Replaced []string
	// Added is set if the file does not have the step, so that no recording has it either. It is not part of the text.
	Added bool
	// Unanswered is set if the block is empty because no reference has run the step, as in an unconfirmed finding. Only a live reference can then judge
	// the answer. It is not part of the text.
	Unanswered bool
}

// Original returns the expected block as the file has it.
func (s *Step) Original() []string {
	if s.Replaced != nil {
		return s.Replaced
	}
	return s.Expect
}

// Cond is a condition in front of a step: [name] or [!name].
type Cond struct {
	Name string
	Not  bool
}

// String returns the condition with its brackets.
func (c Cond) String() string {
	if c.Not {
		return "[!" + c.Name + "]"
	}
	return "[" + c.Name + "]"
}

// Name returns the path without the extension: "redirect/moved_after_claim". A loose case keeps its extension, and a variant's name ends
// with its mix: "mixed/meet@oracle=a,c".
func (c *Case) Name() string { return c.fileName() + c.mixName() }

// fileName is the name without a mix.
func (c *Case) fileName() string {
	if c.Loose {
		return c.Path
	}
	return strings.TrimSuffix(c.Path, Ext)
}

// Deadline returns the time the case may take: the header's, else [DefaultDeadline].
func (c *Case) Deadline() time.Duration {
	if c.Header.Deadline > 0 {
		return c.Header.Deadline
	}
	return DefaultDeadline
}

// Reason returns the reason code that a failure of the case is logged with: the header's, else its scenario's, else the general one.
func (c *Case) Reason() string {
	s, _ := contract.ScenarioByID(c.Header.Scenario)
	return cmp.Or(c.Header.Reason, s.Reason, contract.ReasonGeneral)
}

// Steps returns every step of the case in order, with the title of its section.
func (c *Case) Steps() func(yield func(title string, s *Step) bool) {
	return func(yield func(string, *Step) bool) {
		for i := range c.Sections {
			sec := &c.Sections[i]
			for j := range sec.Steps {
				if !yield(sec.Title, &sec.Steps[j]) {
					return
				}
			}
		}
	}
}

// StepList returns pointers to the steps of all sections, in order.
func (c *Case) StepList() []*Step {
	var list []*Step
	for _, s := range c.Steps() {
		list = append(list, s)
	}
	return list
}

// Tags returns what the coverage matrix needs to know of the case.
func (c *Case) Tags() contract.Tags {
	return contract.Tags{
		Name:     c.Name(),
		Scenario: c.Header.Scenario,
		Row:      c.Header.Contract,
		Anchors:  c.Header.Anchors,
		Class:    c.Header.Class,
		Mixes:    len(c.Header.Mixes),
	}
}

// Conn splits the actor of a step into the actor's name and the name of its
// connection, which is empty for the default one.
func (s *Step) Conn() (actor, conn string) {
	actor, conn, _ = strings.Cut(s.Actor, "/")
	return actor, conn
}

// Pipe splits the words at the pipe word: what is before it and the field
// names after it. Without a pipe fields is nil.
func (s *Step) Pipe() (words []Word, fields []string) { return SplitPipe(s.Words) }
