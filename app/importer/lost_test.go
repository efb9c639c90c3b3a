package importer

import (
	"strings"
	"testing"
)

func TestCommandThatKilledTheServerIsKept(t *testing.T) {
	const (
		refused  = "\nCould not connect to Redis at 127.0.0.1:7000: Connection refused\n"
		answered = "127.0.0.1:7000> RPUSH l a b\n(integer) 2\n"
		fatal    = "127.0.0.1:7000> LINSERT l BEFORE b c" + refused
		oneShot  = "$ redis-cli -p 7000 LINSERT l BEFORE b c" + refused
		crashLog = "```\n=== REDIS BUG REPORT START: Cut & paste starting from here ===\n51:M 01 Jan 2026 00:00:00.000 # Redis 7.0.0 crashed by signal: 11\n```\n"
	)
	for report, want := range map[string]int{
		"The last command crashes the server:\n\n```\n" + answered + fatal + "(1.02s)\nnot connected>\n```\n\n" + crashLog: 1,
		fatal: 1,
		answered + fatal + "not connected> LINSERT l BEFORE b c" + refused: 1,
		answered + oneShot + oneShot:                                       1,
		"It crashes:\n" + oneShot:                                          1,
		answered + "The server goes down:\n" + fatal + crashLog:            1,

		oneShot: 0,
		answered + "Now kill the node.\n" + fatal:                                 0,
		answered + "127.0.0.1:7000> SHUTDOWN\n" + oneShot:                         0,
		"127.0.0.1:7000> LPOP l\nError: Server closed the connection\n" + oneShot: 0,
	} {
		got := imported(t, []byte("h:1> PING\n"+report))
		if strings.Count(got, " LINSERT l BEFORE b c    # reported: closed\n") != want || strings.Contains(got, "may have killed the server") != (want > 0) {
			t.Errorf("%q: want %d steps with LINSERT\n%s", report, want, got)
		}
	}
}
