//go:build slow

package migrationtest

import (
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

// A replica that joins while clients write, loses its link and comes back has every write in the end, with or without the RDB channel.
// Redis and slotnode take both roles.
func TestSyncUnderLoad(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		name            string
		master, replica func(testing.TB) oracle.Driver
	}{
		{"OursToOurs", oracletest.Bundled, oracletest.Bundled},
		{"RedisToOurs", oracletest.Redis, oracletest.Bundled},
		{"OursToRedis", oracletest.Bundled, oracletest.Redis},
	} {
		for _, rdbChannel := range []string{"yes", "no"} {
			t.Run(test.name+"/"+rdbChannel, func(t *testing.T) {
				t.Parallel()
				set := [][2]string{{"repl-diskless-sync-delay", "0"}, {"repl-rdb-channel", rdbChannel}, {"repl-backlog-size", "64mb"}}
				a, b := start(t, test.master(t), "master", set...), start(t, test.replica(t), "replica", set...)
				a.ask("CLUSTER", "ADDSLOTSRANGE", "0", "16383")
				join(t, a, b)
				l := startLoad(t, a, 4)
				a.until("CLUSTER COUNTKEYSINSLOT 5", ":4")
				b.ask("CLUSTER", "REPLICATE", a.id)
				b.until("INFO replication", "master_link_status:up")
				if got, want := strings.Contains(a.Log(), "dedicated rdb channel"), rdbChannel == "yes"; got != want {
					t.Errorf("the snapshot came over a connection of its own: %v, want %v\n%s", got, want, a.Log())
				}
				a.ask("CLIENT", "KILL", "TYPE", "replica")
				a.until("INFO stats", "sync_full:1", "sync_partial_ok:1")
				t.Logf("%d writes", l.end())
				a.ask("SET", "last", "")
				a.ask("DEL", "last")
				a.ask("WAIT", "1", "0")
				b.ask("READONLY")
				l.check(t, b)
			})
		}
	}
}
