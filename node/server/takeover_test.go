package server

import (
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/wire/resp"
)

// A write in the same turn of the event loop as the promotion must reach the replication stream.
func TestWriteRightAfterTakeoverIsPropagated(t *testing.T) {
	t.Parallel()
	master := start(t, t.TempDir())
	own(t, master)
	n := follows(t, master.port)
	eventually(t, "the link is up", func() bool { return strings.Contains(n.do("INFO", "replication"), "master_link_status:up") })
	c, r := n.dialClient()
	var pipeline []byte
	for _, words := range [][]string{{"INFO", "replication"}, {"CLUSTER", "FAILOVER", "TAKEOVER"}, {"INCR", "k"}, {"INFO", "replication"}} {
		pipeline = resp.AppendCommandStrings(pipeline, words...)
	}
	c.Write(pipeline)
	var replies, offsets [4]string
	for i := range replies {
		raw, err := r.ReadRaw()
		if err != nil {
			t.Fatal(err)
		}
		replies[i] = string(raw)
		_, rest, _ := strings.Cut(replies[i], "master_repl_offset:")
		offsets[i], _, _ = strings.Cut(rest, "\r")
	}
	if replies[2] != ":1\r\n" || offsets[0] == offsets[3] {
		t.Errorf("INCR replied %q, and the offset went from %s to %s", replies[2], offsets[0], offsets[3])
	}
}
