//go:build slow

package server

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/wire/resp"
)

// dirWithAOF returns a directory with an append-only file of the commands, followed by tail.
func dirWithAOF(t *testing.T, tail string, commands ...string) string {
	t.Helper()
	var b []byte
	for _, command := range commands {
		b = resp.AppendCommandStrings(b, strings.Fields(command)...)
	}
	return dirWith(t, "appendonly.aof", string(b)+tail)
}

func TestAOFWithAMillionArguments(t *testing.T) {
	t.Parallel()
	dir := dirWithAOF(t, "", "SADD s"+strings.Repeat(" x", 1<<20))
	standalone(t, dir, "--appendonly", "yes").expect("SCARD s", ":1")
}

func TestAOFWithScripts(t *testing.T) {
	t.Parallel()
	dir := dirWithAOF(t, "", "EVAL redis.call('SET','k','v') 0")
	start(t, dir, "--appendonly", "yes", "--min-replicas-to-write", "1").expect("DBSIZE", ":1")
}

func TestCorruptTailInTransaction(t *testing.T) {
	t.Parallel()
	dir := dirWithAOF(t, "junk", "SET a 1", "MULTI", "SET b 1")
	n := standalone(t, dir, "--appendonly", "yes", "--aof-load-corrupt-tail-max-size", "100")
	n.expect("SET c 1", "+OK")
	n.stop()
	standalone(t, dir, "--appendonly", "yes").expect("MGET a b c", "1\r\n$-1\r\n$1")
}

func TestManifestOffsets(t *testing.T) {
	t.Parallel()
	n := standalone(t, t.TempDir(), "--appendonly", "yes")
	check := func(want string) {
		t.Helper()
		if got := readFile(t, n.dir, "appendonlydir/appendonly.aof.manifest"); got != want {
			t.Fatalf("got\n%swant\n%s", got, want)
		}
	}
	const open = "file appendonly.aof.1.base.rdb seq 1 type b\nfile appendonly.aof.1.incr.aof seq 1 type i startoffset 0"
	n.expect("SET a 1", "+OK")
	n.stop()
	check(open + " endoffset 1\n")

	n = standalone(t, n.dir, "--appendonly", "yes")
	n.expect("INFO replication", "master_repl_offset:1\r")
	check(open + "\n")

	n.expect("CONFIG SET appendonly no", "+OK")
	n.expect("BGREWRITEAOF", "started")
	n.await("INFO persistence", "aof_rewrite_in_progress:0")
	check("file appendonly.aof.2.base.rdb seq 2 type b\n")
}

func TestRetryRewrite(t *testing.T) {
	for files, want := range map[int]int64{0: 5000, 4: 5000, 5: 60_000, 6: 120_000, 500: 3_600_000} {
		if got := retryRewrite(files); got != want {
			t.Errorf("%d files: %d ms, want %d", files, got, want)
		}
	}
}

func TestShutdownDuringFirstRewrite(t *testing.T) {
	t.Parallel()
	n := standalone(t, t.TempDir(), "--rdb-key-save-delay", "100000000")
	n.expect("MSET a 1 b 2", "+OK")
	n.expect("CONFIG SET appendonly yes", "+OK")
	n.await("INFO persistence", "current_save_keys_processed:1\r\ncurrent_save_keys_total:2")
	n.expect("SHUTDOWN", "Errors trying to SHUTDOWN")
}

func TestWaitingShutdown(t *testing.T) {
	t.Parallel()
	n := standalone(t, t.TempDir(), "--shutdown-timeout", "1000")
	n.pipeline("PSYNC ? -1")("FULLRESYNC") // a replica that never acknowledges
	n.expect("SET a 1", "+OK")
	c, r := n.dialClient()
	io.WriteString(c, "CLIENT ID\r\nSHUTDOWN\r\n")
	id, _ := r.ReadRaw()
	n.await("INFO server", "shutdown_in_milliseconds:")
	n.expect("CLIENT UNBLOCK "+string(id[1:]), ":0")
	n.pipeline("SHUTDOWN NOW")
	n.awaitLog("bye bye")
}

func TestKeysExpireWhileMasterIsDown(t *testing.T) {
	t.Parallel()
	a := standalone(t, t.TempDir())
	b := a.replica(t)
	a.expect("DEBUG SET-ACTIVE-EXPIRE 0", "+OK")
	a.expect("SET k v PX 1", "+OK")
	b.await("DBSIZE", ":1")
	b.await("EXISTS k", ":0")
	a.expect("SAVE", "+OK")
	a.stop()

	a = standalone(t, a.dir)
	b.expect("REPLICAOF 127.0.0.1 "+itoa(a.port), "+OK")
	b.await("DBSIZE", ":0")
	a.expect("INFO stats", "sync_full:0")
}

// A log on /dev/null takes every write and fails every fsync.
func TestBackgroundFsyncFails(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("relies on how Linux syncs /dev/null")
	}
	t.Parallel()
	n := standalone(t, t.TempDir(), "--appendonly", "yes")
	n.stop()
	increment := filepath.Join(n.dir, "appendonlydir", "appendonly.aof.1.incr.aof")
	if err := errors.Join(os.Remove(increment), os.Symlink(os.DevNull, increment)); err != nil {
		t.Fatal(err)
	}
	n = standalone(t, n.dir, "--appendonly", "yes")
	reply := n.pipeline("SET a 1", "WAITAOF 1 0 50")
	reply("+OK")
	reply("*2\r\n:0")
	n.await("SET a 2", "-MISCONF")
	n.expect("INFO persistence", "aof_last_write_status:err")
	if got := n.do("EVAL_RO", "#!lua\nreturn 1", "0"); !strings.HasPrefix(got, "-MISCONF") {
		t.Errorf("a script that may write: %q", got)
	}
	n.await("BGREWRITEAOF", "started")
	n.await("SET a 3", "+OK")
}
