//go:build slow

package server

import (
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/wire/resp"
)

// The bytes counted for a slot depend on the command's wire form; Redis 8.6.3 counts 9, 9 and 22 here.
func TestBytesOfInlineCommands(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir())
	c, r := n.dialClient()
	ask := func(text string) string {
		t.Helper()
		io.WriteString(c, text)
		return readReply(t, r)
	}
	ask("CONFIG SET cluster-slot-stats-enabled net\r\n")
	ask("CLUSTER ADDSLOTS 12182\r\n")
	total := 0
	for _, tc := range []struct {
		text string
		want int
	}{{"GET foo\r\n", 9}, {"  GET   foo  \r\n", 9}, {"*2\r\n$3\r\nGET\r\n$3\r\nfoo\r\n", 22}} {
		ask(tc.text)
		total += tc.want
		want := fmt.Sprintf("$16\r\nnetwork-bytes-in\r\n:%d\r\n", total)
		if got := ask("CLUSTER SLOT-STATS SLOTSRANGE 12182 12182\r\n"); !strings.Contains(got, want) {
			t.Errorf("%q: %q, want %q in it", tc.text, got, want)
		}
	}
}

func TestPipelineAndInline(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir())
	c, r := n.dialClient()
	io.WriteString(c, "PING\r\n*1\r\n$4\r\nPING\r\n*2\r\n$4\r\nECHO\r\n$3\r\na\r\n\r\n\r\nCLUSTER KEYSLOT foo\r\n")
	for _, want := range []string{"+PONG\r\n", "+PONG\r\n", "$3\r\na\r\n\r\n", ":12182\r\n"} {
		expectReply(t, r, want)
	}
}

// The limits for unauthenticated clients end right after AUTH in a pipeline, not at the next read.
func TestAuthWithinPipeline(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), "--requirepass", "secret")
	c, r := n.dialClient()
	many := []string{"COMMAND", "GETKEYS", "MGET", "1", "2", "3", "4", "5", "6", "7", "8", "9"}
	c.Write(resp.AppendCommandStrings(resp.AppendCommandStrings(nil, "AUTH", "secret"), many...))
	for _, want := range []string{"+OK\r\n", "*9\r\n$1\r\n1\r\n"} {
		if got, err := r.ReadRaw(); err != nil || !strings.HasPrefix(string(got), want) {
			t.Fatalf("got %q, %v, want %q", got, err, want)
		}
	}
}
