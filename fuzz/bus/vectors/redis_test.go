//go:build slow

package vectors

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// TestReactions checks the table against Redis, with a new server for each packet.
func TestReactions(t *testing.T) {
	checkReactions(t, bus.Redis, oracletest.Redis(t))
}

func TestValkeyReactions(t *testing.T) {
	checkReactions(t, bus.Valkey, oracletest.Server(t, "valkey", "9.1"))
}

func checkReactions(t *testing.T, d bus.Dialect, server oracle.Driver) {
	t.Helper()
	for _, s := range load(d) {
		if s.reaction == undefined {
			continue
		}
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			want := strings.TrimSpace(s.reaction + " " + s.reply)
			got := react(t, server, s, 5*time.Millisecond)
			if got != want { // a busy machine may have been late
				got = react(t, server, s, 500*time.Millisecond)
			}
			if got != want {
				t.Errorf("%s: the server: %s; the table: %s", s.name, got, want)
			}
		})
	}
}

// react sends bytes to a new node and says what it did, from what the node shows and without the codec's rules. An accepted packet is
// answered or raises the node's epoch; a light one shows in the log. An ignored one is only counted.
// patience is how long the link is watched.
func react(t *testing.T, server oracle.Driver, s seed, patience time.Duration) string {
	t.Helper()
	conf := receiverID + " :0@0 myself,master - 0 0 1 connected\n" + senderID + " 127.0.0.1:1@2 master - 0 0 0 disconnected\n" +
		"vars currentEpoch 1 lastVoteEpoch 0\n"
	n := oracletest.Start(t, server, oracle.NodeSpec{
		Files: map[string][]byte{"nodes.conf": []byte(conf)}, Directives: [][2]string{{"loglevel", "debug"}},
	})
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
	before := 0
	if s.dialect == bus.Valkey {
		introduce(t, link)
		before++
	}
	if _, err := link.Write(s.data); err != nil {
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
	case !strings.Contains(info, "cluster_current_epoch:1\r"), strings.Contains(n.Log(), "Processing light packet"):
		return accept
	case !strings.Contains(info, fmt.Sprintf("cluster_stats_messages_received:%d\r", before)):
		return ignore
	}
	return wait
}

// introduce makes a link the sender's with a PING, and reads the answer.
func introduce(t *testing.T, link net.Conn) {
	t.Helper()
	ping, err := bus.Build(bus.Header{Sender: bus.IDFrom(senderID), Port: 1, CPort: 2, CurrentEpoch: 1, Flags: bus.FlagMaster}, []string{"PING"}, nil)
	if err == nil {
		_, err = link.Write(ping)
	}
	if err == nil {
		_, err = io.ReadFull(link, make([]byte, bus.HeaderLen)) // the PING asks for no extensions, and there is nobody to gossip about
	}
	if err != nil {
		t.Fatal(err)
	}
}
