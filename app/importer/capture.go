package importer

import (
	"cmp"
	"errors"
	"io"
	"iter"
	"net/netip"
	"strings"

	"github.com/slotdiff/slotdiff/app/importer/session"
	"github.com/slotdiff/slotdiff/app/traffic"
	"github.com/slotdiff/slotdiff/harness/peer/client"
)

// importCapture converts a capture, raw packets or a hex dump.
func importCapture(s *session.Session, in *io.SectionReader, opt Options) (*Result, error) {
	t, readErr := traffic.Read(in)
	if err := t.Readable(); err != nil {
		return nil, cmp.Or(readErr, err)
	}
	s.Format = "a capture"
	if readErr != nil {
		s.Note("", "the rest of the capture cannot be read: %v", readErr)
	}
	if !opt.NoBus && t.HasPackets() {
		if opt.Topology != nil {
			return nil, errors.New("--topology: the bus packets of the capture give the cluster; add --no-bus to ignore them")
		}
		return buildWithPuppets(s, t, opt.Node)
	}
	if opt.Node != "" {
		return nil, errors.New("--node is for captures of the cluster bus, and only client traffic is imported")
	}
	for _, n := range t.Nodes {
		if n.Addr.IsValid() {
			s.IDs[n.ID.String()] = n.Addr.String()
		}
	}
	clients := newClientReader(s)
	for e := range events(t) {
		clients.read(e)
	}
	return buildCase(s)
}

// events yields the events of a capture, and leaves out the target's side. A capture that was saved with a finding has two runs: the reference's, and
// then the target's.
func events(t *traffic.Traffic) iter.Seq[*traffic.Event] {
	return func(yield func(*traffic.Event) bool) {
		for e := range t.Events() {
			if e.Side != "target" && !yield(e) {
				return
			}
		}
	}
}

func eventPlace(e *traffic.Event) string { return cmp.Or(e.Clock(), "a packet") }

// clientReader adds the commands of a capture to a session.
type clientReader struct {
	*session.Session
	unanswered map[*traffic.Event]int // the index of the command's action
	// internal holds the source addresses of the connections that servers open for replication and slot migration. Their commands are not imported,
	// because running the clients' commands creates those connections again.
	internal map[netip.AddrPort]bool
	listings session.ListingReader
}

func newClientReader(s *session.Session) *clientReader {
	return &clientReader{Session: s, unanswered: map[*traffic.Event]int{}, internal: map[netip.AddrPort]bool{}}
}

// read returns the action that it added for an event, or nil.
func (r *clientReader) read(e *traffic.Event) *session.Action {
	switch i, known := r.unanswered[e.Request]; {
	case e.Bus, r.internal[e.From]:
	case e.Command != nil:
		return r.command(e)
	case known:
		delete(r.unanswered, e.Request)
		a := r.Actions[i]
		a.Reply = client.CLILines(*e.Reply)
		if a.MayBlock() {
			a.Took = e.At.Sub(e.Request.At)
		}
		if a.Is("INFO", "CLUSTER INFO", "CLUSTER NODES") && !e.Reply.IsError() {
			a.Reply = strings.FieldsFunc(string(e.Reply.Str), func(r rune) bool { return r == '\r' || r == '\n' })
		}
		if a.Is("CLUSTER NODES") {
			for _, text := range a.Reply {
				r.listings.Read(r.Session, a.Where, text, a)
			}
		}
	case e.Err != nil:
		r.Note(eventPlace(e), "client traffic is missing or unreadable here; capture with tcpdump -s 0")
	}
	return nil
}

func (r *clientReader) command(e *traffic.Event) *session.Action {
	a := &session.Action{Args: e.Command, Blocked: true}
	if a.Is("PSYNC", "SYNC", "REPLCONF", "RESTORE-ASKING", "CLUSTER SYNCSLOTS") {
		r.internal[e.From] = true
		return nil
	}
	a.Where, a.Addr, a.Conn = eventPlace(e), e.To.String(), e.From.String()
	if !r.Add(a) {
		return nil
	}
	r.unanswered[e] = len(r.Actions) - 1
	return a
}
