//go:build slow

package server

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/wire/resp"
)

// follows starts a node that is a replica of a master at a port of this machine.
func follows(t *testing.T, port int, args ...string) *testNode {
	t.Helper()
	me, master := strings.Repeat("1", 40), strings.Repeat("2", 40)
	text := fmt.Sprintf("%s 127.0.0.1:0@0 myself,slave %s 0 0 1 connected\n%s 127.0.0.1:%d@1 master - 0 0 1 connected 0-16383\nvars currentEpoch 1 lastVoteEpoch 0\n",
		me, master, master, port)
	args = append([]string{"--cluster-node-timeout", "60000"}, args...) // the master's bus is not there
	return start(t, dirWith(t, "nodes.conf", text), args...)
}

// A replica that joins while its master is written to ends up with the same keys, and so does one of that replica's snapshot.
func TestSyncWhileWriting(t *testing.T) {
	t.Parallel()
	a := start(t, t.TempDir())
	own(t, a)
	c, r := a.dialClient()
	write := func(round int) {
		var b []byte
		for i := range 3000 {
			b = resp.AppendCommandStrings(b, "RPUSH", fmt.Sprint("list", i), fmt.Sprint(round))
		}
		c.Write(b)
		for range 3000 {
			readReply(t, r)
		}
	}
	write(0)
	b := follows(t, a.port)
	for round := 1; round < 6; round++ {
		write(round)
	}
	b.await("INFO replication", "master_link_status:up")
	write(6)
	c.Write(resp.AppendCommandStrings(nil, "WAIT", "1", "15000"))
	expectReply(t, r, ":1\r\n")
	// The nodes of parallel tests share this process, so each round trip may have to wait until a busy one is preempted.
	reads := resp.AppendCommandStrings(nil, "READONLY")
	for i := range 3000 {
		reads = resp.AppendCommandStrings(reads, "LRANGE", fmt.Sprint("list", i), "0", "-1")
	}
	rc, rr := b.dialClient()
	rc.Write(reads)
	expectReply(t, rr, "+OK\r\n")
	for range 3000 {
		expectReply(t, rr, "*7\r\n$1\r\n0\r\n$1\r\n1\r\n$1\r\n2\r\n$1\r\n3\r\n$1\r\n4\r\n$1\r\n5\r\n$1\r\n6\r\n")
	}
}

// fakeMaster answers the handshake of a replica and returns the connection and its PSYNC.
func fakeMaster(t *testing.T, l net.Listener) (net.Conn, string) {
	t.Helper()
	nc := accept(t, l)
	nc.SetDeadline(time.Now().Add(15 * time.Second))
	r := resp.NewReader(nc, resp.Limits{})
	for {
		v, err := r.Read()
		if err != nil {
			t.Fatal(err)
		}
		switch string(v.Elems[0].Str) {
		case "PING":
			fmt.Fprint(nc, "+PONG\r\n")
		case "PSYNC":
			return nc, string(v.Elems[1].Str) + " " + string(v.Elems[2].Str)
		default:
			fmt.Fprint(nc, "+OK\r\n")
		}
	}
}

// An unsupported write from the master makes the replica ask for a full sync rather than diverge.
func TestUnknownWriteOfMaster(t *testing.T) {
	t.Parallel()
	l, port := listenLocal(t)
	dump := readFile(t, "../rdb/testdata/dump.rdb")
	n := follows(t, port)
	id := strings.Repeat("a", 40)
	_, own, _ := strings.Cut(n.do("INFO", "replication"), "master_replid:")
	for round, want := range []string{own[:40] + " 1", "? -1"} {
		nc, psync := fakeMaster(t, l)
		if psync != want {
			t.Fatalf("round %d asks for %s", round, psync)
		}
		fmt.Fprintf(nc, "+FULLRESYNC %s 100\r\n$%d\r\n%s", id, len(dump), dump)
		nc.Write(resp.AppendCommandStrings(nil, "SET", "int8", fmt.Sprint(round)))
		nc.Write(resp.AppendCommandStrings(nil, "VADD", "vectors", "VALUES", "1", "1", "e"))
	}
	if log := n.log.String(); !strings.Contains(log, "slotnode does not execute 'VADD'") || !strings.Contains(log, "Asking for all keys anew.") {
		t.Error(log)
	}
}

// A tool that sends SYNC, as old versions of redis-cli --rdb did, gets the length, the file and the stream, with no reply before them.
func TestPlainSync(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir())
	own(t, n)
	n.do("SET", "k", "v")
	nc, _ := n.dialClient()
	fmt.Fprint(nc, "SYNC\r\n")
	in := bufio.NewReader(nc)
	var size int
	if _, err := fmt.Fscanf(in, "$%d\r\n", &size); err != nil || size < 20 {
		t.Fatalf("a file of %d bytes: %v", size, err)
	}
	file := make([]byte, size)
	if _, err := io.ReadFull(in, file); err != nil || !bytes.HasPrefix(file, []byte("REDIS")) {
		t.Fatalf("%.20q: %v", file, err)
	}
	n.do("SET", "k", "w")
	want := "*2\r\n$6\r\nSELECT\r\n$1\r\n0\r\n*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\nw\r\n"
	got := make([]byte, len(want))
	if _, err := io.ReadFull(in, got); err != nil || string(got) != want {
		t.Fatalf("%q: %v", got, err)
	}
}

// replicate asks a node for a full sync, and returns a reader positioned after the snapshot.
func replicate(t *testing.T, n *testNode) (net.Conn, *bufio.Reader) {
	t.Helper()
	nc, _ := n.dialClient()
	in := bufio.NewReader(nc)
	fmt.Fprint(nc, "PSYNC ? -1\r\n")
	var id string
	var offset, size int64
	if _, err := fmt.Fscanf(in, "+FULLRESYNC %s %d\r\n", &id, &offset); err != nil {
		t.Fatal(err)
	}
	if _, err := fmt.Fscanf(in, "$%d\r\n", &size); err != nil {
		t.Fatal(err)
	}
	if _, err := io.CopyN(io.Discard, in, size); err != nil {
		t.Fatal(err)
	}
	return nc, in
}

// A link that breaks within a command or transaction loses nothing: the partial data is sent again, and is not passed to sub-replicas until
// it is complete.
func TestLinkBreaksMidCommand(t *testing.T) {
	t.Parallel()
	set := string(resp.AppendCommandStrings(nil, "SET", "int8", "first"))
	multi := string(resp.AppendCommandStrings(nil, "MULTI")) + string(resp.AppendCommandStrings(nil, "SET", "int8", "second")) +
		string(resp.AppendCommandStrings(nil, "RPUSH", "new", "a")) + string(resp.AppendCommandStrings(nil, "EXEC"))
	dump := readFile(t, "../rdb/testdata/dump.rdb")
	for _, tc := range []struct {
		name string
		cut  int // of the transaction
	}{{"in MULTI", 8}, {"in a command", 40}, {"before EXEC", len(multi) - 14}, {"in EXEC", len(multi) - 3}} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			l, port := listenLocal(t)
			n := follows(t, port)
			nc, _ := fakeMaster(t, l)
			id := strings.Repeat("a", 40)
			fmt.Fprintf(nc, "+FULLRESYNC %s 100\r\n$%d\r\n%s", id, len(dump), dump)
			n.await("INFO replication", "master_link_status:up")
			_, sub := replicate(t, n)
			fmt.Fprint(nc, set+multi[:tc.cut])
			n.await("INFO replication", fmt.Sprintf("slave_read_repl_offset:%d\r", 100+len(set)+tc.cut))
			nc.Close()
			nc, psync := fakeMaster(t, l)
			if want := fmt.Sprintf("%s %d", id, 101+len(set)); psync != want {
				t.Fatalf("asks for %s, want %s", psync, want)
			}
			fmt.Fprintf(nc, "+CONTINUE\r\n%s", multi)
			got := make([]byte, len(set+multi))
			if _, err := io.ReadFull(sub, got); err != nil || string(got) != set+multi {
				t.Fatalf("a replica of the replica gets %q: %v", got, err)
			}
			n.expect("INFO replication", fmt.Sprintf("master_repl_offset:%d\r", 100+len(set+multi)))
		})
	}
}

// A replica that needs a full sync, or whose master changes its ID, disconnects its own replicas, so that they resynchronize.
func TestSubReplicasResync(t *testing.T) {
	t.Parallel()
	dump := readFile(t, "../rdb/testdata/dump.rdb")
	for name, reply := range map[string]string{
		"snapshot": fmt.Sprintf("+FULLRESYNC %s 100\r\n$%d\r\n%s", strings.Repeat("b", 40), len(dump), dump),
		"other id": "+CONTINUE " + strings.Repeat("b", 40) + "\r\n",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l, port := listenLocal(t)
			n := follows(t, port)
			nc, _ := fakeMaster(t, l)
			fmt.Fprintf(nc, "+FULLRESYNC %s 100\r\n$%d\r\n%s", strings.Repeat("a", 40), len(dump), dump)
			n.await("INFO replication", "master_link_status:up")
			_, sub := replicate(t, n)
			nc.Close()
			nc, _ = fakeMaster(t, l)
			fmt.Fprint(nc, reply)
			if rest, err := io.ReadAll(sub); err != nil || len(rest) > 0 {
				t.Errorf("%q %v, want the end of the connection", rest, err)
			}
		})
	}
}

// A replica that reads nothing of its snapshot is dropped after repl-timeout, with the connection on which the stream waits for it.
func TestReplicaThatReadsNoSnapshot(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), "--repl-timeout", "1", "--repl-diskless-sync-delay", "0")
	own(t, n)
	value := strings.Repeat("x", 1<<20)
	for i := range 30 {
		n.do("SET", strconv.Itoa(i), value)
	}
	n.do("CONFIG", "SET", "rdbcompression", "no")
	stream, in := n.dialClient()
	io.WriteString(stream, "REPLCONF capa eof capa psync2 capa rdb-channel-repl\r\nPSYNC ? -1\r\n")
	var id string
	for !strings.HasPrefix(id, "+RDBCHANNELSYNC ") {
		id = strings.TrimSpace(readReply(t, in))
	}
	snapshot, _ := n.dialClient()
	io.WriteString(snapshot, "REPLCONF capa eof rdb-only 1 rdb-channel 1 main-ch-client-id "+id[len("+RDBCHANNELSYNC "):]+"\r\nPSYNC ? -1\r\n")
	n.await("INFO replication", "state=send_bulk_and_stream")
	n.await("INFO replication", "connected_slaves:0")
	if _, err := io.Copy(io.Discard, stream); err != nil && !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("the stream does not end: %v", err)
	}
}

// deadlineRecorder notes its write deadline.
type deadlineRecorder struct {
	net.Conn
	deadline time.Time
}

func (c *deadlineRecorder) SetWriteDeadline(t time.Time) error { c.deadline = t; return nil }
func (c *deadlineRecorder) Write(b []byte) (int, error)        { return len(b), nil }

// A deadline that outlived the snapshot would cut the replica off repl-timeout later.
func TestSnapshotLeavesNoDeadline(t *testing.T) {
	c := &deadlineRecorder{}
	if _, err := (deadlineConn{c, time.Minute}).Write([]byte("REDIS")); err != nil || !c.deadline.IsZero() {
		t.Errorf("error %v, deadline %v", err, c.deadline)
	}
}

// A write in the same turn of the event loop as the promotion must reach the replication stream.
func TestWriteRightAfterTakeoverIsPropagated(t *testing.T) {
	t.Parallel()
	master := start(t, t.TempDir())
	own(t, master)
	n := follows(t, master.port)
	n.await("INFO replication", "master_link_status:up")
	c, r := n.dialClient()
	io.WriteString(c, "INFO replication\r\nCLUSTER FAILOVER TAKEOVER\r\nINCR k\r\nINFO replication\r\n")
	var replies, offsets [4]string
	for i := range replies {
		replies[i] = readReply(t, r)
		_, rest, _ := strings.Cut(replies[i], "master_repl_offset:")
		offsets[i], _, _ = strings.Cut(rest, "\r")
	}
	if replies[2] != ":1\r\n" || offsets[0] == offsets[3] {
		t.Errorf("INCR replied %q, and the offset went from %s to %s", replies[2], offsets[0], offsets[3])
	}
}
