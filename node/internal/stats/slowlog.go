package stats

import (
	"fmt"
	"slices"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
)

// slowlog holds the slow commands, newest first.
type slowlog struct {
	entries []slowCommand
	next    int64 // the ID of the next entry
}

type slowCommand struct {
	id, at, micros int64 // at is in Unix seconds
	argv           [][]byte
	peer, name     string
}

// These limit how much of a command is kept (slowlog.h).
const (
	slowWords = 32
	slowBytes = 128
)

// noteSlow logs a command that took at least slowlog-log-slower-than. Mirrors slowlog.c:slowlogPushEntryIfNeeded.
func (s *Stats) noteSlow(c *client.Conn, micros int64) {
	least, most := s.Settings.SlowlogLogSlowerThan, s.Settings.SlowlogMaxLen
	if least < 0 || most == 0 || c.Cmd.Has(table.SkipSlowlog) {
		return
	}
	if micros >= least {
		s.slowlog.entries = slices.Insert(s.slowlog.entries, 0, slowCommand{
			id: s.slowlog.next, at: s.Clock.Now.Seconds(), micros: micros, argv: shortened(c.Redacted()), peer: c.Peer, name: c.Name,
		})
		s.slowlog.next++
	}
	if int64(len(s.slowlog.entries)) > most {
		s.slowlog.entries = s.slowlog.entries[:most]
	}
}

// shortened returns a copy of argv, truncated to slowWords arguments of slowBytes each.
func shortened(argv [][]byte) [][]byte {
	out := make([][]byte, 0, min(len(argv), slowWords))
	for i, a := range argv {
		if i == slowWords-1 && len(argv) > slowWords {
			return append(out, fmt.Appendf(nil, "... (%d more arguments)", len(argv)-i))
		}
		if len(a) > slowBytes {
			out = append(out, fmt.Appendf(slices.Clone(a[:slowBytes]), "... (%d more bytes)", len(a)-slowBytes))
		} else {
			out = append(out, slices.Clone(a))
		}
	}
	return out
}

func slowlogGet(s *Stats, c *client.Conn) {
	if len(c.Argv) > 3 {
		c.SubcommandSyntaxError()
		return
	}
	count := int64(10)
	if len(c.Argv) == 3 {
		var ok bool
		if count, ok = c.RangeArg(c.Argv[2], -1, "count should be greater than or equal to -1"); !ok {
			return
		}
	}
	shown := s.slowlog.entries
	if count >= 0 && count < int64(len(shown)) {
		shown = shown[:count]
	}
	c.Array(len(shown))
	for _, entry := range shown {
		c.Array(6)
		c.Int(entry.id)
		c.Int(entry.at)
		c.Int(entry.micros)
		c.Bulks(entry.argv)
		c.Text(entry.peer)
		c.Text(entry.name)
	}
}
