//go:build slow

package server

import (
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/wire/resp"
)

// On shutdown, a master pauses writes and waits for its replicas to catch up, unless NOW is given.
func TestShutdownWaitsForReplicas(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), "--shutdown-timeout", "600", "--save", "")
	own(t, n)
	nc, stream := replicate(t, n)
	go io.Copy(io.Discard, stream)
	n.do("SET", "k", "v")

	ender, ended := n.dialClient()
	ender.Write(resp.AppendCommandStrings(nil, "SHUTDOWN"))
	n.awaitLog("Waiting for replicas before shutting down.")
	writer, wrote := n.dialClient()
	writer.Write(resp.AppendCommandStrings(nil, "SET", "k", "w"))
	n.await("INFO clients", "blocked_clients:2\r")
	n.equal("SHUTDOWN ABORT", "+OK\r\n")
	expectReply(t, ended, "-ERR Errors trying to SHUTDOWN. Check logs.\r\n")
	expectReply(t, wrote, "+OK\r\n")
	n.equal("SHUTDOWN ABORT", "-ERR No shutdown in progress.\r\n")

	ender.Write(resp.AppendCommandStrings(nil, "SHUTDOWN"))
	eventually(t, "it waits again", func() bool { return strings.Count(n.log.String(), "Waiting for replicas before shutting down.") == 2 })
	var offset int64
	_, rest, _ := strings.Cut(n.do("INFO", "replication"), "master_repl_offset:")
	if _, err := fmt.Sscan(rest, &offset); err != nil {
		t.Fatal(err)
	}
	nc.Write(resp.AppendCommandStrings(nil, "REPLCONF", "ACK", fmt.Sprint(offset)))
	if got, err := ended.ReadRaw(); err != io.EOF {
		t.Errorf("the end: %q %v", got, err)
	}
	if code := n.stop(); code != 0 || !strings.Contains(n.log.String(), "1 of 1 replicas are in sync when shutting down.") {
		t.Errorf("exit %d\n%s", code, n.log)
	}
}
