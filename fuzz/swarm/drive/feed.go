package drive

import (
	"bytes"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// This file reads what a node sends to a scripted replica, which is a connection of the trace that has sent SYNC or PSYNC. It checks only the
// framing, so the snapshot may have any format.

// These are the causes of a feed's violations.
const (
	malformedFeed   = "a replica gets a stream that is not well formed"
	unannouncedMark = "a replica without the capability eof gets a snapshot without a length"
)

// IsOfFeed reports whether a violation is in what a scripted replica has received.
func IsOfFeed(v *record.Violation) bool {
	return v.Cause == malformedFeed || v.Cause == unannouncedMark
}

// feedStage says what a scripted replica expects next.
type feedStage int

const (
	noFeed     feedStage = iota // the connection is read as any other
	answerDue                   // the answer to PSYNC, or a snapshot
	headerDue                   // the line that begins a snapshot
	inSnapshot                  // bytes up to a length or a mark
	inCommands
)

// feed is the state of a connection as a replica. The connection's mutex guards it.
type feed struct {
	// hasAsked is set once SYNC or PSYNC is queued, and readsMarks once the capability "eof" is.
	hasAsked, readsMarks bool
	// strays is set once a request is queued that is no part of a handshake. It may have turned messages on.
	strays bool
	stage  feedStage
	// A snapshot ends with mark, or if that is nil after left more bytes.
	mark []byte
	left int
}

func isWord(word string) func(string) bool {
	return func(arg string) bool { return strings.EqualFold(arg, word) }
}

func begins(args []string, words ...string) bool {
	return len(args) >= len(words) && slices.EqualFunc(args[:len(words)], words, strings.EqualFold)
}

func asksForSync(args []string) bool { return begins(args, "SYNC") || begins(args, "PSYNC") }

// followFeed notes a request before it joins the open ones. The feed is read only while no reply can be mistaken for it.
func (c *conn) followFeed(args []string) {
	switch f := &c.feed; {
	case f.stage != noFeed:
		c.ignores = c.ignores || !begins(args, "REPLCONF", "ACK")
	case asksForSync(args):
		f.hasAsked = true
		if !f.strays && len(c.open) == 0 {
			f.stage = answerDue
		}
	case begins(args, "REPLCONF"):
		f.readsMarks = f.readsMarks || slices.ContainsFunc(args, isWord("eof"))
	case !begins(args, "CLIENT", "ID") && !begins(args, "PING"):
		f.strays = true
	}
}

// takeFeed consumes the next part of the feed, and returns its length. That is zero if more bytes are needed, or the feed is no longer read.
func (c *conn) takeFeed(p []byte) int {
	switch f := &c.feed; {
	case f.stage == inSnapshot:
		return f.takeSnapshot(p)
	case p[0] == '\n': // a master keeps a waiting replica alive with these
		return 1
	case f.stage == inCommands:
		n, err := c.scanner.Scan(p)
		if p[0] != byte(resp.Array) || err != nil && !errors.Is(err, resp.ErrIncomplete) {
			return c.rejectFeed(malformedFeed, "a command", p)
		}
		return n
	}
	line, _, complete := bytes.Cut(p, []byte("\r\n"))
	if !complete {
		return 0
	}
	if c.feed.stage == answerDue && p[0] != byte(resp.Bulk) {
		c.takeAnswer(string(line))
	} else if cause := c.feed.takeHeader(string(line)); cause != "" {
		return c.rejectFeed(cause, "the length of a snapshot", p)
	}
	return len(line) + len("\r\n")
}

// takeAnswer takes the reply to PSYNC. Only its first word is kept, because the others are ids and offsets.
func (c *conn) takeAnswer(line string) {
	word, _, _ := strings.Cut(line, " ")
	switch word {
	case "+FULLRESYNC":
		c.feed.stage = headerDue
	case "+CONTINUE", "+RDBCHANNELSYNC":
		c.feed.stage = inCommands
	default: // it is refused, or Valkey asks for a second channel first
		c.feed.stage = noFeed
	}
	c.take([]byte(word + "\r\n"))
}

// takeHeader returns the cause of a violation, or "".
func (f *feed) takeHeader(line string) (cause string) {
	if strings.HasPrefix(line, "$ENDOFF:") { // Valkey's second channel begins with the offset of its snapshot, even before the answer to PSYNC
		return ""
	}
	f.stage = inSnapshot
	if mark, ok := strings.CutPrefix(line, "$EOF:"); ok && mark != "" {
		if f.mark = []byte(mark); !f.readsMarks {
			return unannouncedMark
		}
		return ""
	}
	digits, ok := strings.CutPrefix(line, "$")
	if f.left, _ = strconv.Atoi(digits); !ok || f.left <= 0 { // zero for what is no number
		return malformedFeed
	}
	return ""
}

func (f *feed) takeSnapshot(p []byte) int {
	if f.mark == nil {
		n := min(len(p), f.left)
		if f.left -= n; f.left == 0 {
			f.stage = inCommands
		}
		return n
	}
	at := bytes.Index(p, f.mark)
	if at < 0 {
		return max(0, len(p)-len(f.mark)) // the rest may be the beginning of the mark
	}
	f.stage = inCommands
	return at + len(f.mark)
}

func (c *conn) rejectFeed(cause, wanted string, got []byte) int {
	c.violate(record.Violated(record.Replies, cause, "%s: want %s, got %.80q", c.actor, wanted, got))
	c.ignores = true
	return 0
}
