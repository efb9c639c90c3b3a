package importer

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/internal/input/traffic"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// importCapture converts a capture. readErr is why its end could not be read, or nil.
func (s *session) importCapture(t *traffic.Traffic, readErr error, opt Options) (*Result, error) {
	if err := t.Readable(); err != nil {
		return nil, cmp.Or(readErr, err)
	}
	s.format = "a capture"
	if readErr != nil {
		s.note("", "the rest of the capture cannot be read: %v", readErr)
	}
	// A capture saved with a finding holds the oracle's run and the target's, and only the first is kept. Replication and migration
	// connections are dropped too: running the clients' commands creates them again.
	internal := map[string]bool{}
	for _, e := range t.Events {
		if e.Command != nil && (&action{args: e.Command}).is("PSYNC", "SYNC", "REPLCONF", "RESTORE-ASKING", "CLUSTER SYNCSLOTS") {
			internal[e.From.String()] = true
		}
	}
	t.Events = slices.DeleteFunc(t.Events, func(e *traffic.Event) bool { return e.Side == "target" || internal[e.From.String()] })
	if !opt.NoBus && slices.ContainsFunc(t.Events, func(e *traffic.Event) bool { return e.Packet != nil }) {
		return s.buildWithPuppets(t, opt.Node)
	}
	if opt.Node != "" {
		return nil, fmt.Errorf("--node is for captures of the cluster bus, and only client traffic is imported")
	}
	for _, n := range t.Nodes {
		if n.Addr.IsValid() {
			s.ids[n.ID.String()] = n.Addr.String()
		}
	}
	var listings listingReader
	for _, e := range t.Events {
		if a := s.captured(e); a != nil {
			s.add(a)
			for _, text := range a.reply {
				listings.read(s, text, a)
			}
		}
	}
	return s.build()
}

func eventPlace(e *traffic.Event) string { return cmp.Or(e.Clock(), "a packet") }

// captured returns the action of a command, and nil for any other event.
func (s *session) captured(e *traffic.Event) *action {
	if e.Command == nil {
		if !e.Bus && e.Err != nil {
			s.note(eventPlace(e), "client traffic is missing or unreadable here; capture with tcpdump -s 0")
		}
		return nil
	}
	a := &action{where: eventPlace(e), addr: e.To.String(), conn: e.From.String(), args: e.Command, blocked: true}
	if e.Peer != nil {
		a.reply = replyLines(*e.Peer.Reply)
	}
	return a
}

// replyLines prints a reply roughly as redis-cli does.
func replyLines(v resp.Value) (lines []string) {
	switch {
	case v.IsError():
		return []string{"(error) " + string(v.Str)}
	case v.IsNull():
		return []string{"(nil)"}
	case v.Kind == resp.Integer:
		return []string{"(integer) " + strconv.FormatInt(v.Int, 10)}
	case v.Kind == resp.SimpleString, strings.HasSuffix(string(v.Str), "\n"):
		return strings.FieldsFunc(string(v.Str), func(r rune) bool { return r == '\r' || r == '\n' })
	case !v.Kind.IsAggregate():
		return []string{resp.Quote(v.Str)}
	}
	for i, elem := range v.Elems {
		for _, l := range replyLines(elem) {
			lines = append(lines, strconv.Itoa(i+1)+") "+l)
		}
	}
	return lines
}
