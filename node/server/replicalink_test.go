//go:build slow

package server

import (
	"io"
	"runtime"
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

func TestReplicaReconnectsWithoutATick(t *testing.T) {
	t.Parallel()
	b := standalone(t, t.TempDir()).replica(t)
	b.expect("DEBUG PAUSE-CRON 1", "+OK")
	b.expect("CLIENT KILL TYPE master", ":1")
	b.awaitLog("Successful partial resynchronization")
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

func TestLinkEndsWhileLoading(t *testing.T) {
	t.Parallel()
	a := standalone(t, t.TempDir())
	a.expect("DEBUG POPULATE 10000", "+OK")
	b := standalone(t, t.TempDir(), "--key-load-delay", "10000", "--replicaof", "127.0.0.1", itoa(a.port))
	b.await("INFO persistence", "\nloading:1")
	a.do("CLIENT", "KILL", "TYPE", "replica")
	a.expect("SET k v", "+OK")
	b.awaitLog("will try psync")
	b.expect("CONFIG SET key-load-delay 0", "+OK")
	b.await("DBSIZE", ":10001")
	a.expect("INFO stats", "sync_full:1\r\nsync_partial_ok:1")
}

func TestReplicaBindsSourceAddress(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("needs 127.0.0.2")
	}
	t.Parallel()
	a := standalone(t, t.TempDir())
	a.replica(t, "--bind-source-addr", "127.0.0.2")
	a.expect("INFO replication", "ip=127.0.0.2")
}

func TestReplicaOutputIsReported(t *testing.T) {
	t.Parallel()
	n := standalone(t, t.TempDir())
	n.pipeline("REPLCONF capa eof", "PSYNC ? -1")("+OK")
	n.expect("SET k "+strings.Repeat("v", 1<<20), "+OK")
	n.expect("INFO memory", "mem_clients_slaves:10")
	n.expect("INFO memory", "mem_not_counted_for_evict:10")
}

func TestWaitAOFEndsWithTheAOF(t *testing.T) {
	t.Parallel()
	n := standalone(t, t.TempDir(), "--appendonly", "yes", "--appendfsync", "no")
	reply := n.pipeline("SET k v", "WAITAOF 1 0 0")
	reply("+OK")
	n.expect("CONFIG SET appendonly no", "+OK")
	reply("appendonly is disabled")
}

// A replica must not report the offset of its old log as durable in the stream of a new master.
func TestWaitAOFAfterFullSync(t *testing.T) {
	t.Parallel()
	a := standalone(t, t.TempDir())
	a.expect("SET k v", "+OK")
	b := standalone(t, t.TempDir(), "--appendonly", "yes", "--appendfsync", "always", "--rdb-key-save-delay", "100000000")
	b.do("EVAL", "for i = 1, 1000 do redis.call('INCR', 'n') end", "0")
	b.expect("REPLICAOF 127.0.0.1 "+itoa(a.port), "+OK")
	b.await("INFO replication", "master_link_status:up")
	reply := a.pipeline("SET k w", "WAIT 1 0", "WAITAOF 0 1 1")
	reply("+OK")
	reply(":1")
	reply(":0\r\n:0")
}
