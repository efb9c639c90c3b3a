// Package importer makes a case from what a bug report comes with: a redis-cli transcript, a file of commands, a MONITOR log, an
// append-only file or a packet capture.
//
// Package session reads the input, except for a capture (capture.go). The builder infers the cluster that the session needs and writes the
// steps, with names in place of ids and addresses. Nothing is started here: Redis's answers are recorded later.
//
// For each role and slot, the earliest evidence counts, and a listing of the cluster beats a reply. A served key or a MOVED shows a slot's owner, and ASK
// or TRYAGAIN shows a slot in migration. The input's own MEET, ADDSLOTS and REPLICATE show what the set-up must not have done already. If later evidence
// differs, and the text in between mentions a failover, a stopped node or a migration, the case gets the steps for that. Otherwise a note names the
// contradiction.
//
// A command goes to the node at its prompt, or else to the one that a caption names, as "On the replica (port 7001):" does.
// A label such as "Client 2:" or a prompt such as "client2>" selects a connection, and a blocking command becomes the steps send and recv.
// The answers show a connection's protocol, and may be raw replies such as +OK. The same commands on several servers become a case for one node.
// Left out are the commands that clients send by themselves, scripts that name another host, MODULE LOAD, CONFIG SET of ports and of paths
// outside the node's folder, and AUTH unless the input sets a password. Every password that remains is replaced by a made-up one.
package importer

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/app/importer/session"
	"github.com/slotdiff/slotdiff/app/recording/reported"
	"github.com/slotdiff/slotdiff/app/traffic"
	"github.com/slotdiff/slotdiff/harness/peer/loopback"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/verb"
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
	Topology *session.Topology
}

// Result is an imported case.
type Result struct {
	Text []byte
	// Summary says what the input was taken for, and what the case has.
	Summary string
	// Commands has each command of the case after the place of the input that it came from, as in "line 3: a GET k".
	Commands []string
	// Notes say what was left out, changed or guessed.
	Notes []string
	// Reference is the product that the case must be recorded from. It is empty for Redis.
	Reference string
}

// Import converts one input. The case never names an address beyond loopback.
func Import(in *io.SectionReader, opt Options) (*Result, error) {
	s := session.New(opt.Limit, opt.Topology)
	if traffic.IsCapture(in) {
		return importCapture(s, in, opt)
	}
	data, err := traffic.ReadAll(in)
	switch {
	case err != nil:
	case session.IsAOF(data):
		err = s.ReadAOF(data)
	case traffic.IsBinary(data):
		return importCapture(s, in, opt)
	default:
		if err = s.ReadText(data); err == nil && len(s.Actions) == 0 && isHexDump(in) {
			return importCapture(session.New(opt.Limit, opt.Topology), in, opt)
		}
	}
	if err != nil {
		return nil, err
	}
	if opt.Node != "" {
		return nil, fmt.Errorf("--node is for captures of the cluster bus, and this is %s", s.Format)
	}
	return buildCase(s)
}

func isHexDump(in *io.SectionReader) bool {
	t, err := traffic.Read(in)
	return err == nil && (t.HasPackets() || t.HasCommands())
}

var errTooLarge = fmt.Errorf("the case would be larger than %d MiB; lower --limit", scenario.MaxSize>>20)

// maxChecked is the number of steps after which [builder.finish] no longer parses and checks the plain commands on keys. Checking all of them would double
// the memory that a long input needs.
const maxChecked = 5000

// maxProbed is the number of commands up to which a case has its invariants checked after each step. Each check lists all keys, so their time grows
// with the square of that number.
const maxProbed = 1000

func onlyTouchesKeys(s *scenario.Step) bool {
	if len(s.Words) == 0 || s.Input != nil {
		return false
	}
	c := table.LookupName(strings.ToLower(s.Words[0].String()))
	return c != nil && c.HasKeys() && !c.Has(table.MovableKeys) // scripts and MIGRATE have movable keys
}

// finish formats the case, and checks that it is valid, as slotdiff record would.
func (b *builder) finish() (*Result, error) {
	if b.commands+b.packets == 0 {
		return nil, b.NothingFound()
	}
	if b.commands > maxProbed {
		b.checkAtEnd = true
		b.Note("", `the case is long, so the invariants are checked only after its last step; remove "probe: end" to check them after each`)
	}
	res := &Result{Summary: b.summary(), Commands: b.listed, Notes: b.NoteLines()}
	c := &scenario.Case{Path: "imported case", Comments: []string{reported.Origin + b.Format + "."}, Sections: b.sections}
	for _, note := range res.Notes {
		c.Comments = append(c.Comments, commentText("Note: "+note))
	}
	c.Keep(func(int, *scenario.Step) bool { return true }) // drops empty sections
	c.Header.ProbeAtEnd = b.checkAtEnd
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
		err = errors.Join(verb.Check(c), runner.StaysLocal(c, loopback.Guard{}))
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
	return b.Format + ": " + strings.Join(parts, ", ")
}
