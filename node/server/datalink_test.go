//go:build slow

package server

import (
	"fmt"
	"io"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/wire/resp"
)

func TestClientDoesNotOvertakeTheMaster(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only on Linux has a write to loopback arrived when it returns")
	}
	t.Parallel()
	l, port := listenLocal(t)
	n := standalone(t, t.TempDir())
	n.expect(fmt.Sprint("REPLICAOF 127.0.0.1 ", port), "+OK")
	master, _ := fakeMaster(t, l)
	io.WriteString(master, "+CONTINUE\r\n")
	n.await("INFO replication", "master_link_status:up")
	c, r := n.dialClient()
	for i := 1; i <= 500; i++ {
		deadline := time.Now().Add(15 * time.Second) // for each round, because their sum depends on the machine
		master.SetDeadline(deadline)
		c.SetDeadline(deadline)
		if _, err := master.Write(resp.AppendCommandStrings(nil, "APPEND", "k", "x")); err != nil {
			t.Fatalf("write %d of the master: %v", i, err)
		}
		io.WriteString(c, "STRLEN k\r\n")
		if got, err := r.ReadRaw(); err != nil || strings.TrimSpace(string(got)) != ":"+itoa(i) {
			t.Fatalf("after %d writes of the master: %q, %v", i, got, err)
		}
	}
}
