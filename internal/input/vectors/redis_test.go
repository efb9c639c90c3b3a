package vectors

import (
	"bytes"
	"errors"
	"io"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/client"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// TestReactions checks the table against Redis, with a new server for each packet.
func TestReactions(t *testing.T) {
	redis := oracletest.Redis(t)
	for _, s := range load() {
		if s.reaction == undefined {
			continue
		}
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			want := strings.TrimSpace(s.reaction + " " + s.reply)
			got := react(t, redis, s.data, 5*time.Millisecond)
			if got != want { // a busy machine may have been late
				got = react(t, redis, s.data, 500*time.Millisecond)
			}
			if got != want {
				t.Errorf("%s: Redis: %s; the table: %s", s.name, got, want)
			}
		})
	}
}

// react sends bytes to a new node and says what it did, from what the node shows and without the codec's rules. An accepted packet is
// answered or raises the node's epoch. An ignored one is only counted. patience is how long the link is watched.
func react(t *testing.T, redis oracle.Driver, data []byte, patience time.Duration) string {
	t.Helper()
	conf := receiverID + " :0@0 myself,master - 0 0 1 connected\n" + senderID + " 127.0.0.1:1@2 master - 0 0 0 disconnected\n" +
		"vars currentEpoch 1 lastVoteEpoch 0\n"
	n := oracletest.Start(t, redis, oracle.NodeSpec{Files: map[string][]byte{"nodes.conf": []byte(conf)}})
	c, err := client.Dial(t.Context(), n.Addr(), 10*time.Second)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	link, err := net.Dial("tcp", n.BusAddr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer link.Close()
	if _, err := link.Write(data); err != nil {
		t.Fatal(err)
	}
	for range 4 { // turns of its event loop: accept, read, answer
		_, _ = c.Do("PING") // a crash shows below
	}
	_ = link.SetReadDeadline(time.Now().Add(patience))
	answer, linkErr := io.ReadAll(link)
	info, err := c.Text("CLUSTER", "INFO")
	switch {
	case err != nil && errors.Is(client.Health(t.Context(), n), client.ErrEnded):
		return crash
	case err != nil:
		t.Fatal(err)
	case !errors.Is(linkErr, os.ErrDeadlineExceeded):
		return closeLink
	case bytes.HasPrefix(answer, []byte(bus.Signature)):
		return accept + " " + bus.View(answer).Type().String()
	case !strings.Contains(info, "cluster_current_epoch:1\r"):
		return accept
	case !strings.Contains(info, "cluster_stats_messages_received:0\r"):
		return ignore
	}
	return wait
}
