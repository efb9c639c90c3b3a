//go:build slow

package server

import (
	"os"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/wire/resp"
)

func standalone(t *testing.T, dir string, args ...string) *testNode {
	t.Helper()
	return start(t, dir, append([]string{"--cluster-enabled", "no", "--save", ""}, args...)...)
}

// replica starts a standalone replica of the node and waits for the link.
func (n *testNode) replica(t *testing.T, args ...string) *testNode {
	t.Helper()
	r := standalone(t, t.TempDir(), append([]string{"--replicaof", "127.0.0.1", itoa(n.port)}, args...)...)
	r.await("INFO replication", "master_link_status:up")
	n.await("INFO replication", "port="+itoa(r.port)+",state=online")
	return r
}

// expect checks that the reply to a command contains a text.
func (n *testNode) expect(command, want string) {
	n.t.Helper()
	if got := n.do(strings.Fields(command)...); !strings.Contains(got, want) {
		n.t.Fatalf("%s: got %q, want %q", command, got, want)
	}
}

// await repeats a command until its reply contains a text.
func (n *testNode) await(command, want string) {
	n.t.Helper()
	eventually(n.t, command+": "+want, func() bool { return strings.Contains(n.do(strings.Fields(command)...), want) })
}

// pipeline sends commands in one write. The returned function checks the next reply.
func (n *testNode) pipeline(commands ...string) func(want string) {
	n.t.Helper()
	c, r := n.dialClient()
	var b []byte
	for _, command := range commands {
		b = resp.AppendCommandStrings(b, strings.Fields(command)...)
	}
	c.Write(b)
	return func(want string) {
		n.t.Helper()
		if got, err := r.ReadRaw(); err != nil || !strings.Contains(string(got), want) {
			n.t.Fatalf("%q: got %q, %v, want %q", commands, got, err, want)
		}
	}
}

func TestStandalone(t *testing.T) {
	t.Parallel()
	n := standalone(t, t.TempDir())
	n.expect("BLPOP x y 0.25", "*-1") // outlasts a tick, which would redirect it in a cluster that is down
	n.expect("MSET a 1 b 2", "+OK")
	n.expect("KEYS *", "*2")
	n.expect("EVAL return(redis.call('MGET','a','b')) 0", "*2")
	n.expect("RPUSH l b", ":1")
	n.expect("SORT l BY * GET *", "$1\r\n2")
	n.expect("INFO", "redis_mode:standalone")
	n.expect("CLUSTER INFO", "cluster support disabled")
	n.expect("SELECT 1", "DB index is out of range")
	n.expect("MOVE a 0", "are the same")
	n.expect("SWAPDB 0 x", "invalid second")
	n.expect("REPLICAOF 127.0.0.1 65536", "Invalid master port")
	if files, _ := os.ReadDir(n.dir); len(files) > 0 {
		t.Errorf("it wrote %v", files)
	}
}

func TestChainedReplicas(t *testing.T) {
	t.Parallel()
	a := standalone(t, t.TempDir(), "--appendonly", "yes")
	a.expect("INCR n", ":1")
	b := a.replica(t)
	c := b.replica(t)
	message := c.pipeline("SUBSCRIBE news")
	message("subscribe")
	a.expect("EVAL redis.call('INCR','n');redis.call('PUBLISH','news','hello') 0", "$-1")
	message("hello")
	c.expect("GET n", "\n2")
	if log := readFile(t, a.dir, "appendonlydir/appendonly.aof.1.incr.aof"); strings.Contains(log, "PUBLISH") || strings.Count(log, "INCR") != 2 {
		t.Errorf("the append-only file has %q", log)
	}

	b.expect("REPLICAOF NO ONE", "+OK")
	b.expect("INCR n", ":3")
	c.await("GET n", "\n3")
	b.expect("INFO stats", "sync_full:1\r\nsync_partial_ok:1")
}

func TestReplicaOfUndoneInOneTurn(t *testing.T) {
	t.Parallel()
	a, b := standalone(t, t.TempDir()), standalone(t, t.TempDir())
	reply := b.pipeline("SET mine 1", "REPLICAOF 127.0.0.1 "+itoa(a.port), "REPLICAOF NO ONE")
	for range 3 {
		reply("+OK")
	}
	a.replica(t) // by now b would have synchronized, too
	a.expect("INFO stats", "sync_full:1")
	b.expect("EXISTS mine", ":1")
}

func TestFailoverCommand(t *testing.T) {
	t.Parallel()
	a := standalone(t, t.TempDir())
	a.expect("FAILOVER", "requires connected replicas")
	b := a.replica(t)
	b.expect("ACL SETUSER default -psync", "+OK")
	reply := a.pipeline("FAILOVER", "INCR n")
	reply("+OK")
	reply(":1") // the replica refused, so the paused write runs here

	b.expect("ACL SETUSER default +psync", "+OK")
	a.await("INFO replication", "state=online")
	reply = a.pipeline("FAILOVER TO 127.0.0.1 "+itoa(b.port), "INCR n")
	reply("+OK")
	reply("-READONLY")
	b.expect("INCR n", ":2")
	a.await("GET n", "\n2")
	b.expect("INFO stats", "sync_full:0")
}

func TestWritableReplicaExpiresItsOwnKeys(t *testing.T) {
	t.Parallel()
	a := standalone(t, t.TempDir())
	b := a.replica(t, "--replica-read-only", "no")
	a.expect("DEBUG SET-ACTIVE-EXPIRE 0", "+OK")
	a.expect("SET theirs 5 PX 1", "+OK")
	b.await("DBSIZE", ":1")
	b.expect("SET mine 5 PX 1", "+OK")
	b.await("DBSIZE", ":1")
	b.expect("INCR theirs", ":1")
}

func TestReplicaRefusesOtherDatabases(t *testing.T) {
	t.Parallel()
	a := standalone(t, t.TempDir())
	a.replica(t)
	a.expect("DEBUG REPLICATE SELECT 1", "+OK")
	a.await("INFO stats", "sync_full:2")
}

func TestAccessToExpiredFields(t *testing.T) {
	t.Parallel()
	n := standalone(t, t.TempDir(), "--enable-debug-command", "yes")
	n.expect("DEBUG SET-ACTIVE-EXPIRE 0", "+OK")
	n.expect("DEBUG SET-ALLOW-ACCESS-EXPIRED 1", "+OK")
	n.expect("HSETEX h PX 1 FIELDS 1 field v", ":1")
	n.expect("BLPOP x 0.01", "*-1") // outlasts the field
	n.expect("HRANDFIELD h", "field")
}
