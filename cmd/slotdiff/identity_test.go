//go:build linux && slow

package main

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
)

// Redis 8.6.3 has these bugs, and the table has a row for each.
func TestRowOfTheTableDecidesWhichBugItIs(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	const (
		replicated = "nodes master replica\nclock virtual seed 1\nc do XGROUP CREATE {b}s g 0 MKSTREAM\n"
		read       = "c do XREADGROUP GROUP g c STREAMS {b}s "
	)
	for name, row := range map[string]struct {
		first, second string
		exit          int
		want          string
	}{
		"one row, with two triggers": {
			"nodes master\nc queue PING\nc do AUTH nobody x\n", "nodes master\nc do MULTI\nc do HELLO 3 AUTH nobody x\nc do EXEC\n",
			0, "new variant of auth-behind-unwritten-reply: ",
		},
		"two rows, with one command": {
			replicated + read + ">\n", replicated + "c do XADD {b}s 1 f v\n" + read + ">\n" + read + "0\n",
			1, "\n1 new, 0 fixed, 1 open\nbugs: ",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir, run := withRedis(t)
			night := func(steps string, exit int, want string) {
				setuptest.Write(t, filepath.Join(dir, "a.trace"), "swarm 1\n"+strings.ReplaceAll(steps, "\nc ", "\nmaster/c "))
				run("fuzz swarm --oracle none --target cmd:./redis --replay a.trace --execs 1 --bugs bugs", exit, want)
			}
			night(row.first, 1, "1 new, 0 fixed, 0 open")
			night(row.second, row.exit, row.want)
		})
	}
}
