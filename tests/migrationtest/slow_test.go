//go:build slow

package migrationtest

import (
	"fmt"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

// A replica that reads nothing is dropped before it costs the master more than client-output-buffer-limit allows, and has everything
// when it goes on.
func TestSlowReplica(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		name            string
		master, replica func(testing.TB) oracle.Driver
	}{
		{"OursToOurs", oracletest.Bundled, oracletest.Bundled},
		{"RedisToOurs", oracletest.Redis, oracletest.Bundled},
		{"OursToRedis", oracletest.Bundled, oracletest.Redis},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			set := [][2]string{{"repl-diskless-sync-delay", "0"}, {"client-output-buffer-limit", "replica 4mb 0 0"}}
			a, b := start(t, test.master(t), "master", set...), start(t, test.replica(t), "replica", set...)
			a.ask("CLUSTER", "ADDSLOTSRANGE", "0", "16383")
			join(t, a, b)
			b.ask("CLUSTER", "REPLICATE", a.id)
			a.until("INFO replication", "state=online")
			if err := b.Pause(); err != nil {
				t.Fatal(err)
			}
			value := strings.Repeat("x", 100_000)
			for i := 0; strings.Contains(a.text("INFO", "replication"), "connected_slaves:1"); i++ {
				if i == 1000 {
					t.Fatal("100 MB are written, and the replica is still connected")
				}
				a.ask("SET", fmt.Sprint("k", i), value)
			}
			if err := b.Resume(); err != nil {
				t.Fatal(err)
			}
			a.until("INFO replication", "state=online")
			a.ask("SET", "last", "v")
			if n := a.ask("WAIT", "1", "60000").Int; n != 1 {
				t.Fatalf("%d replicas have the last write", n)
			}
			if got, want := b.text("DEBUG", "DIGEST"), a.text("DEBUG", "DIGEST"); got != want {
				t.Errorf("the replica's digest is %s, the master's %s", got, want)
			}
		})
	}
}
