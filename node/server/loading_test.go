//go:build slow

package server

import (
	"testing"
)

// A node that loads its files answers clients, and a shutdown meanwhile does not save half of the keys over all of them.
func TestLoading(t *testing.T) {
	t.Parallel()
	for _, appendOnly := range []string{"no", "yes"} {
		dir := t.TempDir()
		n := start(t, dir)
		own(t, n)
		n.do("DEBUG", "POPULATE", "50000")
		n.do("CONFIG", "SET", "appendonly", appendOnly)
		n.await("INFO", "aof_rewrite_in_progress:0")
		n.stop()

		startSlowly := func() *testNode {
			n := launch(t, Main, dir, "--appendonly", appendOnly, "--key-load-delay", "1000", "--loading-process-events-interval-bytes", "1024")
			n.awaitLog("Server initialized")
			return n
		}
		n = startSlowly()
		for command, want := range map[string]string{
			"PING": "-LOADING", "SAVE": "-LOADING", "DEBUG RELOAD": "-LOADING",
			"INFO persistence": "loading_loaded_perc:", "INFO": "\nloading:1",
		} {
			n.expect(command, want)
		}
		c, r := n.dialClient()
		c.Write([]byte("SHUTDOWN SAVE\r\n"))
		if reply, err := r.ReadRaw(); err == nil || n.stop() != 0 {
			t.Fatalf("SHUTDOWN: %q\n%s", reply, n.log)
		}

		n = startSlowly()
		n.expect("CONFIG SET appendonly yes key-load-delay 0", "+OK")
		eventually(t, "it has all keys", func() bool { return n.do("DBSIZE") == ":50000\r\n" })
		n.stop()
		start(t, dir, "--appendonly", "yes").expect("DBSIZE", ":50000")
	}
}
