package drive

import (
	"slices"
	"strings"
	"testing"
)

func TestFeedIsCheckedHoweverItArrives(t *testing.T) {
	const (
		full, marked = "+FULLRESYNC id 0\r\n\n", "$EOF:mark\r\nREDIS*mar\r\nmark"
		command      = "*1\r\n$4\r\nPING\r\n"
		withEOF      = "REPLCONF capa eof"
	)
	for _, row := range []struct{ before, after, feed, cause string }{
		{before: "PING", feed: full + "$5\r\nREDIS" + command + "\n" + command},
		{before: withEOF, feed: full + marked + command},
		{before: withEOF, feed: "$ENDOFF:0 id 0 1\r\n" + marked},
		{before: withEOF, feed: "$ENDOFF:0 id 0 1\r\n" + full + marked},
		{before: withEOF, feed: "-NOMASTERLINK no\r\n+OK\r\n"},
		{before: "REPLCONF capa psync2", feed: full + marked, cause: unannouncedMark},
		{before: withEOF, feed: full + marked + "+OK\r\n", cause: malformedFeed},
		{before: withEOF, feed: full + "$4\r\nREDIS" + command, cause: malformedFeed},
		{before: withEOF, feed: full + command, cause: malformedFeed},
		{before: withEOF, feed: "+CONTINUE\r\n" + command + "*1\r\n$x\r\n", cause: malformedFeed},
		{before: withEOF, after: "REPLCONF ACK 0", feed: "+CONTINUE\r\n+OK\r\n", cause: malformedFeed},
		// The check misses these, because a reply or a message may be among the commands.
		{before: withEOF, after: "PING", feed: "+CONTINUE\r\n+OK\r\n"},
		{before: "MONITOR", feed: "+CONTINUE\r\n+OK\r\n"},
	} {
		for _, size := range []int{1, 7, len(row.feed)} {
			c := &conn{run: new(run)}
			c.queue(request{args: strings.Fields(row.before)})
			c.receive([]byte("+OK\r\n"))
			c.queue(request{args: []string{"PSYNC", "?", "-1"}})
			if row.after != "" {
				c.queue(request{args: strings.Fields(row.after)})
			}
			for part := range slices.Chunk([]byte(row.feed), size) {
				c.receive(part)
			}
			if v := c.violation; (v == nil) != (row.cause == "") || v != nil && v.Cause != row.cause {
				t.Errorf("%+q in parts of %d: got %v", row, size, v)
			}
		}
	}
}
