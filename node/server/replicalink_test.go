package server

import (
	"io"
	"strings"
	"testing"
)

func TestReplicaGetsNoReplies(t *testing.T) {
	t.Parallel()
	n := standalone(t, t.TempDir())
	for _, command := range []string{"PING", "SET k v"} {
		c, _ := n.dialClient()
		io.WriteString(c, "SYNC\r\n"+command+"\r\n")
		if got, err := io.ReadAll(c); err != nil || len(got) > 0 {
			t.Errorf("%s: %q, %v", command, got, err)
		}
	}
	n.expect("DBSIZE", ":0")
}

func TestPausedReplicaHoldsTheStream(t *testing.T) {
	t.Parallel()
	a := standalone(t, t.TempDir(), "--repl-ping-replica-period", "1000")
	b := a.replica(t)
	b.expect("CLIENT PAUSE 100000 WRITE", "+OK")
	a.expect("SET k v", "+OK")
	b.await("INFO replication", "slave_read_repl_offset:50\r")
	b.expect("EXISTS k", ":0")
	b.expect("CLIENT UNPAUSE", "+OK")
	b.expect("EXISTS k", ":1")
}

func TestReplicasStayWhileTheMasterChanges(t *testing.T) {
	t.Parallel()
	a := standalone(t, t.TempDir(), "--rdb-key-save-delay", "100000000")
	a.expect("SET k v", "+OK")
	b := standalone(t, t.TempDir(), "--repl-diskless-load", "swapdb")
	c := b.replica(t)
	b.expect("REPLICAOF 127.0.0.1 "+itoa(a.port), "+OK")
	b.await("INFO persistence", "\nloading:1\r\nasync_loading:0")
	a.expect("INFO persistence", "rdb_bgsave_in_progress:1")
	if strings.Contains(c.log.String(), "Connection with master lost") {
		t.Errorf("it was disconnected before its master had new data:\n%s", c.log)
	}
}
